internal import Chain
internal import ChainAccess
internal import ChainClient
public import Configuration
internal import CourtAgents
package import Crypto
internal import LinkModel
internal import NativeCalls
internal import Primitives
internal import Storage
internal import ToolProfiles

/// Makes a network on disk from a manifest: keys, genesis, one folder a node. Starts nothing.
public struct Provision: Sendable {
    public let manifest: TestnetManifest
    public let folder: NetworkFolder
    /// By which the network can be taken back; nil where nobody shall.
    var decisionKey: Secret<Hash32>?
    /// By node, of the accounts that nodes take care of, where there is an economy.
    var accountSecrets: [String: Hash32] = [:]
    /// The private keys of the relayers of a child chain, by node.
    var relayKeys: [String: Hash32] = [:]

    public init(_ manifest: TestnetManifest, in folder: NetworkFolder) {
        self.manifest = manifest
        self.folder = folder
    }

    /// Rewards and funds are paid to accounts of the same mnemonic, so that tests can spend them.
    package static let rewardAccountsFrom = DevelopmentWallet.rewardAccounts.lowerBound
    static let pocFundAccount = DevelopmentWallet.rewardAccounts.upperBound
    static let kirFundAccount: UInt32 = 2001
    /// The senders of `load`, far from the accounts that people use.
    package static let loadAccountsFrom: UInt32 = 100_000
    /// The fee payers of `load`: only a few, as with real services.
    package static let loadFeePayerAccounts: Range<UInt32> = loadAccountsFrom - 20..<loadAccountsFrom

    /// The first deposits on a child chain are delivered by a relayer that has no KLAY there yet.
    static func checkFees(of manifest: TestnetManifest) throws(TestnetError) {
        guard manifest.parentNode != nil, manifest.baseFeePerGas ?? 0 > 0, manifest.alloc.isEmpty else { return }
        throw .operation(
            "cannot create a child chain with a base fee",
            reason: "nobody could pay for delivering the first deposits. Remove \"baseFeePerGas\", and when the chain "
                + "runs, raise the fee with `firetower vote kip71.lowerboundbasefee`")
    }

    /// Writes the folder, durably. The record comes last: a folder without it was never finished and may be made anew.
    ///
    /// - Parameter timestampMilliseconds: The time of the genesis block, since 1970.
    public func write(timestampMilliseconds: UInt64) throws(TestnetError) -> NetworkRecord {
        let mnemonic = try Self.mnemonic(of: manifest)
        try Self.checkEmulation(of: manifest)
        try Self.checkFees(of: manifest)
        try Self.checkShards(of: manifest)
        try Self.checkCombinations(in: manifest)
        var checked = manifest
        checked.mnemonic = mnemonic
        let start: UInt64 = manifest.startMilliseconds ?? timestampMilliseconds
        checked.clockOffset = Int64(start) - Int64(timestampMilliseconds)
        if manifest.emulation.profile.resumesAtPresent, manifest.continuation.start.lastBlock != nil,
            manifest.fork == nil
        {
            checked.clockOffset = max(0, checked.clockOffset)
        }
        var provision = Provision(checked, in: folder)
        let wallet: HDWallet = HDWallet(mnemonic)
        if manifest.allowFaultInjection {
            provision.decisionKey = Secret(try keys(of: wallet).key(for: "recovery").secret)
        }
        // Every ranger relays, because it has no part in what the council does. Without one, the first validator does.
        let relayers = manifest.rangers > 0 ? manifest.council..<manifest.council + manifest.rangers : 0..<1
        for index in relayers where manifest.parentNode != nil {
            provision.relayKeys[manifest.nodeName(index)] = NodeKey().secret
        }
        for index in 0..<(manifest.economy == nil ? 0 : manifest.council + manifest.rangers) {
            let account = UInt32(index) + (index < manifest.council ? Self.purseAccountsFrom : Self.rewardAccountsFrom)
            provision.accountSecrets[manifest.nodeName(index)] = try Self.account(account, of: wallet).secret
        }
        return try provision.write(wallet, timestampMilliseconds: start)
    }

