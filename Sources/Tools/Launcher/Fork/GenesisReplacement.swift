internal import Chain
internal import ChainClient
package import Configuration
internal import JSON
internal import NodeAPI
internal import Platform
package import Primitives
package import StateFiles
internal import ToolProfiles

/// Starts a network's chain again: as a fork, from a state dump, both or neither. Nodes, keys and ports stay.
///
/// `prepare` does all that can fail while the old chain still runs, and `apply` then only moves files.
package struct GenesisReplacement: Sendable {
    private let network: LocalNetwork
    /// The node that asks. It closes its files before `apply`, and starts again by itself.
    private let name: String

    /// The files that belong to one chain, besides the nodes' data.
    private static let chainFiles: [String] = [
        "genesis.json", ChainBaseline.fileName, StateArchive.fileName, ForkSettings.keyName,
        EarlierChains.snapshotsName,
    ]

    private static let suspensionTimeout: Duration = .seconds(30)

    package init(of network: LocalNetwork, for name: String) { (self.network, self.name) = (network, name) }

    private var folder: NetworkFolder { network.folder }
    private var draft: NetworkFolder { NetworkFolder("\(folder.directory(of: name))/next-chain") }
    private var earlier: EarlierChains { EarlierChains(network: folder.path) }

    /// Throws if something depends on the running chain.
    package func check() throws {
        try folder.requireNoUnmanaged(to: "replace the chain")
        guard folder.children.isEmpty, folder.services.isEmpty else {
            throw TestnetError.operation("cannot replace the chain", reason: "child chains or services depend on it")
        }
    }

    /// - Parameter baseFee: Replaces that of block 0 only.
    /// - Returns: Warnings about the dump.
    package func prepare(forking fork: ForkSettings?, loading dump: AnvilDump?, baseFee: UInt256? = nil) async throws
        -> [String]
    {
        let old: Genesis = try network.genesis()
        let baseline: ChainBaseline =
            System.exists(folder.baselinePath)
            ? try .init(file: folder.baselinePath) : .init(old, keepsHardfork: fork?.keepsHardfork == true)
        var manifest: TestnetManifest = .init(baseline)
        let settings: NodeConfiguration = try .init(file: folder.configPath(of: name))
        (manifest.tool, manifest.exact) = (settings.tool, settings.exact)
        if let baseFee { manifest.baseFeePerGas = baseFee }
        let keepsGasTerms: Bool = dump == nil && !manifest.emulation.profile.resetsGasTerms
        if keepsGasTerms, old.rules.hasFixedBaseFee, old.rules.hardfork >= .london {
            manifest.choose(\.baseFeePerGas, old.baseFeePerGas)
        }
        (manifest.economy, manifest.shards, manifest.parent) = (
            old.rules.economy, old.rules.shards?.count, old.rules.parent
        )
        if dump != nil {
            manifest.choose(\.chainID, old.rules.chainID)
            manifest.choose(\.hardfork, old.rules.hardfork)
        }
        if let fork {
            // The node has just asked for the block. A time that the user has set was meant for another block.
            (manifest.fork, manifest.timestamp) = (fork, nil)
            manifest.fork?.prefersCache = true
            let paid: [Address] =
                network.record.nodes.compactMap(\.rewardAddress) + [old.rules.pocFund, old.rules.kirFund]
            manifest = try await OriginPinning.pin(
                manifest, reading: network.record.accounts.map(\.address) + paid, in: folder)
            manifest.fork?.prefersCache = fork.prefersCache
        }
        if keepsGasTerms { manifest.gasLimit = max(manifest.gasLimit, old.gasLimit) }
        try Self.remove(draft.path)
        try System.makeDirectory(draft.path)
        let warnings: [String] = try dump.map { try manifest.load($0, into: draft) } ?? []
        let (genesis, next): (Genesis, ChainBaseline) = try manifest.continuing(
            Self.genesis(after: old, with: baseline.accounts ?? old.accounts, manifest, of: network.record))
        try draft.write(manifest.fork, manifest.pinned)
        try draft.write(next)
        try GenesisFile(genesis).write(to: draft.genesisPath)
        return warnings
    }

    private static func genesis(
        after old: Genesis, with initial: [GenesisAccount], _ manifest: TestnetManifest, of record: NetworkRecord
    ) throws
        -> Genesis
    {
        var rules: ChainRules = old.rules
        let replaced: [String] =
            [Origin.featureName, InheritedEnvironment.featureName, ChainStart.featureName, BlobRules.featureName]
            + Hardfork.allCases.map(\.rawValue)
        rules.features =
            old.rules.features.filter { !replaced.contains($0.name) }
            + manifest.options.filter { replaced.contains($0.name) }
        (rules.chainID, rules.canHaveChildren, rules.hasFixedBaseFee) = (
            manifest.chainID, manifest.children, manifest.isWithoutFees
        )
        if rules.transactionGasMax >= old.gasLimit {
            rules.transactionGasMax = max(
                rules.transactionGasMax, min(manifest.gasLimit, TestnetManifest.transactionGasMax))
        }
        let dropped: Set<Address> = Set(
            (try TestnetManifest.toolContracts(deployer: true, requests: true)
                + Genesis.accounts(impliedBy: old.rules, old.council) + Predeploys.accounts
                + (old.rules.inheritedEnvironment?.accounts ?? [])).map(\.address))
        var accounts: [GenesisAccount] =
            initial.filter { !dropped.contains($0.address) } + (try manifest.toolContracts())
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
            gasLimit: manifest.gasLimit,
            baseFeePerGas: manifest.initialBaseFee,
            accounts: accounts.filter { !$0.isEmpty })
    }

    private static func remove(_ path: String) throws { if System.exists(path) { try System.removeTree(path) } }

    /// The target is removed even if there is no source.
    private static func move(_ source: String, to target: String) throws {
        try remove(target)
        if System.exists(source) { try FileManager.default.moveItem(atPath: source, toPath: target) }
    }

    /// Moves the running chain to the earlier ones, if it has snapshots.
    private func setAside() throws {
        guard try earlier.hasSnapshots() else { return }
        let numbers: [Int] = try earlier.numbers()
        for number in numbers.dropLast(EarlierChains.chainsMax - 1) { try Self.remove(earlier.directory(of: number)) }
        let target: String = earlier.directory(of: (numbers.last ?? 0) + 1)
        for node in network.record.nodes {
            let data: String = try network.dataDirectory(of: node)
            try System.makeDirectories("\(target)/\(node.name)")
            // The nodes may still hold locks on these files, but not on copies.
            for file in System.names(in: data) {
                try FileManager.default.copyItem(atPath: "\(data)/\(file)", toPath: "\(target)/\(node.name)/\(file)")
            }
        }
        for file in Self.chainFiles { try Self.move("\(folder.path)/\(file)", to: "\(target)/\(file)") }
    }

    private func install(_ genesis: Genesis, from source: NetworkFolder) throws {
        let offset: Int64 = Int64(genesis.timestampMilliseconds) - Int64(System.wallMilliseconds())
        for node in network.record.nodes {
            let (data, kept): (String, String) = (try network.dataDirectory(of: node), "\(source.path)/\(node.name)")
            for file in System.names(in: data) { try System.removeTree("\(data)/\(file)") }
            try System.makeDirectories(data)
            if !System.exists(kept) { try SettingsFile.write([], to: "\(data)/\(NodeConfiguration.neverVotedMark)") }
            for file in System.names(in: kept) { try Self.move("\(kept)/\(file)", to: "\(data)/\(file)") }
            try NodeConfiguration.edit(file: folder.configPath(of: node.name)) { settings in
                settings.clockOffset = offset
                // The same limits as a network that starts with this genesis.
                var manifest: TestnetManifest = .init()
                (manifest.tool, manifest.gasLimit, manifest.limits) = (settings.tool, genesis.gasLimit, settings.limits)
                manifest.allowCallsOfBlockSize()
                settings.limits = manifest.limits.merging(genesis.rules.hasFixedBaseFee ? [.poolTipMin: 0] : [:]) {
                    named, _ in named
                }
            }
        }
        for file in Self.chainFiles { try Self.move("\(source.path)/\(file)", to: "\(folder.path)/\(file)") }
        if System.exists(source.originPath) { try Self.move(source.originPath, to: folder.originPath) }
        try Self.remove(source.path)
    }

    /// Has a node close its files while its clients stay connected. One that cannot, because it hangs or runs an earlier
    /// release, is killed: its data is either deleted, or opened again as after a crash.
    private func suspend(_ node: NodeRecord) async throws(TestnetError) {
        let process: NodeProcess = network.process(node)
        if process.state == .paused { try await process.setPaused(false) }
        let client: RPCClient = network.client(node, timeout: Self.suspensionTimeout)
        defer { client.close() }
        do throws(RPCClientError) { try await client.call(ForkAPI.suspend()) } catch { _ = try await process.kill() }
    }

    /// Stops the nodes, replaces their chain and starts them again.
    ///
    /// - Parameter chain: One of the `EarlierChains`. Nil for the chain that was prepared.
    /// - Parameter resume: Lets the suspended nodes start.
    package func apply(returningTo chain: Int?, executable: String, resume: () -> Void) async throws {
        let lock: FolderLock = try FolderLock(folder)
        defer { _ = lock }
        let source: NetworkFolder = chain.map { NetworkFolder(earlier.directory(of: $0)) } ?? draft
        let genesis: Genesis = try GenesisFile(file: source.genesisPath).genesis
        let others: [NodeRecord] = network.runningNodes.filter { $0.name != name }
        _ = try await together(others) { node throws(TestnetError) in try await suspend(node) }
        try await folder.endStrays { _ in }
        let isLoad: Bool = chain == nil && genesis.start.stateFile != nil
        if isLoad { try setAside() }
        try install(genesis, from: source)
        for number in try earlier.numbers() where !isLoad && number > chain ?? 0 {
            try Self.remove(earlier.directory(of: number))
        }
        var record: NetworkRecord = network.record
        record.adopt(genesis)
        try record.write(to: folder)
        resume()
        let readiness: Readiness = Readiness(network: LocalNetwork(folder: folder, record: record)) { _ in }
        _ = try await together(others) { node throws(TestnetError) in
            let identity: ProcessIdentity = try network.process(node).start(executable: executable)
            try await readiness.wait(for: node, identity, height: 0, within: Readiness.deadline)
        }
    }
}
