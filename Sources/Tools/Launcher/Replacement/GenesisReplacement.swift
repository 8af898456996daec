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
/// `prepare` does all that can fail while the old chain still runs, and `commit` then only moves files.
package struct GenesisReplacement: Sendable {
    /// Adds the fault proofs of the stopped nodes to the draft, and returns their paths. The launcher reads no database.
    package typealias EvidenceKeeper = @Sendable (ChainReplacement) throws -> [String]

    private let network: LocalNetwork
    /// The node that asks. It closes its files before `commit`, and starts again by itself.
    private let name: String
    private let replacement: ChainReplacement
    private let keepEvidence: EvidenceKeeper

    /// The files that belong to one chain, besides the nodes' data.
    private static let chainFiles: [String] = [
        "genesis.json", GenesisSummary.fileName, ChainBaseline.fileName, StateArchive.fileName, ForkSettings.keyName,
        EarlierChains.snapshotsName,
    ]

    private static let suspensionTimeout: Duration = .seconds(30)

    /// Call `end` afterwards.
    package init(of folder: NetworkFolder, for name: String, keeping evidence: @escaping EvidenceKeeper) throws {
        try Self.requireIndependence(of: folder)
        (network, self.name, keepEvidence) = (try LocalNetwork(folder), name, evidence)
        replacement = try ChainReplacement(of: folder)
    }

    package func end() { replacement.end() }

    private var folder: NetworkFolder { network.folder }
    private var draft: NetworkFolder { replacement.draft }
    private var earlier: EarlierChains { EarlierChains(network: folder.path) }

    /// Throws if other processes depend on the running chain.
    package static func requireIndependence(of folder: NetworkFolder) throws {
        try folder.requireNoUnmanaged(to: "replace the chain")
        guard folder.children.isEmpty, folder.services.isEmpty else {
            throw TestnetError.operation(
                "cannot replace the chain",
                reason:
                    "child chains or services depend on it; `\(Invocation.testnet("snapshot restore"))` includes them")
        }
    }

    /// - Parameter baseFee: Replaces that of block 0 only.
    /// - Returns: Warnings about the dump.
    package func prepare(forking fork: ForkSettings?, loading dump: AnvilDump?, baseFee: UInt256? = nil) async throws
        -> [String]
    {
        let old: Genesis = try network.genesis()
        let baseline: ChainBaseline = try .init(file: folder.baselinePath)
        var manifest: TestnetManifest = .init(baseline)
        let settings: NodeConfiguration = try .init(file: folder.configPath(of: name))
        manifest.tool = settings.tool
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
            manifest.klaytnTransactions = old.rules.hasKlaytnTransactions
            if dump == nil {
                try removeOriginCaches(
                    except: [fork, network.storedForkSettings()].compactMap { $0?.developmentCache })
                // They get the keys that they have on the new origin.
                let implied: [GenesisAccount] = Genesis.accounts(impliedBy: old.rules, old.council)
                manifest.alloc = (baseline.accounts ?? old.accounts).filter { account in
                    !implied.contains { $0.address == account.address }
                }
            } else if old.origin?.hasAccountKeys == false {
                // A load does not change how the origin is read.
                manifest.fork?.readsAsEthereum = true
            }
            let paid: [Address] =
                network.record.nodes.compactMap(\.rewardAddress) + [old.rules.pocFund, old.rules.kirFund]
            manifest = try await OriginPinning.pin(
                manifest, reading: network.record.accounts.map(\.address) + paid, in: folder)
            manifest.fork?.prefersCache = fork.prefersCache
            manifest.fork?.readsAsEthereum = fork.readsAsEthereum
            // As after a rollback to that block, `--fork-chain-id` still applies.
            if let origin = manifest.pinned?.origin, origin.pin == old.origin?.pin,
                origin.chainID == old.origin?.chainID
            {
                manifest.chainID = old.rules.chainID
            }
        }
        if keepsGasTerms { manifest.gasLimit = max(manifest.gasLimit, old.gasLimit) }
        let warnings: [String] = try dump.map { try manifest.load($0, into: draft) } ?? []
        let (genesis, next): (Genesis, ChainBaseline) = try manifest.continuing(
            Self.genesis(after: old, with: baseline.accounts ?? old.accounts, manifest, of: network.record))
        try draft.write(manifest.fork, manifest.pinned)
        try draft.write(next)
        try GenesisSummary.write(genesis, to: draft.genesisPath)
        return warnings
    }

    /// Each reset to a development node starts another cache, and would otherwise leave the last one behind.
    private func removeOriginCaches(except kept: [Hash32]) throws(TestnetError) {
        for cache in folder.entries.found(ForkSettings.developmentCachesName, in: folder.path)?.contents ?? []
        where !kept.map(\.hex).contains(cache.name) {
            try cache.remove()
        }
    }

    private static func genesis(
        after old: Genesis, with initial: [GenesisAccount], _ manifest: TestnetManifest, of record: NetworkRecord
    ) throws
        -> Genesis
    {
        var rules: ChainRules = old.rules
        let replaced: [String] =
            [Origin.featureName, InheritedEnvironment.featureName, ChainStart.featureName, BlobRules.featureName]
            + [FeatureEntry.optimismDeposits.name] + Hardfork.allCases.map(\.rawValue)
        rules.features =
            old.rules.features.filter { !replaced.contains($0.name) }
            + manifest.options.filter { replaced.contains($0.name) }
        (rules.chainID, rules.canHaveChildren, rules.hasFixedBaseFee) = (
            manifest.chainID, manifest.acceptsChildren, manifest.isWithoutFees
        )
        // The baseline of an earlier release lacks a chosen limit.
        if manifest.codeBytesMax == nil, rules.codeBytesMax == old.rules.hardfork.codeBytesMax {
            rules.codeBytesMax = manifest.hardfork.codeBytesMax
        }
        if rules.transactionGasMax >= old.gasLimit {
            rules.transactionGasMax = max(
                rules.transactionGasMax, min(manifest.gasLimit, TestnetManifest.transactionGasMax))
        }
        if old.rules.hasExactHeaders, rules.hardfork.needsExactHeaders, !rules.features.contains(.exactHeaders) {
            rules.features.append(.exactHeaders)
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
            accounts: accounts.filter { !$0.isEmpty } + (manifest.pinned?.keyAccounts ?? []))
    }

    /// Has the other nodes close their files, replaces the chain, and lets them start again, also after an error.
    ///
    /// - Parameter chain: One of the `EarlierChains`. Nil for the chain that was prepared.
    package func commit(returningTo chain: Int?) async throws {
        let lock: FolderLock = try FolderLock(folder)
        defer { _ = lock }
        try Self.requireIndependence(of: folder)
        guard try folder.record().nodes == network.record.nodes else {
            throw TestnetError.operation(
                "cannot replace the chain", reason: "its nodes have changed meanwhile; try again")
        }
        let others: [NodeRecord] = network.runningNodes.filter { $0.name != name }
        // A suspended node waits for the end of this lock. One whose directory cannot be locked is killed instead.
        let holds: [AdvisoryLock] = try others.map { try AdvisoryLock(on: folder.directory(of: $0.name)) }
            .filter { $0.take() }
        let outcome: Result<Void, any Error>
        do {
            _ = try await together(others) { node throws(TestnetError) in try await suspend(node) }
            try await folder.endStrays { _ in }
            outcome = .success(try replaceFiles(returningTo: chain))
        } catch { outcome = .failure(error) }
        // The nodes may need the space, or have to finish a rollback that has failed here.
        end()
        for hold in holds { hold.release() }
        do { try await resume(others) } catch {
            try outcome.get()
            throw TestnetError.operation("the chain was replaced, but not all nodes have started", reason: "\(error)")
        }
        try outcome.get()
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

    private func resume(_ nodes: [NodeRecord]) async throws(TestnetError) {
        let (readiness, executable): (Readiness, String) = try (
            Readiness(network: LocalNetwork(folder)), ThisProgram.path()
        )
        _ = try await together(nodes) { node throws(TestnetError) in
            let identity: ProcessIdentity = try network.process(node).start(executable: executable)
            try await readiness.wait(for: node, identity, height: 0, within: Readiness.deadline)
        }
    }

    private func replaceFiles(returningTo chain: Int?) throws {
        let source: String? = chain.map(earlier.directory)
        if let source { try shareChainFiles(of: source, with: draft.path) }
        let genesis: Genesis = try GenesisSummary.genesis(in: draft.genesisPath)
        var record: NetworkRecord = try folder.record()
        record.adopt(genesis)
        try record.write(to: draft, configuredIn: folder)
        var names: [String] = Self.chainFiles + System.names(in: draft.path).filter { !Self.chainFiles.contains($0) }
        var data: [String] = []
        let clockOffset: Int64 = try clockOffset(of: genesis)
        for node in record.nodes {
            names.append(try draftConfiguration(of: node, for: genesis, clockOffset: clockOffset))
            data.append(try network.dataDirectory(of: node))
        }
        let isLoad: Bool = chain == nil && genesis.start.stateFile != nil
        let replacedChains: [Int] = try isLoad ? setAside() : earlier.numbers().filter { $0 >= chain ?? 0 }
        names += replacedChains.map { "\(EarlierChains.directoryName)/\($0)" } + (try keepEvidence(replacement))
        for (node, directory) in zip(record.nodes, data) {
            try draftData(in: replacement.makeDraft(ofData: directory), from: source.map { "\($0)/\(node.name)" })
        }
        try replacement.commit(replacing: names, andContentsOf: data)
    }

    /// A chain without a time of its own follows the machine's clock exactly. Any other continues from its first block.
    private func clockOffset(of genesis: Genesis) throws -> Int64 {
        let hasOwnTime: Bool =
            try genesis.origin != nil || genesis.start.stateFile != nil
            || TestnetManifest(ChainBaseline(file: draft.baselinePath)).timestamp != nil
        return hasOwnTime ? Int64(genesis.timestampMilliseconds) - Int64(System.wallMilliseconds()) : 0
    }

    private func shareChainFiles(of source: String, with target: String) throws {
        for file in Self.chainFiles where System.exists("\(source)/\(file)") {
            try System.share("\(source)/\(file)", as: "\(target)/\(file)")
        }
    }

    /// - Returns: Its path in the network's directory.
    private func draftConfiguration(of node: NodeRecord, for genesis: Genesis, clockOffset: Int64) throws -> String {
        try System.makeDirectory(draft.directory(of: node.name))
        // The edit writes a new file.
        try System.share(System.absolute(folder.configPath(of: node.name)), as: draft.configPath(of: node.name))
        try NodeConfiguration.edit(file: draft.configPath(of: node.name)) { settings in
            settings.clockOffset = clockOffset
            // The same limits as a network that starts with this genesis.
            var manifest: TestnetManifest = .init()
            (manifest.tool, manifest.gasLimit, manifest.limits) = (settings.tool, genesis.gasLimit, settings.limits)
            manifest.allowCallsOfBlockSize()
            settings.limits = manifest.limits.merging(genesis.rules.hasFixedBaseFee ? [.poolTipMin: 0] : [:]) {
                named, _ in named
            }
        }
        return "\(node.name)/config.json"
    }

    /// - Parameter kept: The node's data of an earlier chain. Without any, the node has signed nothing on the next one.
    private func draftData(in directory: String, from kept: String?) throws {
        guard let kept, System.exists(kept) else {
            return try SettingsFile.write([], to: "\(directory)/\(NodeConfiguration.neverVotedMark)")
        }
        for file in NetworkFolder.dataEntries.found(in: kept) { try share(file, in: directory) }
    }

    private func share(_ file: OwnFile, in directory: String) throws {
        guard let contents = file.contents else { return try System.share(file.path, as: "\(directory)/\(file.name)") }
        try System.makeDirectories("\(directory)/\(file.name)")
        for inner in contents { try share(inner, in: "\(directory)/\(file.name)") }
    }

    /// Adds the running chain to the earlier ones of the draft, if it has snapshots.
    ///
    /// - Returns: Its number, and those of the chains that make room for it.
    private func setAside() throws -> [Int] {
        guard try earlier.hasSnapshots() else { return [] }
        let numbers: [Int] = try earlier.numbers()
        let number: Int = (numbers.last ?? 0) + 1
        let target: String = EarlierChains(network: draft.path).directory(of: number)
        for node in network.record.nodes {
            let data: String = try network.dataDirectory(of: node)
            try System.makeDirectories("\(target)/\(node.name)")
            for file in NetworkFolder.dataEntries.found(in: data)
            where file.name != ChainReplacement.scratchName && !file.name.hasSuffix(".lock") {
                try share(file, in: "\(target)/\(node.name)")
            }
        }
        try shareChainFiles(of: folder.path, with: target)
        return numbers.dropLast(EarlierChains.chainsMax - 1) + [number]
    }
}
