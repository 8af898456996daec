internal import Chain
internal import Configuration
internal import CourtAgents
internal import Crypto
internal import JSON
internal import NativeCalls
internal import Primitives

// A network that exists, and what is asked of it now. Nothing that is asked for is ignored: what the chain was made
// with cannot change and is refused; the rest changes while all nodes are stopped.
extension LocalNetwork {
    /// The network as its `genesis.json` and `wishes` want it.
    ///
    /// - Throws: `.otherShape` where only a new chain could have what is asked for, `.operation` where a node runs.
    func changed(
        to wishes: Up.Wishes, _ report: (String) -> Void
    ) throws(TestnetError) -> LocalNetwork {
        let genesis = try genesis()
        // Earlier versions let everybody read the mnemonic in them. Who is not the owner has no say in this.
        for node in record.nodes { try? SettingsFile.makePrivate(folder.configPath(of: node.name)) }
        let network = try adopting(genesis, report)
        let demand = Demand(wishes, after: folder.lastManifest, isFork: genesis.origin != nil)
        if let difference = demand.difference(from: network.record, genesis) {
            throw .otherShape(directory: folder.path, difference: difference)
        }
        if let fork = demand.manifest.fork { try network.adopt(fork, genesis) }
        let changed = try network.reconfigured(demand, genesis, report)
        try changed.grantDecisions()
        try configured { () throws(ConfigurationError) in try changed.completeEnvironment() }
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
        var (changedKeys, documents): (Set<String>, [(path: String, json: JSONValue)]) = ([], [])
        var record = record
        record.move(
            to: demand.keys.contains("basePort") ? demand.manifest.basePort : record.basePort,
            at: demand.keys.contains("hosts") ? demand.manifest.hosts : record.hosts)
        for (old, new) in zip(self.record.nodes, record.nodes) {
            let path = folder.configPath(of: old.name)
            let (current, document) = try configured { () throws(ConfigurationError) in
                (try NodeConfiguration(file: path), try JSONValue(file: path))
            }
            var before = TestnetManifest(current, of: self.record)
            if genesis.baseFeePerGas.isZero { before.baseFeePerGas = 0 }
            (before.court, before.parent) = (genesis.rules.hasCourt, genesis.rules.parent)
            let (after, keys) = demand.applied(to: before)
            var pruned = after
            pruned.economy = genesis.rules.economy
            try Provision.checkPruning(of: pruned)
            let changes = Provision(before, in: folder).configuration(of: old, among: self.record.nodes).json
                .changes(to: Provision(after, in: folder).configuration(of: new, among: record.nodes).json)
            changedKeys.formUnion(keys)
            record.blockTime = after.blockTime
            if !changes.isEmpty { documents.append((path, document.with(changes))) }
        }
        guard !documents.isEmpty else { return self }
        let names = changedKeys.sorted().joined(separator: ", ")
        try refuseWhileRunning("cannot change \(names)")
        try configured { () throws(ConfigurationError) in
            for (path, json) in documents { try SettingsFile.write(json.json(pretty: true), to: path, mode: 0o600) }
        }
        report("changed in every node's configuration: \(names)")
        return try written(record)
    }

    /// Gives the nodes of a network from before the key by which it can be taken back to a block of its past.
    private func grantDecisions() throws(TestnetError) {
        // Whoever starts the nodes says which is missing.
        guard runningNodes.isEmpty, record.nodes.allSatisfy({ System.exists(folder.configPath(of: $0.name)) })
        else { return }
        try configured { () throws(ConfigurationError) in
            var settings: [(path: String, configuration: NodeConfiguration, document: JSONValue)] = []
            for node in record.nodes {
                let path = folder.configPath(of: node.name)
                settings.append((path, try NodeConfiguration(file: path), try JSONValue(file: path)))
            }
            guard settings.allSatisfy({ $0.configuration.decisionKey == nil && $0.configuration.allowFaultInjection })
            else { return }
            let key = JSONValue.string(NodeKey().secret.hex)
            for (path, _, document) in settings {
                try SettingsFile.write(document.with(["decisionKey": key]).json(pretty: true), to: path, mode: 0o600)
            }
        }
    }

    private func refuseWhileRunning(_ what: String) throws(TestnetError) {
        let running = runningNodes.map(\.name)
        guard running.isEmpty else {
            throw .operation(
                what,
                reason:
                    "\(running.joined(separator: ", ")) still running; run "
                    + "`\(Invocation.testnet("down", in: folder.path))` first")
        }
    }

