internal import Chain
internal import ChainAccess
package import Configuration
internal import CourtAgents
internal import Crypto
internal import JSON
internal import NativeCalls
internal import Primitives
internal import ToolProfiles

// A network that exists, and what is asked of it now. Nothing that is asked for is ignored: what the chain was made
// with cannot change and is refused; the rest changes while all nodes are stopped.
extension LocalNetwork {
    /// The network as its `genesis.json` and `wishes` want it.
    ///
    /// - Throws: `.otherShape` where only a new chain could have what is asked for, `.operation` where a node runs.
    func changed(
        to wishes: Up.Wishes, _ report: (String) -> Void
    ) throws(TestnetError) -> LocalNetwork {
        let genesis: Genesis = try configured { () throws(ConfigurationError) in
            try GenesisSummary.refresh(for: folder.genesisPath)
        }
        let network = try adopting(genesis, report)
        // Read once, because its `alloc` may be large.
        let last: [String: JSONValue] = folder.lastManifest
        let demand = Demand(try decidingAccess(wishes, after: last), after: last, isFork: genesis.pin != nil)
        // The nodes of a running launcher are added by `add`, which also starts them.
        let canGrow: Bool = wishes.addsNodes && runningNodes.isEmpty
        if let difference = demand.difference(from: network.record, genesis, canGrow: canGrow) {
            throw .otherShape(directory: folder.path, difference: difference)
        }
        if let fork = demand.manifest.fork { try network.adopt(fork, genesis) }
        var changed = try network.reconfigured(demand, genesis, report)
        if canGrow {
            changed = try changed.grown(to: demand.count(of: .council), .council).grown(
                to: demand.count(of: .ranger), .ranger)
        }
        try changed.grantDecisions()
        if let manifest = wishes.manifest {
            try configured { () throws(ConfigurationError) in try manifest.remember(in: folder) }
        }
        return changed
    }

    /// Takes over a genesis file that somebody edited. Nodes that have begun with another one refuse it by themselves.
    private func adopting(_ genesis: Genesis, _ report: (String) -> Void) throws(TestnetError) -> LocalNetwork {
        guard genesis.hash != record.genesisHash else { return self }
        try refuseWhileRunning(
            "\(folder.genesisPath) was edited: its genesis hash is now \(genesis.hash.hex), but the running nodes use "
                + "\(record.genesisHash.hex)")
        report("\(folder.genesisPath) was edited: block 0 is now \(genesis.hash.hex)")
        var record = record
        record.adopt(genesis)
        return try written(record)
    }

    private func reconfigured(
        _ demand: Demand, _ genesis: Genesis, _ report: (String) -> Void
    ) throws(TestnetError) -> LocalNetwork {
        guard !demand.keys.isEmpty else { return self }
        var changedKeys: Set<String> = []
        var edits: [(path: String, old: NodeConfiguration, new: NodeConfiguration)] = []
        var record = record
        record.move(
            to: demand.keys.contains(SettingTable.key(\.basePort)) ? demand.manifest.basePort : record.basePort,
            at: demand.keys.contains(SettingTable.key(\.hosts)) ? demand.manifest.hosts : record.hosts)
        for (old, new) in zip(self.record.nodes, record.nodes) {
            let path = folder.configPath(of: old.name)
            let current = try configured { () throws(ConfigurationError) in try NodeConfiguration(file: path) }
            var before = TestnetManifest(current, of: self.record)
            if genesis.baseFeePerGas.isZero { before.baseFeePerGas = 0 }
            (before.court, before.parent) = (genesis.rules.hasCourt, genesis.rules.parent)
            let (after, changed) = demand.applied(to: before)
            if let fixed = changed.first(where: { !$0.canChange }) {
                throw .otherShape(directory: folder.path, difference: "another value of \(fixed.key)")
            }
            var pruned = after
            pruned.economy = genesis.rules.economy
            try Provision.checkCombinations(in: pruned)
            let stored = Provision(before, in: folder).configuration(of: old, among: self.record.nodes)
            let wanted = Provision(after, in: folder).configuration(of: new, among: record.nodes)
            changedKeys.formUnion(changed.map { $0.key })
            record.blockTime = after.blockTime
            if wanted != stored { edits.append((path, stored, wanted)) }
        }
        // A host for a node that is yet to be added changes no configuration.
        guard !edits.isEmpty else { return record.hosts == self.record.hosts ? self : try written(record) }
        let names = changedKeys.sorted().joined(separator: ", ")
        try refuseWhileRunning("cannot change \(names)")
        // The shards go first, so that a repeated command completes a change that was interrupted.
        if genesis.rules.parent == nil, let shards = genesis.rules.shards {
            let inherited: Demand = .init(inheriting: changedKeys, from: demand.manifest)
            for number in shards.numbers where !inherited.keys.isEmpty {
                let shard: LocalNetwork = try .init(folder.shard(number))
                _ = try shard.reconfigured(inherited, shard.genesis()) { _ in }
            }
        }
        try configured { () throws(ConfigurationError) in
            for (path, old, new) in edits { try new.write(changesSince: old, to: path) }
        }
        report("changed in every node's configuration: \(names)")
        return try written(record)
    }