    /// Throws if no genesis follows from `manifest`. It writes nothing.
    package func checkGenesis() throws(TestnetError) {
        let wallet: HDWallet = HDWallet(try Self.mnemonic(of: manifest))
        _ = try genesis(wallet, nodeKeys(wallet), developmentAccounts(wallet), manifest.startMilliseconds ?? 0)
    }

    /// The words of a new network, as they should be written.
    static func mnemonic(of manifest: TestnetManifest) throws(TestnetError) -> Secret<String> {
        do throws(MnemonicError) {
            return Secret(try Mnemonic(manifest.mnemonic.revealed).text)
        } catch {
            throw .configuration(.senseless(file: "the manifest", reason: "mnemonic: \(error)"))
        }
    }

    static func checkEmulation(of manifest: TestnetManifest) throws(TestnetError) {
        let emulation: ToolEmulation = manifest.emulation
        let hasOverrides: Bool = manifest.amendments(recoveryKey: nil).contains(.overrides)
        let problems: [(Bool, String)] = [
            (
                emulation.isEnabled && !manifest.isForDevelopment,
                "like and the settings of its tools require cheat codes: set \"development\" to true"
            ),
            (
                emulation.tool == nil && (emulation.slotsPerEpoch != nil || emulation.suggestedTip != nil),
                "slotsPerEpoch and suggestedTip require \"like\""
            ),
            (
                emulation.tool == .kaia && (emulation.slotsPerEpoch != nil || emulation.earliestBlock != 0),
                "slotsPerEpoch and earliestBlock require \"like\" to be \"anvil\" or \"hardhat\""
            ),
            (
                emulation.tool == .kaia && !manifest.klaytnTransactions && manifest.parent == nil,
                "like kaia requires Klaytn's transaction types: set \"klaytnTransactions\" to true"
            ),
            (
                manifest.timestamp != nil && (!hasOverrides || manifest.shards != nil),
                "timestamp requires cheat codes, and a chain without shards"
            ),
        ]
        guard let (_, reason) = problems.first(where: \.0) else { return }
        throw .configuration(.senseless(file: "the manifest", reason: reason))
    }

    private func write(
        _ wallet: HDWallet, timestampMilliseconds: UInt64
    ) throws(TestnetError) -> NetworkRecord {
        let keys: [NodeKey] = try nodeKeys(wallet)
        let accounts = try developmentAccounts(wallet)
        let (genesis, baseline): (Genesis, ChainBaseline) = try manifest.continuing(
            genesis(wallet, keys, accounts, timestampMilliseconds))
        let nodes = try nodeRecords(wallet, keys)

        for node in nodes { try folder.requireVacant(node.name) }
        try System.makeDirectory(folder.path)
        try folder.write(manifest.fork, manifest.pinned)
        if manifest.isForDevelopment { try folder.write(baseline) }
        try configured { () throws(ConfigurationError) in try GenesisSummary.write(genesis, to: folder.genesisPath) }
        for (index, node) in nodes.enumerated() {
            try System.makeDirectory(folder.directory(of: node.name))
            try configured { () throws(ConfigurationError) in
                // First, because it shows whose directory this is until there is a record.
                try configuration(of: node, among: nodes).write(to: folder.configPath(of: node.name))
                try NodeKeyFile.write(keys[index], to: folder.keyPath(of: node.name))
            }
            guard node.role == .council else { continue }
            let data = folder.directory(of: node.name) + "/data"
            try System.makeDirectory(data)
            try configured { () throws(ConfigurationError) in
                try SettingsFile.write([], to: "\(data)/\(NodeConfiguration.neverVotedMark)")
            }
        }
        if manifest.hosts == nil { try checkDatabases(of: nodes[manifest.council - 1]) }
        try writeShards(of: genesis, through: nodes[0], accounts: accounts)
        var record = NetworkRecord(
            chainID: manifest.chainID, genesisHash: genesis.hash, basePort: manifest.basePort,
            blockTime: manifest.blockTime, mnemonic: manifest.mnemonic, nodes: nodes, accounts: accounts)
        record.hosts = manifest.hosts
        record.adopt(genesis)
        try configured { () throws(ConfigurationError) in
            try manifest.remember(in: folder)
            try record.write(to: folder)
            try SettingsFile.syncFolder(of: folder.path)
        }
        return record
    }