    private func written(_ record: NetworkRecord) throws(TestnetError) -> LocalNetwork {
        try configured { () throws(ConfigurationError) in try record.write(to: folder) }
        return LocalNetwork(folder: folder, record: record)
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
    /// The keys of the last manifest.
    private let last: [String: JSONValue]

    init(_ wishes: Up.Wishes, after last: [String: JSONValue], isFork: Bool = false) {
        manifest = wishes.merged
        var options: Set<String> = Set(wishes.genesis.keys)
        if wishes.council != nil { options.insert("council") }
        if wishes.rangers != nil { options.insert("rangers") }
        if wishes.blockTime != nil { options.insert("blockTime") }
        if wishes.basePort != nil { options.insert("basePort") }
        if wishes.locksAccounts { options.insert("unlockAccounts") }
        if wishes.hasEconomy { options.insert("economy") }
        if wishes.canHaveChildren { options.insert("children") }
        if wishes.shards != nil { options.insert("shards") }
        if wishes.hosts != nil { options.insert("hosts") }
        if wishes.rpcHost != nil { options.insert("rpcHost") }
        if wishes.parentNode != nil { options.insert("parentNode") }
        if wishes.pruneHistory != nil { options.insert("pruneHistory") }
        if wishes.tool != nil { options.insert("like") }
        var (keys, newKeys) = (options, options)
        if let given = wishes.manifest?.document {
            keys.formUnion(given.keys)
            keys.formUnion(last.keys)
            newKeys.formUnion(keys.filter { given[$0] != last[$0] })
        }
        if newKeys.contains("like"), manifest.emulation.tool != nil, !isFork {
            // The tool's defaults are asked for as well, unless the network was given other values or has the origin's.
            let implied = ["chainId", "gasLimit", "baseFeePerGas"].filter {
                last[$0] == nil
            }
            keys.formUnion(implied)
            newKeys.formUnion(implied)
        }
        (self.keys, self.newKeys, self.last) = (keys, newKeys, last)
    }

    // MARK: What a chain keeps

    /// What `record` and `genesis` have and cannot change, where that is not what was asked for; nil where it is.
    func difference(from record: NetworkRecord, _ genesis: Genesis) -> String? {
        let (rules, usual) = (genesis.rules, ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero))
        if keys.contains("chainId"), manifest.chainID != record.chainID { return "chain id \(record.chainID)" }
        if manifest.emulation.isEnabled, !rules.isForDevelopment { return "cheat codes disabled" }
        let chosen: [FeatureEntry] = rules.features.withoutAmendments.withoutOptions
        // Nodes may have come and gone since the manifest was given, and the genesis may have been edited: only what is
        // new in the manifest speaks against them.
        let chain: [(key: String, isSame: Bool, words: String)] = [
            ("council", manifest.council == record.council.count, record.council.count.counted("validator")),
            ("rangers", manifest.rangers == record.rangers.count, record.rangers.count.counted("ranger")),
            ("gasLimit", manifest.gasLimit == genesis.gasLimit, "a gas limit of \(genesis.gasLimit.grouped)"),
            (
                "baseFeePerGas", (manifest.baseFeePerGas ?? Provision.baseFeePerGas) == genesis.baseFeePerGas,
                "an initial base fee of \(genesis.baseFeePerGas.grouped) peb"
            ),
            (
                "blockReward", (manifest.blockReward ?? usual.blockReward) == rules.blockReward,
                "a block reward of "
                    + rules.blockReward.formattedKLAY(versus: manifest.blockReward ?? usual.blockReward).own
            ),
            ("rewardSplit", manifest.rewardSplit == rules.rewardSplit, "a different reward split"),
            (
                "committeeSizeMax", (manifest.committeeSizeMax ?? usual.committeeSizeMax) == rules.committeeSizeMax,
                "a maximum committee size of \(rules.committeeSizeMax.grouped)"
            ),
            (
                "development", manifest.isForDevelopment == rules.isForDevelopment,
                rules.isForDevelopment ? "cheat codes enabled" : "cheat codes disabled"
            ),
            (
                "codeBytesMax", (manifest.codeBytesMax ?? usual.codeBytesMax) == rules.codeBytesMax,
                "a contract size limit of \(rules.codeBytesMax.counted("byte"))"
            ),
            (
                "economy", manifest.economy == rules.economy,
                rules.economy == nil ? "no economy" : "different economy settings"
            ),
            (
                "children", manifest.children == rules.canHaveChildren,
                "child chains \(rules.canHaveChildren ? "enabled" : "disabled")"
            ),
            (
                "klaytnTransactions", manifest.klaytnTransactions == rules.hasKlaytnTransactions,
                "Klaytn transaction types \(rules.hasKlaytnTransactions ? "enabled" : "disabled")"
            ),
            (
                "shards", manifest.shards == rules.shards?.count,
                rules.shards.map { "\($0.count) shards" } ?? "no shards"
            ),
            ("court", manifest.court == rules.hasCourt, rules.hasCourt ? "a court" : "no court"),
            (
                "features",
                manifest.features == chosen.filter { $0.name != ShardRules.featureName },
                chosen.isEmpty ? "no features" : "different features"
            ),
            ("hardfork", manifest.hardfork == rules.hardfork, "the hardfork \(rules.hardfork)"),
            (
                "timestamp", manifest.timestamp.map { $0 * 1_000 == genesis.timestampMilliseconds } ?? true,
                "another timestamp in block 0"
            ),
            ("mnemonic", isMnemonic(of: record), "accounts from a different mnemonic"),
            (
                "accounts", manifest.accounts == record.accounts.count,
                record.accounts.count.counted("development account")
            ),
            ("accountBalance", hasBalances(of: record), "different balances in its development accounts"),
            ("alloc", hasAllocation(of: record, genesis), "genesis accounts that differ from alloc"),
        ]
        return chain.first { newKeys.contains($0.key) && !$0.isSame }?.words
    }