    /// Gives the nodes a key for recovery records once they allow fault injection.
    private func grantDecisions() throws(TestnetError) {
        // Whoever starts the nodes says which is missing.
        guard runningNodes.isEmpty, record.nodes.allSatisfy({ System.exists(folder.configPath(of: $0.name)) })
        else { return }
        try configured { () throws(ConfigurationError) in
            let paths: [String] = record.nodes.map { folder.configPath(of: $0.name) }
            let settings: [NodeConfiguration] = try paths.map(NodeConfiguration.init(file:))
            guard settings.allSatisfy({ $0.decisionKey == nil && $0.allowFaultInjection }) else { return }
            let key: Secret<Hash32> = .init(NodeKey().secret)
            for path in paths { try NodeConfiguration.edit(file: path) { $0.decisionKey = key } }
        }
    }

    func refuseWhileRunning(_ what: String) throws(TestnetError) {
        let running = runningNodes.map(\.name)
        guard running.isEmpty else {
            throw .operation(
                what,
                reason:
                    "\(running.joined(separator: ", ")) still running; run "
                    + "`\(Invocation.testnet("down", in: folder.path))` first")
        }
    }

    func written(_ record: NetworkRecord) throws(TestnetError) -> LocalNetwork {
        try configured { () throws(ConfigurationError) in try record.write(to: folder) }
        let network: LocalNetwork = .init(folder: folder, record: record)
        if record.nodes.contains(where: { System.exists("\(folder.directory(of: $0.name))/\(NetworkRoster.fileName)") })
        {
            try network.writeRosters()
        }
        return network
    }
}

/// What somebody asks of a network, key by key of a manifest.
struct Demand {
    /// All settings; those that nobody asked for have defaults here.
    let manifest: TestnetManifest
    /// The keys that were asked for: by the manifest, by an option, or by leaving out what the last manifest had.
    let keys: Set<String>
    /// Those of them that the last manifest did not ask for in the same way.
    private let newKeys: Set<String>
    /// Those of them that are asked for only by being left out.
    private var omittedKeys: Set<String> = []
    /// The keys of the last manifest.
    private let last: [String: JSONValue]

    init(_ wishes: Up.Wishes, after last: [String: JSONValue], isFork: Bool = false) {
        manifest = wishes.merged
        var (keys, newKeys) = (wishes.options.keys, wishes.options.keys)
        if let given = wishes.manifest?.document {
            keys.formUnion(given.keys)
            // Leaving out a secret does not ask for its default.
            let secrets: [String] = [SettingTable.key(\.rpcToken), SettingTable.key(\.mnemonic)]
            omittedKeys = Set(last.keys).subtracting(keys).subtracting(secrets)
            keys.formUnion(omittedKeys)
            newKeys.formUnion(keys.filter { given[$0] != last[$0] })
        }
        let table: SettingTable = .shared
        if newKeys.contains(table.tool.key), let tool = manifest.tool, !isFork {
            // The tool's defaults are asked for as well, unless the network was given other values or has the origin's.
            // A network like anvil or Hardhat may have any base fee, so it keeps that of its genesis.
            let own: [String] =
                tool.isDevelopmentNode ? [table.chainID.key, table.gasLimit.key] : [table.baseFeePerGas.key]
            let implied: [String] = own.filter { last[$0] == nil }
            keys.formUnion(implied)
            newKeys.formUnion(implied)
        }
        (self.keys, self.newKeys, self.last) = (keys, newKeys, last)
    }

    /// What the shards must change if their root changes these keys. They keep producing blocks at a fixed interval.
    fileprivate init(inheriting changed: Set<String>, from root: TestnetManifest) {
        var manifest: TestnetManifest = root
        manifest.blockTime = max(root.blockTime, Provision.shardBlockTimeMin)
        let inherited: [any SettingDeclaration] = SettingTable.all.filter {
            $0.isInheritedByShards && !$0.traits.contains(.needsCheatCodes)
        }
        (self.manifest, keys, newKeys, last) = (manifest, changed.intersection(inherited.map { $0.key }), [], [:])
    }