    /// Removes the unfinished network if its nodes could not open their databases.
    private func checkDatabases(of node: NodeRecord) throws(TestnetError) {
        let data: String = folder.directory(of: node.name) + "/data"
        do throws(StorageError) { try SidecarStore.writeTrial(in: data) } catch {
            _ = try folder.remove(includingSnapshots: false)
            guard case .refused(_, _, _, let message) = error else {
                throw .operation("cannot create a database", reason: error.description)
            }
            throw .operation(
                "cannot create a database in \(folder.path)",
                reason: "\(message). SQLite needs a path of less than 500 bytes, and a file system with shared memory "
                    + "mapping, which some shared folders lack. Choose another directory with --dir")
        }
        try ListedEntry.database(SidecarStore.fileName).remove(in: data)
    }

    private func keys(of wallet: HDWallet) throws(TestnetError) -> ProvisionKeys {
        try ProvisionKeys(derivedFrom: manifest.derivesNodeKeys ? wallet : nil)
    }

    private func nodeKeys(_ wallet: HDWallet) throws(TestnetError) -> [NodeKey] {
        try keys(of: wallet).nodeKeys(council: manifest.council, rangers: manifest.rangers)
    }

    private func developmentAccounts(_ wallet: HDWallet) throws(TestnetError) -> [AccountRecord] {
        var accounts: [AccountRecord] = []
        for index in 0..<manifest.accounts {
            let key = try Self.account(UInt32(index), of: wallet)
            accounts.append(
                AccountRecord(address: key.address, secret: Secret(key.secret), balance: manifest.accountBalance))
        }
        return accounts
    }

    package static func account(_ index: UInt32, of wallet: HDWallet) throws(TestnetError) -> AccountKey {
        do throws(KeyError) {
            return try wallet.account(index)
        } catch {
            throw .operation("cannot derive account \(index) of the mnemonic", reason: error.description)
        }
    }

    private func nodeRecords(_ wallet: HDWallet, _ keys: [NodeKey]) throws(TestnetError) -> [NodeRecord] {
        var nodes: [NodeRecord] = []
        for (index, key) in keys.enumerated() {
            let isCouncil = index < manifest.council
            let reward = isCouncil || manifest.economy != nil ? try rewardAddress(index, wallet) : nil
            let name = manifest.nodeName(index)
            let ports = Ports(base: manifest.basePort, host: manifest.hosts?.host(of: name) ?? Ports.host)
            var rpc = ports.rpc(index)
            if index == 0, let port = manifest.firstRPCPort { rpc = Endpoint(host: rpc.host, port: port) }
            nodes.append(
                NodeRecord(
                    name: name,
                    role: isCouncil ? .council : .ranger, address: key.publicKey.address, rewardAddress: reward,
                    rpc: rpc, webSocket: ports.webSocket(index), listen: ports.listen(index)))
        }
        return nodes
    }

    private func rewardAddress(_ index: Int, _ wallet: HDWallet) throws(TestnetError) -> Address {
        try Self.account(Self.rewardAccountsFrom + UInt32(index), of: wallet).address
    }