    private func isMnemonic(of record: NetworkRecord) -> Bool {
        // Earlier versions took any text, and derived from it as it stood.
        manifest.mnemonic == record.mnemonic || (try? Mnemonic(manifest.mnemonic))?.text == record.mnemonic
    }

    private func hasBalances(of record: NetworkRecord) -> Bool {
        let named = Set(manifest.alloc.map(\.address))
        return record.accounts.allSatisfy { named.contains($0.address) || $0.balance == manifest.accountBalance }
    }

    private func hasAllocation(of record: NetworkRecord, _ genesis: Genesis) -> Bool {
        // A chain whose features this program lacks cannot start, and its nodes report why.
        let ofFeatures = (try? InstalledFeatures.all.genesisAccounts(under: genesis.rules)) ?? []
        let ofTools: [GenesisAccount] = (try? TestnetManifest.toolContracts(deployer: true, requests: true)) ?? []
        let own = Set(
            record.accounts.map(\.address) + record.nodes.compactMap(\.rewardAddress)
                + (Predeploys.accounts + ofFeatures + ofTools).map(\.address)
                + Genesis.accounts(impliedBy: genesis.rules, genesis.council).map(\.address))
        let wanted = [Address: GenesisAccount](uniqueKeysWithValues: manifest.alloc.map { ($0.address, $0) })
        let there = [Address: GenesisAccount](uniqueKeysWithValues: genesis.accounts.map { ($0.address, $0) })
        let purses = genesis.rules.economy.map { [Provision.purse.klay, (Provision.purse + $0.rangerBond).klay] } ?? []
        // A challenger's address is lost when its ranger is removed, so these accounts are recognized by their balance.
        let allocated = Set(((try? TestnetManifest(document: .object(last), file: ""))?.alloc ?? []).map(\.address))
        let services: [Address] = (try? Provision.fundedServices(of: HDWallet(mnemonic: record.mnemonic))) ?? []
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

    // MARK: What can change

    private static let changeable: [(key: String, copy: @Sendable (TestnetManifest, inout TestnetManifest) -> Void)] = [
        ("blockTime", { $1.blockTime = $0.blockTime }),
        ("idlePeriod", { $1.idlePeriod = $0.idlePeriod }),
        ("basePort", { $1.basePort = $0.basePort }),
        ("hosts", { $1.hosts = $0.hosts }),
        ("rpcHost", { $1.rpcHost = $0.rpcHost }),
        ("rpcHostNames", { $1.rpcHostNames = $0.rpcHostNames }),
        ("rpcOrigins", { $1.rpcOrigins = $0.rpcOrigins }),
        ("logLevel", { $1.logLevel = $0.logLevel }),
        ("unlockAccounts", { $1.unlockAccounts = $0.unlockAccounts }),
        ("allowFaultInjection", { $1.allowFaultInjection = $0.allowFaultInjection }),
        ("allowUnprotected", { $1.allowUnprotected = $0.allowUnprotected }),
        ("recoverByItself", { $1.recoverByItself = $0.recoverByItself }),
        (
            "rangersChallenge",
            {
                $1.rangersChallenge = $0.rangersChallenge
                // The default depends on the chain that exists.
                $1.rangersChallenge = $1.effectiveRangersChallenge
            }
        ),
        ("parentNode", { $1.parentNode = $0.parentNode }),
        ("pruneHistory", { $1.pruneHistory = $0.pruneHistory }),
        ("limits", { $1.limits = $0.limits }),
        ("rulesChange", { $1.rulesChange = $0.rulesChange }),
        ("like", { $1.emulation.tool = $0.emulation.tool }),
        ("automine", { $1.emulation.automine = $0.emulation.automine }),
        ("autoImpersonate", { $1.emulation.autoImpersonate = $0.emulation.autoImpersonate }),
        ("mixedMining", { $1.emulation.mixedMining = $0.emulation.mixedMining }),
        ("transactionOrder", { $1.emulation.transactionOrder = $0.emulation.transactionOrder }),
        ("slotsPerEpoch", { $1.emulation.slotsPerEpoch = $0.emulation.slotsPerEpoch }),
        ("suggestedTip", { $1.emulation.suggestedTip = $0.emulation.suggestedTip }),
    ]

    /// `current` with what was asked for, and the keys that this changed.
    func applied(to current: TestnetManifest) -> (manifest: TestnetManifest, keys: [String]) {
        var (applied, changed): (TestnetManifest, [String]) = (current, [])
        for (key, copy) in Self.changeable where keys.contains(key) {
            let before = applied
            copy(manifest, &applied)
            if applied != before { changed.append(key) }
        }
        if let idle = applied.idlePeriod, idle < applied.blockTime { applied.idlePeriod = nil }
        return (applied, changed)
    }
}

extension TestnetManifest {
    /// The settings that a node of a network has now and that can change.
    init(_ configuration: NodeConfiguration, of record: NetworkRecord) {
        self.init()
        blockTime = .milliseconds(configuration.blockTimeMilliseconds)
        let idle = Duration.milliseconds(configuration.idlePeriodMilliseconds)
        idlePeriod = idle == effectiveIdlePeriod ? nil : idle
        (basePort, hosts) = (record.basePort, record.hosts)
        (rpcHost, rpcHostNames, rpcOrigins) = (
            configuration.rpc.host, configuration.rpcHostNames, configuration.rpcOrigins
        )
        (logLevel, limits) = (configuration.logLevel, configuration.limits)
        (mnemonic, accounts) = (record.mnemonic, record.accounts.count)
        unlockAccounts = configuration.developmentAccounts != nil
        allowFaultInjection = configuration.allowFaultInjection
        allowUnprotected = configuration.allowUnprotected
        recoverByItself = configuration.recoverByItself
        pruneHistory = configuration.pruneHistory
        rangersChallenge = configuration.rangersChallenge
        parentNode = configuration.parentNode
        rulesChange = configuration.rulesChange
        emulation = configuration.emulation
    }

