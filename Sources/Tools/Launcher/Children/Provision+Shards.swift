internal import Chain
package import ChainClient
internal import Configuration
package import Crypto
internal import JSON
internal import NodeAPI
package import Primitives

extension NetworkFolder {
    /// The directory of the service that routes for the shards.
    package static let routerName: String = "shards-router"

    /// As `--child` takes it.
    package static func name(ofShard number: UInt8) -> String { "shard\(number)" }

    package func shard(_ number: UInt8) throws(TestnetError) -> NetworkFolder { try child(Self.name(ofShard: number)) }
}

extension NetworkView {
    package func isShard() throws(TestnetError) -> Bool { try rules().shard != nil }

    /// Where the router listens, if the network has shards: on the port below the first node's.
    package var routerEndpoint: Endpoint {
        Endpoint(host: record.hosts?.host(of: "router") ?? Ports.host, port: record.basePort - 1)
    }

    /// Where this process sends requests for the router of this root chain.
    package var routerAddress: RPCAddress {
        guard var relay = record.nodes.first.map(address), relay.relayTarget != nil else {
            return RPCAddress(routerEndpoint)
        }
        relay.relayTarget = RelayTarget(NetworkFolder.routerName, at: routerEndpoint)
        return relay
    }
}

// A root with shards is written together with them, because each genesis depends on the other's.
extension Provision {
    package static let (shardValidators, shardRangers): (Int, Int) = (4, 3)
    /// From the root's chain id to that of its shards. Ordinary child chains take the ids after the root's.
    private static let shardChainOffset: UInt64 = 1_000
    private static let shardOperatorAccount: UInt32 = 2002
    /// For the shards' stakes, and for the gas of their rangers.
    private static let shardOperatorKLAY: UInt64 = 100_000
    private static let shardGasLimitMin: Gas = 4_000_000
    static let shardBlockTimeMin: Duration = .milliseconds(100)

    package static func shardOperator(of wallet: HDWallet) throws(TestnetError) -> AccountKey {
        try account(shardOperatorAccount, of: wallet)
    }

    static func checkShards(of manifest: TestnetManifest) throws(TestnetError) {
        guard manifest.shards != nil else { return }
        let obstacles: [(applies: Bool, reason: String)] = [
            (manifest.parent != nil || manifest.parentNode != nil, "a child chain cannot have shards"),
            (manifest.hardfork != .osaka, "shards need the hardfork Osaka"),
            (!manifest.children, "shards are child chains, and \"children\" is false"),
            (manifest.emulation.isEnabled, "shards need blocks at a fixed interval, so leave out like and automine"),
            (manifest.blockTime < shardBlockTimeMin, "shards need a block time of at least \(shardBlockTimeMin.text)"),
            (manifest.emptyBlockPeriod != nil, "shards need empty blocks, so leave out emptyBlockPeriod"),
            (manifest.gasLimit < shardGasLimitMin, "shards need a gasLimit of at least \(shardGasLimitMin.grouped)"),
            (manifest.gasLimit > TestnetManifest.transactionGasMax, "shards need a gasLimit of at most 2^53"),
            (manifest.accountBalance >> 224 != 0, "accountBalance is too large for the shards' escrow"),
        ]
        if let reason = obstacles.first(where: \.applies)?.reason {
            throw .operation("cannot create shards", reason: reason)
        }
    }

    /// Nil unless the manifest asks for shards. Each development account has its balance on its shard as well.
    func shardRules(_ wallet: HDWallet) throws(TestnetError) -> ShardRules? {
        guard let count = manifest.shards else { return nil }
        return ShardRules(
            count: count, chainID: manifest.chainID + Self.shardChainOffset,
            operatorAccount: try Self.shardOperator(of: wallet).address,
            supply: manifest.accountBalance * UInt256(UInt64(manifest.accounts)))
    }

    func shardOperatorAccounts(under rules: ChainRules) -> [GenesisAccount] {
        guard rules.parent == nil, let shards = rules.shards else { return [] }
        return [GenesisAccount(address: shards.operatorAccount, balance: Self.shardOperatorKLAY.klay)]
    }

