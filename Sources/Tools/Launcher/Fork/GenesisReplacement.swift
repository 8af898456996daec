internal import Chain
package import Configuration
internal import Primitives

/// Starts a network's chain again as a fork of another block, or of none. Nodes, keys, ports and the chain id stay.
package struct GenesisReplacement: Sendable {
    package var fork: ForkSettings?
    private let network: LocalNetwork
    private let pinned: PinnedFork?
    private let genesis: Genesis

    package init(of network: LocalNetwork, forking fork: ForkSettings?) async throws {
        try network.folder.requireNoUnmanaged(to: "replace the chain")
        let old: Genesis = try network.genesis()
        guard network.folder.children.isEmpty, network.folder.services.isEmpty else {
            throw TestnetError.operation("cannot replace the chain", reason: "child chains or services depend on it")
        }
        var manifest: TestnetManifest = TestnetManifest()
        manifest.tool = try NodeConfiguration(file: network.folder.configPath(of: network.record.nodes[0].name)).tool
        (manifest.economy, manifest.shards, manifest.parent) = (
            old.rules.economy, old.rules.shards?.count, old.rules.parent
        )
        (manifest.gasLimit, manifest.hardfork) = (old.gasLimit, old.rules.hardfork)
        (manifest.baseFeePerGas, manifest.fork) = (old.baseFeePerGas, fork)
        manifest.choose(\.chainID, old.rules.chainID)
        // The nodes' pools were set up for a chain without fees.
        if old.rules.hasFixedBaseFee { manifest.choose(\.baseFeePerGas, old.baseFeePerGas) }
        if fork?.keepsHardfork == true { manifest.choose(\.hardfork, old.rules.hardfork) }
        if fork != nil {
            let paid: [Address] =
                network.record.nodes.compactMap(\.rewardAddress) + [old.rules.pocFund, old.rules.kirFund]
            manifest = try await OriginPinning.pin(
                manifest, reading: network.record.accounts.map(\.address) + paid, in: network.folder)
        }
        manifest.gasLimit = max(manifest.gasLimit, old.gasLimit)
        (self.network, self.fork, pinned) = (network, manifest.fork, manifest.pinned)
        genesis = try Self.genesis(after: old, manifest, of: network.record)
    }

    private static func genesis(after old: Genesis, _ manifest: TestnetManifest, of record: NetworkRecord) throws
        -> Genesis
    {
        var rules: ChainRules = old.rules
        let replaced: [String] = [Origin.featureName] + Hardfork.allCases.map(\.rawValue)
        rules.features =
            old.rules.features.filter { !replaced.contains($0.name) }
            + manifest.options.filter { replaced.contains($0.name) }
        (rules.canHaveChildren, rules.hasFixedBaseFee) = (false, manifest.baseFeePerGas == 0)
        if rules.transactionGasMax >= old.gasLimit {
            rules.transactionGasMax = max(rules.transactionGasMax, manifest.gasLimit)
        }
        let dropped: Set<Address> = Set(
            (try TestnetManifest.toolContracts(deployer: true, requests: true)
                + Genesis.accounts(impliedBy: old.rules, old.council)).map(\.address))
        var accounts: [GenesisAccount] =
            old.accounts.filter { !dropped.contains($0.address) } + (try manifest.toolContracts())
        let development: Set<Address> = Set(record.accounts.map(\.address))
        for index in accounts.indices
        where development.contains(accounts[index].address) && accounts[index].code.isEmpty {
            accounts[index].nonce = manifest.pinned?.nonces[accounts[index].address] ?? 0
        }
        // A validator that was removed since could never vote.
        let members: [CouncilMember] = old.council.members.filter { member in
            record.nodes.contains { $0.address == member.address }
        }
        return try Genesis(
            rules: rules, council: try Council(members),
            timestampMilliseconds: manifest.startMilliseconds ?? System.wallMilliseconds(),
            gasLimit: manifest.gasLimit, baseFeePerGas: manifest.baseFeePerGas ?? 0,
            accounts: accounts.filter { !$0.isEmpty })
    }

    /// Stops the nodes, deletes their chain and starts them again.
    ///
    /// - Parameter name: A node that has closed its files, and starts again by itself.
    package func apply(besides name: String, executable: String) async throws {
        let folder: NetworkFolder = network.folder
        let lock: FolderLock = try FolderLock(folder)
        defer { _ = lock }
        let others: [NodeProcess] = network.runningNodes.filter { $0.name != name }.map(network.process)
        // Their data is deleted anyway.
        _ = try await together(others) { node throws(TestnetError) in try await node.kill() }
        try await folder.endStrays { _ in }
        let offset: Int64 = Int64(genesis.timestampMilliseconds) - Int64(System.wallMilliseconds())
        for node in network.record.nodes {
            let (data, path): (String, String) = (try network.dataDirectory(of: node), folder.configPath(of: node.name))
            for name in System.names(in: data) { try System.removeTree("\(data)/\(name)") }
            try System.makeDirectories(data)
            try SettingsFile.write([], to: "\(data)/\(NodeConfiguration.neverVotedMark)")
            try NodeConfiguration.edit(file: path) { $0.clockOffset = offset }
        }
        try folder.write(fork, pinned)
        try GenesisFile(genesis).write(to: folder.genesisPath)
        var record: NetworkRecord = network.record
        record.adopt(genesis)
        try record.write(to: folder)
        let readiness: Readiness = Readiness(network: LocalNetwork(folder: folder, record: record)) { _ in }
        _ = try await together(record.nodes.filter { node in others.contains { $0.name == node.name } }) {
            node throws(TestnetError) in
            let identity: ProcessIdentity = try network.process(node).start(executable: executable)
            try await readiness.wait(for: node, identity, height: 0, within: Readiness.deadline)
        }
    }
}