    /// Keeps what the file of this manifest asked for, to know later what was changed in it.
    func remember(in folder: NetworkFolder) throws(ConfigurationError) {
        guard document != folder.lastManifest else { return }
        try SettingsFile.write(JSONValue.object(document).json(pretty: true), to: folder.manifestPath, mode: 0o600)
    }
}

extension NetworkFolder {
    /// The manifest that was given last, as JSON; secret, for it may hold a mnemonic.
    var manifestPath: String { "\(path)/manifest.json" }

    /// Empty in a network that was made without one, or before they were kept.
    fileprivate var lastManifest: [String: JSONValue] {
        guard case .object(let members) = try? JSONValue(file: manifestPath) else { return [:] }
        return members.dictionary
    }
}

extension NetworkRecord {
    /// Gives every node the ports that belong to `base`, at its host.
    fileprivate mutating func move(to base: Int, at hosts: NodeHosts?) {
        guard base != basePort || hosts != self.hosts else { return }
        for index in nodes.indices {
            let ports = Ports(base: base, host: hosts?.host(of: nodes[index].name) ?? Ports.host)
            nodes[index].rpc = ports.rpc(index)
            nodes[index].webSocket = nodes[index].webSocket.map { _ in ports.webSocket(index) }
            nodes[index].listen = ports.listen(index)
        }
        (basePort, self.hosts) = (base, hosts)
    }
}

extension JSONValue {
    /// The members that are not the same in `other`, as they are there; nil for those that it lacks.
    fileprivate func changes(to other: JSONValue) -> [String: JSONValue?] {
        guard let old = object?.dictionary, let new = other.object?.dictionary else { return [:] }
        var changes: [String: JSONValue?] = [:]
        for key in Set(old.keys).union(new.keys) where old[key] != new[key] {
            changes.updateValue(new[key], forKey: key)
        }
        return changes
    }

    func with(_ changes: [String: JSONValue?]) -> JSONValue {
        guard case .object(var members) = self else { return self }
        for (key, value) in changes { members[key] = value }
        return .object(members)
    }
}