    func configuration(of node: NodeRecord, among nodes: [NodeRecord]) -> NodeConfiguration {
        // Council members dial one another; rangers dial everybody, for they come and go.
        let peers = nodes.filter { $0.name != node.name && (node.role == .ranger || $0.role == .council) }
        var configuration = NodeConfiguration(
            name: node.name, role: node.role, keyPath: "key", genesisPath: "../genesis.json", dataDirectory: "data",
            listen: manifest.hosts == nil ? node.listen : node.listen.everywhere,
            rpc: Endpoint(host: manifest.rpcHost, port: node.rpc.port),
            webSocket: node.webSocket.map { Endpoint(host: manifest.rpcHost, port: $0.port) },
            peers: peers.map(\.listen))
        configuration.values.copy(from: manifest.values) { $0.isForNodes }
        // These defaults depend on other settings.
        configuration.limits = limits
        configuration.rangersChallenge = manifest.effectiveRangersChallenge
        if manifest.unlockAccounts {
            configuration.developmentAccounts = DevelopmentWallet(
                mnemonic: manifest.mnemonic, accounts: manifest.accounts)
        }
        if manifest.hosts != nil { configuration.announce = node.listen }
        configuration.clockOffset = manifest.clockOffset
        configuration.decisionKey = decisionKey
        configuration.account = accountSecrets[node.name].map(Secret.init)
        configuration.relayKey = relayKeys[node.name].map(Secret.init)
        return configuration
    }

    /// Refuses the combinations that only show once options and manifest are merged.
    static func checkCombinations(in manifest: TestnetManifest) throws(TestnetError) {
        if let problem = manifest.geography.problem {
            throw .operation("invalid regions", reason: "\(problem). Only a manifest sets or replaces links")
        }
        let obstacle: String? = HistoryLimit.obstacle(
            hasEconomy: manifest.economy != nil, isChild: manifest.parent != nil, hasShards: manifest.shards != nil)
        if manifest.pruneHistory != nil, let obstacle { throw .operation("cannot prune the history", reason: obstacle) }
    }

    /// Where there are no fees, a node that insists on a tip would be the only one to take any.
    private var limits: [NodeLimit: UInt64] {
        manifest.isWithoutFees ? manifest.limits.merging([.poolTipMin: 0]) { named, _ in named } : manifest.limits
    }

    private func genesis(
        _ wallet: HDWallet, _ keys: [NodeKey], _ accounts: [AccountRecord], _ timestampMilliseconds: UInt64
    ) throws(TestnetError) -> Genesis {
        var members: [CouncilMember] = []
        for (index, key) in keys.prefix(manifest.council - manifest.standbyValidators).enumerated() {
            members.append(CouncilMember(publicKey: key.publicKey, rewardAddress: try rewardAddress(index, wallet)))
        }
        var rules = ChainRules(
            chainID: manifest.chainID, rewardSplit: manifest.rewardSplit,
            pocFund: manifest.economy == nil
                ? try Self.account(Self.pocFundAccount, of: wallet).address : SystemAddress.contributions,
            kirFund: try Self.account(Self.kirFundAccount, of: wallet).address)
        rules.blockReward = manifest.blockReward ?? rules.blockReward
        rules.committeeSizeMax = manifest.committeeSizeMax ?? rules.committeeSizeMax
        rules.hasFixedBaseFee = manifest.isWithoutFees
        (rules.hasCouncilVotes, rules.hasParameterVotes) = (true, true)
        rules.economy = manifest.economy
        rules.hasKlaytnTransactions = manifest.klaytnTransactions
        rules.hasCourt = manifest.court
        let recoveryKey = decisionKey.flatMap { try? NodeKey($0.revealed) }?.publicKey
        rules.features = manifest.features + manifest.amendments(recoveryKey: recoveryKey) + manifest.options
        // The rules of a parent without `chainTree` may be too old to decode a child's genesis with this entry.
        if let recoveryKey, !rules.hasTreeRules, manifest.parent == nil {
            rules.features.append(.recoveryKey(recoveryKey))
        }
        if let shards = try shardRules(wallet) { rules.features.append(shards.entry) }
        (rules.canHaveChildren, rules.parent) = (manifest.acceptsChildren, manifest.parent)
        rules.isForDevelopment = manifest.isForDevelopment
        rules.codeBytesMax = manifest.codeBytesMax ?? manifest.hardfork.codeBytesMax
        // Frameworks give each transaction the gas of a whole block. An economy's proofs are sized for the default.
        let liftsGasCap: Bool =
            (manifest.emulation.tool != nil || manifest.hardfork < .osaka || rules.origin?.isKaia == true)
            && !manifest.limitsTransactionGas
        if liftsGasCap, manifest.economy == nil, manifest.parent == nil {
            rules.transactionGasMax = max(
                rules.transactionGasMax, min(manifest.gasLimit, TestnetManifest.transactionGasMax))
        }
        // What the manifest names replaces a development account, also by nothing.
        let named = Set(manifest.alloc.map(\.address))
        // On a fork, a deployment with the nonce 0 would collide with an old contract.
        let nonces: [Address: UInt64] = manifest.pinned?.nonces ?? [:]
        let funded =
            accounts.filter { !named.contains($0.address) && !$0.balance.isZero }
            .map { GenesisAccount(address: $0.address, nonce: nonces[$0.address] ?? 0, balance: $0.balance) }
            + manifest.alloc.filter { !$0.isEmpty || !$0.storage.isEmpty }
            + (try purses(wallet, except: named)) + shardOperatorAccounts(under: rules)
            + (try serviceAccounts(wallet, except: named))
        let proxy = try (deploymentProxy() + manifest.toolContracts()).filter { !named.contains($0.address) }
        let token: [GenesisAccount] = try manifest.addRewardToken(to: &rules)
        let challengers = try challengers(keys.dropFirst(manifest.council))
        let inheritedKeys: [GenesisAccount] = manifest.pinned?.keyAccounts ?? []
        do {
            let features = InstalledFeatures.all
            let genesis = try Genesis(
                rules: rules, council: try Council(members), timestampMilliseconds: timestampMilliseconds,
                gasLimit: manifest.gasLimit,
                baseFeePerGas: manifest.initialBaseFee,
                accounts: inheritedKeys + funded + proxy + challengers + token
                    + (try features.genesisAccounts(under: rules)))
            // The nodes make this check when they start, which would be after the files are written.
            _ = try features.enabled(in: genesis)
            return genesis
        } catch {
            throw .operation("cannot create a genesis from the manifest", reason: error.readableDescription)
        }
    }