    /// What `record` and `genesis` have and cannot change, where that is not what was asked for; nil where it is.
    func difference(from record: NetworkRecord, _ genesis: Genesis, canGrow: Bool = false) -> String? {
        if keys.contains(SettingTable.key(\.chainID)), manifest.chainID != record.chainID {
            return "chain id \(record.chainID)"
        }
        if manifest.emulation.isEnabled || manifest.development == true, !genesis.rules.isForDevelopment {
            return "cheat codes disabled"
        }
        let network: ComparedNetwork = .init(
            record: record, genesis: genesis, manifest: manifest, last: last, canGrow: canGrow)
        // Nodes may have come and gone since the manifest was given, and the genesis may have been edited: only what is
        // new in the manifest speaks against them.
        return SettingTable.all.filter { newKeys.contains($0.key) }.compactMap { $0.comparison?(manifest, network) }
            .first { !$0.isSame }?.actual
    }

    /// How many nodes of this role are newly asked for, or 0.
    func count(of role: NodeRole) -> Int {
        let (key, count): (String, Int) =
            role == .council
            ? (SettingTable.key(\.council), manifest.council) : (SettingTable.key(\.rangers), manifest.rangers)
        return newKeys.contains(key) ? count : 0
    }

    /// `current` with what was asked for, and the settings that this changed.
    func applied(to current: TestnetManifest) -> (manifest: TestnetManifest, changed: [any SettingDeclaration]) {
        var applied: TestnetManifest = current
        applied.values.copy(from: manifest.values) { setting in
            let isKept: Bool = omittedKeys.contains(setting.key) && setting.restricts(in: current.values)
            return keys.contains(setting.key) && !isKept && (setting.canChange || setting.isForNodes)
        }
        // The default depends on the chain that exists.
        applied.rangersChallenge = applied.effectiveRangersChallenge
        let changed: [any SettingDeclaration] = SettingTable.all.filter {
            applied.values.differs(from: current.values, in: $0)
        }
        applied.emptyBlockPeriod = applied.emptyBlockPeriod.map { max($0, applied.blockTime) }
        return (applied, changed)
    }
}

extension NetworkView {
    /// The keys of `manifest` that this running network contradicts or does not reveal, each with the reason.
    ///
    /// The numbers of nodes and the block time are left to the caller, and keys for clients and logs do not count.
    package func differences(from manifest: TestnetManifest) async throws(TestnetError) -> [String] {
        let table: SettingTable = .shared
        let ignored: [String] = [
            table.council.key, table.rangers.key, table.blockTime.key, table.basePort.key, table.logLevel.key,
            table.unlockAccounts.key, table.rpcHost.key, table.rpcHostNames.key, table.rpcOrigins.key,
        ]
        let given: [any SettingDeclaration] = SettingTable.all.filter {
            manifest.document[$0.key] != nil && !ignored.contains($0.key)
        }
        guard !given.isEmpty else { return [] }
        // A view by URL has only assumed its mnemonic.
        if manifest.document[table.mnemonic.key] != nil { _ = try developmentKeys() }
        let genesis: Genesis = try await loadGenesis()
        var record: NetworkRecord = record
        record.adopt(genesis)
        let network: ComparedNetwork = .init(record: record, genesis: genesis, manifest: manifest, last: [:])
        let hasCheatCodes: Bool = genesis.rules.isForDevelopment
        return given.compactMap { setting in
            let result: (isSame: Bool, actual: String)? =
                setting.key == table.chainID.key
                ? (manifest.chainID == record.chainID, "chain id \(record.chainID)")
                : setting.key == table.development.key
                    ? (
                        manifest.isForDevelopment == hasCheatCodes,
                        "cheat codes \(hasCheatCodes ? "enabled" : "disabled")"
                    )
                    : setting.comparison?(manifest, network)
            guard let result else { return "\(setting.key): nodes do not report this setting" }
            return result.isSame ? nil : "\(setting.key): the network has \(result.actual)"
        }
    }
}

/// A network on disk, with the manifest that is asked of it now and the last one.
private struct ComparedNetwork: ExistingNetwork {
    let record: NetworkRecord
    let genesis: Genesis
    let manifest: TestnetManifest
    let last: [String: JSONValue]
    var canGrow: Bool = false

    var validators: Int { max(record.council.count, canGrow ? manifest.council : 0) }
    var rangers: Int { max(record.rangers.count, canGrow ? manifest.rangers : 0) }
    var accounts: Int { record.accounts.count }