    /// - Parameter node: The root's node that the shards connect to first.
    func writeShards(of root: Genesis, through node: NodeRecord, accounts: [AccountRecord]) throws(TestnetError) {
        guard manifest.shards != nil, let rules = root.rules.shards else { return }
        var listed: [JSONValue] = []
        for number in rules.numbers {
            var shard: TestnetManifest = try manifest(ofShard: number, of: root, rules)
            shard.parentNode = node.url
            shard.alloc = accounts.filter { rules.defaultHome(of: $0.address) == number }
                .map { GenesisAccount(address: $0.address, balance: $0.balance) }
            // Like any contract, the CREATE2 proxy lives on one shard.
            for proxy in try proxyAccounts() where !proxy.code.isEmpty && rules.defaultHome(of: proxy.address) != number
            {
                shard.alloc.append(GenesisAccount(address: proxy.address, nonce: 1, code: ShardRules.stubCode))
            }
            let place: NetworkFolder = try folder.shard(number)
            try place.requireVacant()
            try place.make()
            _ = try FolderLock(place)
            let record = try Provision(shard, in: place).write(timestampMilliseconds: root.timestampMilliseconds)
            listed.append(ShardNodes(shard: number, urls: record.nodes.map(\.url)).json)
        }
        // In a container, the root's nodes do not have the directory from which they would tell where the shards are.
        for number in rules.numbers where manifest.hosts != nil {
            let path: String = "\(try folder.shard(number).path)/\(ShardRules.nodesFileName)"
            try configured { () throws(ConfigurationError) in
                try SettingsFile.write(JSONValue.array(listed).json(pretty: true), to: path)
            }
        }
        let router: String = folder.directory(of: NetworkFolder.routerName)
        try folder.requireVacant(NetworkFolder.routerName)
        try System.makeDirectory(router)
        try configured { () throws(ConfigurationError) in
            try SettingsFile.write([], to: "\(router)/\(NetworkFolder.serviceMarker)")
            let settings: JSONValue = RouterConfiguration().json
            try SettingsFile.write(settings.json(pretty: true), to: folder.configPath(of: NetworkFolder.routerName))
        }
    }

    private func manifest(ofShard number: UInt8, of root: Genesis, _ rules: ShardRules) throws(TestnetError)
        -> TestnetManifest
    {
        var shard = TestnetManifest()
        (shard.council, shard.rangers, shard.features) = (Self.shardValidators, Self.shardRangers, [rules.entry])
        shard.values.copy(from: manifest.values) { $0.isInheritedByShards }
        (shard.children, shard.klaytnTransactions, shard.court) = (false, false, false)
        let terms = ParentTerms(
            chainID: root.rules.chainID, identity: root.hash, council: root.council.hash,
            committeeSizeMax: UInt64(root.rules.committeeSizeMax))
        let tree = ChainTreeRules.Root(genesis: root.hash, era: 0, recoveryKey: root.rules.tree?.recoveryKey)
        shard.stand(
            below: Placement(
                parent: terms, chainID: rules.chainID(ofShard: number), treeRoot: tree,
                parentFeatures: root.rules.features))
        guard let hosts = manifest.hosts else {
            shard.basePort = try folder.freeBasePort(nodes: shard.council + shard.rangers, besides: manifest)
            return shard
        }
        // Nobody could start the reserve on other machines when it is needed, so it runs from the beginning.
        (shard.council, shard.standbyValidators) = (2 * Self.shardValidators, Self.shardValidators)
        shard.basePort = manifest.basePort + 20 * Int(number)
        var named: [String: String] = [:]
        for name in (0..<shard.council + shard.rangers).map(shard.nodeName) {
            let full: String = "\(NetworkFolder.name(ofShard: number))-\(name)"
            guard let host = hosts.host(of: full) else {
                throw .operation("cannot create shards", reason: "\"hosts\" has no \(full)")
            }
            named[name] = host
        }
        shard.hosts = .named(named)
        return shard
    }
}