    /// A child chain has the CREATE2 proxy from the start.
    private func deploymentProxy() throws(TestnetError) -> [GenesisAccount] {
        manifest.parent == nil ? [] : try proxyAccounts()
    }

    func proxyAccounts() throws(TestnetError) -> [GenesisAccount] {
        do throws(ChainError) { return try DeploymentProxy().genesisAccounts } catch { throw .chain(error) }
    }

    /// A chain below another one begins without money: all of it comes from above.
    private func challengers(_ rangers: ArraySlice<NodeKey>) throws(TestnetError) -> [GenesisAccount] {
        guard manifest.effectiveRangersChallenge != .never, manifest.parent == nil else { return [] }
        return try rangers.map { (key) throws(TestnetError) in
            GenesisAccount(address: try Self.challengerAddress(of: key), balance: RangerChallenger.startingBalance)
        }
    }

    /// The account with which a ranger challenges false claims.
    static func challengerAddress(of ranger: NodeKey) throws(TestnetError) -> Address {
        do throws(ChainError) { return try RangerChallenger.account(of: ranger).address } catch { throw .chain(error) }
    }

    /// Members' nodes pay for gas from accounts of their own, so that they are in nobody's way who uses the accounts that
    /// are paid for blocks.
    static let purseAccountsFrom: UInt32 = 1500

    /// Where there is an economy, rangers begin with their bond, and every node with some more for gas.
    private func purses(
        _ wallet: HDWallet, except named: Set<Address>
    ) throws(TestnetError) -> [GenesisAccount] {
        guard let economy = manifest.economy else { return [] }
        var found: [GenesisAccount] = []
        for index in 0..<manifest.council + manifest.rangers {
            let isMember = index < manifest.council
            let account = UInt32(index) + (isMember ? Self.purseAccountsFrom : Self.rewardAccountsFrom)
            let address = try Self.account(account, of: wallet).address
            guard !named.contains(address) else { continue }
            let amount = Self.purse + (isMember ? 0 : economy.rangerBond)
            found.append(GenesisAccount(address: address, balance: amount.klay))
        }
        return found
    }

    /// What a node begins with for gas, in whole KLAY.
    package static let purse: UInt64 = 90
}