    var hasRequestedMnemonic: Bool {
        // A stored record may have any text, from which its keys were derived as it stood.
        manifest.mnemonic == record.mnemonic
            || (try? Mnemonic(manifest.mnemonic.revealed))?.text == record.mnemonic.revealed
    }

    var hasRequestedBalances: Bool {
        let named = Set(manifest.alloc.map(\.address))
        return record.accounts.allSatisfy { named.contains($0.address) || $0.balance == manifest.accountBalance }
    }

    var hasRequestedAllocation: Bool {
        // A chain whose features this program lacks cannot start, and its nodes report why.
        let ofFeatures = (try? InstalledFeatures.all.genesisAccounts(under: genesis.rules)) ?? []
        let ofTools: [GenesisAccount] = (try? TestnetManifest.toolContracts(deployer: true, requests: true)) ?? []
        let ofProxy: [GenesisAccount] = (try? DeploymentProxy().genesisAccounts) ?? []
        let ofToken: [Address] = RewardContracts(of: genesis.rules).map { [$0.token, $0.bridge] } ?? []
        let own = Set(
            record.accounts.map(\.address) + record.nodes.compactMap(\.rewardAddress)
                + (Predeploys.accounts + ofFeatures + ofTools).map(\.address)
                + Genesis.accounts(impliedBy: genesis.rules, genesis.council).map(\.address)
        ).union(ofToken + ofProxy.map(\.address))
        let wanted = [Address: GenesisAccount](uniqueKeysWithValues: manifest.alloc.map { ($0.address, $0) })
        let there = [Address: GenesisAccount](uniqueKeysWithValues: genesis.accounts.map { ($0.address, $0) })
        let purses = genesis.rules.economy.map { [Provision.purse.klay, (Provision.purse + $0.rangerBond).klay] } ?? []
        // A challenger's address is lost when its ranger is removed, so these accounts are recognized by their balance.
        let allocated = Set(((try? TestnetManifest(document: .object(last), file: ""))?.alloc ?? []).map(\.address))
        let services: [Address] = (try? Provision.fundedServices(of: HDWallet(record.mnemonic))) ?? []
        return genesis.accounts.allSatisfy { account in
            wanted[account.address] != nil || services.contains(account.address) || own.contains(account.address)
                || purses.contains(account.balance)
                || (account.balance == RangerChallenger.startingBalance && !allocated.contains(account.address))
        }
            && manifest.alloc.allSatisfy { account in
                guard let found = there[account.address] else { return account.isEmpty }
                var account = account
                account.storage = account.storage.filter { !$0.value.isZero }.sorted { $0.slot < $1.slot }
                return account == found
            }
    }
}

extension TestnetManifest {
    /// The settings that a node of a network has now and that can change.
    init(_ configuration: NodeConfiguration, of record: NetworkRecord) {
        self.init()
        values.copy(from: configuration.values)
        (self.basePort, self.hosts, self.rpcHost) = (record.basePort, record.hosts, configuration.rpc.host)
        (self.mnemonic, self.accounts) = (record.mnemonic, record.accounts.count)
        self.unlockAccounts = configuration.developmentAccounts != nil
        clockOffset = configuration.clockOffset
    }

    /// Keeps what the file of this manifest asked for, to know later what was changed in it.
    func remember(in folder: NetworkFolder) throws(ConfigurationError) {
        guard document != folder.lastManifest else { return }
        try SettingsFile.write(JSONValue.object(document).json(pretty: true), to: folder.manifestPath, mode: 0o600)
    }
}

extension NetworkFolder {
    /// The manifest that was given last, as JSON; secret, for it may hold a mnemonic.
    package var manifestPath: String { "\(path)/manifest.json" }

    /// Empty in a network that was made without one, or before they were kept.
    var lastManifest: [String: JSONValue] {
        guard case .object(let members) = try? JSONValue(file: manifestPath) else { return [:] }
        return members.dictionary
    }
}

extension NetworkRecord {
    /// Gives every node the ports that belong to `base`, at its host.
    mutating func move(to base: Int, at hosts: NodeHosts?) {
        guard base != basePort || hosts != self.hosts else { return }
        for index in nodes.indices {
            let ports = Ports(base: base, host: hosts?.host(of: nodes[index].name) ?? Ports.host)
            // Added nodes are not in the order of their ports, and keep them at another host.
            let place: Int = base == basePort ? nodes[index].listen.port - ports.listen(0).port : index
            nodes[index].rpc = ports.rpc(place)
            nodes[index].webSocket = nodes[index].webSocket.map { _ in ports.webSocket(place) }
            nodes[index].listen = ports.listen(place)
        }
        (basePort, self.hosts) = (base, hosts)
    }
}
