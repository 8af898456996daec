import Chain
import ChainClient
import ChainRPC
package import Configuration
import Consensus
package import Crypto
import EconomyAgents
import EthRPC
import FaultProofs
import Health
import LinkModel
import Logging
import Misconduct
import NIOCore
import NIOPosix
import NativeCalls
import Network
import Node
import Platform
import Primitives
import RPCServer
import Storage
import SystemContracts
import ToolProfiles
import Validation

/// Why a node does not start: in words for the operator.
enum StartError: Error, CustomStringConvertible {
    case notInCouncil(name: String, address: Address)
    case inCouncil(name: String, address: Address)
    case badRecord(path: String, reason: String)
    case replay(height: Height, reason: String)
    case needsHistory(reason: String)

    var description: String {
        switch self {
        case .notInCouncil(let name, let address):
            "\(name) is configured as a validator, but its key (\(address)) is not in the genesis council"
        case .inCouncil(let name, let address):
            "\(name) is configured as a ranger, but its key (\(address)) is in the genesis council"
        case .badRecord(let path, let reason):
            "the vote log \(path) contains a record that this version cannot read: \(reason)"
        case .needsHistory(let reason): "remove pruneHistory from the configuration: \(reason)"
        case .replay(let height, let reason): "stored block \(height) cannot be re-executed: \(reason)"
        }
    }
}

/// Everything that runs in one node's process, put together and taken apart in the right order.
package struct RunningNode: Sendable {
    private let group: MultiThreadedEventLoopGroup
    private let host: Host
    private let network: PeerNetwork
    /// nil until clients are served.
    private var server: RPCServer?
    private let ledger: LedgerWorker
    private let console: ConsoleWorker?
    private let crew: Crew
    private let patience: DiskPatiences
    private let log: Logger
    // The network holds it weakly.
    private let events: HostNetwork
    /// The background agents of the features.
    private var agents: [Task<Void, Never>] = []
    private let origin: (any OriginConnection)?

    /// What a node is started with, besides its files.
    struct Setup: Sendable {
        let program: NodeRunner.Program
        var runner: NodeRunner?
        /// That of the node before it in this process.
        var server: RPCServer?
    }

    /// Opens the disk, catches up with it, listens, and begins.
    ///
    /// - Parameter neighbours: The launcher's view of this node's network. Nil if no launcher has started the node.
    /// - Throws: Also `CancellationError`, where the task is cancelled before the disk is ready.
    static func start(
        _ settings: NodeConfiguration, _ setup: Setup, neighbours: (any LaunchedNetwork)?, log: Logger
    ) async throws -> RunningNode {
        let genesis = try GenesisSummary.genesis(in: settings.genesisPath).spec(features: InstalledFeatures.all)
        let key = try NodeKeyFile.read(settings.keyPath)
        try check(settings, key, genesis)
        try FileManager.default.createDirectory(atPath: settings.dataDirectory, withIntermediateDirectories: true)

        let origin: (any OriginConnection)? =
            genesis.fork == nil ? nil : try setup.program.connectOrigin?(settings, genesis, log)
        let disk = try NodeDisk.open(
            settings, chain: genesis.reading(origin, as: .validator), key: key, among: neighbours, log: log)
        let chain = disk.chain.reading(origin, as: .client)
        let signers = SignerMemo(lanes: RecoveryLanes.fastest?.addresses) {
            log.error(
                """
                the vectorized signature recovery gave the wrong sender \($0.sender) for transaction \
                \($0.transaction.hash); only libsecp256k1 is used from now on. Please report this bug
                """)
        }
        let board = Board(chain: disk.chain, head: disk.store.head.height, faults: disk.faults, signers: signers)
        func pool() throws -> StoreReaderPool {
            StoreReaderPool(
                readers: try (0..<Crew.threadCount).map { _ in try disk.store.reader() }, rules: chain.rules,
                signers: board.signers, fork: chain.reading(origin, as: .proposer).fork
            ) { log.error("the chain cannot be read: \($0)") }
        }
        let (readers, rpcReaders) = (try pool(), try pool())
        let injections = try InjectionFile(in: settings.dataDirectory)
            .pending(in: chain.eras.identity.genesis, above: disk.store.head.height)
        let requests: [Hash32]? = try RequestsFile(in: settings.dataDirectory).read(era: chain.eras.identity.genesis)
        var process = assemble(settings, chain, key, disk, board, readers, origin, neighbours, log)
        // The host holds these back until it has started.
        if let requests { await process.host.handle(.requested(requests)) }
        if let pending = disk.overrides?.pending, !pending.isEmpty { await process.host.handle(.overridden(pending)) }
        if let drops = disk.overrides?.drops, !drops.isEmpty { await process.host.handle(.dropped(drops)) }
        if settings.allowFaultInjection { await process.host.resume(injections) }
        do {
            try await process.begin(
                settings, chain, key, recalling: disk.recalled, disk.memory.proofs, board, rpcReaders, setup,
                neighbours)
            return process
        } catch {
            // A port is taken, say: whatever runs already ends in order.
            await process.stop()
            throw error
        }
    }

    /// Puts the parts together. None of them does anything yet, but all have their threads: `stop` ends those.
    private static func assemble(
        _ settings: NodeConfiguration, _ chain: ChainSpec, _ key: NodeKey, _ disk: NodeDisk, _ board: Board,
        _ readers: StoreReaderPool, _ origin: (any OriginConnection)?, _ neighbours: (any LaunchedNetwork)?,
        _ log: Logger
    ) -> RunningNode {
        // One loop decides and talks, one executes and stores, one syncs votes, one keeps the journal
        // (architecture.md D10).
        // Without syncs, a write to a journal is quicker than waking another thread.
        let isTemporary: Bool = TemporaryDirectories.contain(settings.dataDirectory)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: isTemporary ? 3 : 4)
        let (hostLoop, ledgerLoop, voteLoop) = (group.next(), group.next(), group.next())
        let node = Node(
            settings: nodeSettings(settings, chain: chain, key: key),
            scheme: P256(remembering: Host.rememberedSignatures), memory: disk.memory)
        // Opened on this thread; from here on each belongs to its worker alone.
        nonisolated(unsafe) let (store, voteLog) = (disk.store, disk.voteLog)
        let stored = StoredChain(chain: chain, readers: readers, board: board) { board.head }
        let console = chain.rules.isForDevelopment ? ConsoleWorker(chain: stored, log: log) : nil
        let ledger = unsafe LedgerWorker(store: store, board: board, console: console, origin: origin, loop: ledgerLoop)
        var votes: VoteLogWorker?
        if let log = unsafe voteLog {
            nonisolated(unsafe) let log = log
            votes = unsafe VoteLogWorker(log: log, loop: voteLoop, triesAtOnce: isTemporary)
        }
        let (crew, journalLoop) = (Crew(reader: readers), isTemporary ? hostLoop : group.next())
        let host = Host(
            loop: hostLoop, node: node, key: key, sponsor: settings.developmentAccounts?.sponsor, ledger: ledger,
            votes: votes,
            journal: journal(of: disk, on: journalLoop, log),
            overrideJournal: overrideJournal(of: disk, on: journalLoop, log), crew: crew, patience: disk.patience,
            board: board, gate: WorkGate(settings), requestsFile: RequestsFile(in: settings.dataDirectory),
            injections: InjectionJournal(in: settings.dataDirectory), sidecarStore: disk.sidecars, log: log)
        let events = HostNetwork(host: host, members: neighbours)
        var configuration = NetworkConfiguration(
            key: key, genesisHash: chain.genesis.hash, listen: settings.listen)
        // The network asks on the loop that is the host's.
        configuration.isCouncilKey = { [weak host] key in
            host?.assumeIsolated { $0.node.councils.council(at: $0.node.tail.height + 1).member(key.address) } != nil
        }
        configuration.isListedKey = { neighbours?.lists($0.address) == true }
        let network = PeerNetwork(configuration: configuration, eventLoop: hostLoop, events: events)
        return RunningNode(
            group: group, host: host, network: network, server: nil, ledger: ledger, console: console, crew: crew,
            patience: disk.patience, log: log, events: events, origin: origin)
    }

    private mutating func begin(
        _ settings: NodeConfiguration, _ chain: ChainSpec, _ key: NodeKey, recalling envelopes: [Bytes],
        _ knownProofs: [(proof: FaultProof, fault: ProvenFault)], _ board: Board, _ readers: StoreReaderPool,
        _ setup: Setup, _ neighbours: (any LaunchedNetwork)?
    ) async throws {
        let listening = try await network.start()
        if let economy = chain.rules.economy, let secret = settings.account?.revealed {
            let agent = StakingAgent(try AccountKey(secret), of: settings.role == .council ? key : nil, in: economy)
            await host.startStakingAgent(agent, known: knownProofs)
        }
        await host.start(on: network, in: settings.geography)
        if settings.allowFaultInjection, let orders = neighbours?.linkOrders, !orders.isEmpty {
            _ = try await HostTestnet(host: host).setLinks(
                orders, seed: 0
            ).get()
        }
        await host.recall(envelopes)
        let stored = StoredChain(chain: chain, readers: readers, board: board) { board.head }
        let context = NodeContext(
            settings: settings, chain: chain, key: key, log: log, network: neighbours, origin: origin,
            runner: setup.runner, host: host, stored: stored)
        let extensions = try setup.program.features.map { try $0(context) }
        let coordinator: Coordinator = Coordinator(
            settings.name, host: host, network: neighbours, extensions: extensions)
        if let neighbours, neighbours.hasOwnProcesses { await host.findPausedPeers(by: neighbours.isPaused) }
        // Clients come last: whoever gets an answer talks to a node that has begun.
        server = try await serve(context, coordinator, readers, resuming: setup.server)
        await host.openPositionExchange()
        await host.explainHalts(by: coordinator.forgeries)
        if settings.recoverByItself, let rollbacks = Self.rollbacks(settings, coordinator, readers) {
            await host.recover(by: rollbacks)
        }
        agents = extensions.flatMap(\.agents).map { agent in Task { await agent() } }
        if settings.allowFaultInjection, let neighbours {
            agents.append(Task { [host, log] in await HostTestnet(host: host).followLinkFaults(of: neighbours, log) })
            agents.append(Task { [host] in await host.releaseHistoryAfterTwins(in: neighbours) })
        }
        log.info(
            "\(settings.role.rawValue) \(key.publicKey.address) listens on \(listening), JSON-RPC on \(settings.rpc)")
    }

    private static func journal(of disk: NodeDisk, on loop: any EventLoop, _ log: Logger) -> JournalWorker? {
        guard let journal = disk.journal else { return nil }
        // Opened on this thread; from here on it belongs to its worker alone.
        nonisolated(unsafe) let owned = journal
        return unsafe JournalWorker(journal: owned, log: log, loop: loop)
    }

    private static func overrideJournal(of disk: NodeDisk, on loop: any EventLoop, _ log: Logger) -> OverrideJournal? {
        guard let file = disk.overrides?.file else { return nil }
        // Opened on this thread; from here on it belongs to its worker alone.
        nonisolated(unsafe) let owned = file
        return unsafe OverrideJournal(file: owned, log: log, loop: loop)
    }

    /// Where the council changes, the chain says who votes at which height, and anybody may start.
    private static func check(_ settings: NodeConfiguration, _ key: NodeKey, _ chain: ChainSpec) throws(StartError) {
        guard chain.succession == nil else { return }
        let address = key.publicKey.address
        let isMember = chain.genesis.council.member(address) != nil
        if settings.role == .council, !isMember { throw .notInCouncil(name: settings.name, address: address) }
        if settings.role == .ranger, isMember { throw .inCouncil(name: settings.name, address: address) }
    }

    private static func nodeSettings(_ settings: NodeConfiguration, chain: ChainSpec, key: NodeKey) -> NodeSettings {
        var nodeSettings = NodeSettings(
            name: settings.name, chain: chain, publicKey: key.publicKey, listen: settings.announced?.description ?? "",
            bootstrap: settings.peers.map(\.description),
            blockTime: .milliseconds(settings.blockTimeMilliseconds),
            idlePeriod: .milliseconds(settings.idlePeriodMilliseconds), timeouts: settings.timeouts,
            wallClockStart: WallClock.milliseconds,
            pool: settings.poolLimits(isFork: chain.fork != nil), rulesChange: settings.rulesChange,
            deciders: settings.deciders + (settings.decider.map { [$0.publicKey] } ?? []))
        if chain.rules.isForDevelopment { nodeSettings.initialMining = settings.initialMining }
        nodeSettings.holdsFirstBlock =
            FileStatus(path: SettingsPath.resolve(BlockPrefix.markerName, besides: settings.genesisPath)) != nil
        nodeSettings.tokenKey = settings.rpcToken.map { TokenKey(token: $0, genesis: chain.genesis.hash) }
        nodeSettings.skipsEmptyBlocks = settings.skipsEmptyBlocks
        nodeSettings.region = settings.geography.region(of: settings.name)
        nodeSettings.blobRetention = settings.blobRetention
        nodeSettings.timestampSpacing = settings.timestampSpacing
        nodeSettings.revertKeepsClockOffset = settings.emulation.profile.revertKeepsClockOffset
        if chain.rules.hasOverrides { nodeSettings.initialClockOffset = settings.emulation.clockOffset }
        return nodeSettings
    }

    /// What takes the whole network back; nil where this node may not.
    private static func rollbacks(_ settings: NodeConfiguration, _ coordinator: Coordinator, _ readers: StoreReaderPool)
        -> NetworkRollbacks?
    {
        // The parent of a chain would take no commitment any more.
        guard settings.allowFaultInjection, settings.parentNode == nil, let key = settings.decider else { return nil }
        let replayed: ReplayedBlock? = .init(of: coordinator.host.board.chain.genesis, settings, readers)
        return NetworkRollbacks(coordinator: coordinator, readers: readers, key: key, replayedBlock: replayed)
    }

    private func serve(
        _ context: NodeContext, _ coordinator: Coordinator, _ readers: StoreReaderPool, resuming suspended: RPCServer?
    ) async throws -> RPCServer {
        let settings: NodeConfiguration = context.settings
        let chain: ChainSpec = context.chain
        let (host, board): (Host, Board) = (coordinator.host, coordinator.host.board)
        let (extensions, neighbours): ([NodeExtension], (any LaunchedNetwork)?) = (
            coordinator.extensions, coordinator.network
        )
        let service = HostService(host: host, board: board, accounts: readers)
        let profile: ToolProfile = settings.emulation.profile
        let (tool, shared) = (profile.clientVersionPrefix, neighbours?.impersonationPath ?? settings.dataDirectory)
        var configuration = RPCConfiguration(
            port: settings.rpc.port, clientVersion: "\(tool)Firetower/\(Release.version)/\(settings.name)", chain: chain
        )
        if chain.rules.isForDevelopment {
            configuration.cheatCodes = settings.cheatCodes
            configuration.cheatCodes.barrier = coordinator
            configuration.cheatCodes.custodies = { try await extensions.custodies() }
            configuration.cheatCodes.impersonation = neighbours?.impersonationPath.map(ImpersonationFolder.init)
            configuration.cheatCodes.changedGasPrice = GasPriceFile(folder: shared)
            configuration.cheatCodes.pool = HostPool(service: service, coordinator: coordinator, context: context)
        } else if profile.tool == .kaia {
            configuration.cheatCodes.tool = profile
        }
        if chain.rules.hasOverrides {
            configuration.cheatCodes.overrides = HostOverrides(
                service: service, saved: SavedWork(in: settings.dataDirectory), coordinator: coordinator)
        }
        configuration.listen(as: settings, under: chain.rules)
        let limits = settings.rpcLimits(isFork: origin != nil, genesis: chain.genesis)
        (configuration.limits, configuration.origin) = (limits, origin)
        configuration.methodAdapters = extensions.compactMap(\.methodAdapter)
        if settings.pruneHistory != nil {
            configuration.methodAdapters.append { all, _ in RequestHold.applied(to: all) { readers.history.oldest } }
        }
        configuration.signers = board.signers
        configuration.rhythm = BlockRhythm(
            blockTime: settings.blockTime, timeouts: settings.timeouts,
            idlePeriod: settings.skipsEmptyBlocks ? .milliseconds(settings.idlePeriodMilliseconds) : nil)
        configuration.network = neighbours.map { ObservedNetwork($0, coordinator) }
        if let neighbours { configuration.networkHealth = { await neighbours.health($0) } }
        configuration.identity = NodeIdentity(
            address: context.key.publicKey.address, protocolVersion: ChainProtocol.version)
        configuration.featureMethods = extensions.compactMap(\.methods) + [{ _ in coordinator.methods }]
        if let neighbours { configuration.serve(neighbours, token: settings.rpcToken, under: chain.rules) }
        if settings.allowFaultInjection {
            configuration.featureMethods.append { coordinator.customFaultMethods($0) + coordinator.injectionMethods }
        }
        if let console {
            configuration.featureMethods.append { _ in [console.history.method] }
            configuration.callObserver = { console.show($0, gas: $1) }
        }
        configuration.featureHealthChecks = extensions.compactMap(\.healthChecks) + [coordinator.miningChecks]
        configuration.featureHealthChecks.append { [host] _ in await host.stakingChecks(of: settings) }
        configuration.eras = Self.rollbacks(settings, coordinator, readers)
        configuration.cheatCodes.childRollbacks = NetworkRollbacks(ofChild: settings, chain.rules, coordinator, readers)
        configuration.developmentAccounts = try settings.developmentAccounts?.keys ?? []
        if let wallet = settings.developmentAccounts {
            configuration.rewardKey = { wallet.key(of: $0, among: DevelopmentWallet.rewardAccounts) }
            configuration.serviceKey = { wallet.key(of: $0, among: DevelopmentWallet.serviceAccounts) }
        }
        var stored: StoredChain = .init(chain: chain, readers: readers, board: board, tool: profile) { board.head }
        stored.pinnedRandao = origin?.pinnedRandao
        let testnet: HostTestnet? = settings.allowFaultInjection ? HostTestnet(host: host, chain: stored) : nil
        let served: any ChainReader = extensions.compactMap(\.chainAdapter).reduce(stored) { $1($0) }
        suspended?.resume(configuration, chain: served, node: service, events: board.events, testnet: testnet)
        if let suspended { return suspended }
        return try await .start(configuration, chain: served, node: service, events: board.events, testnet: testnet)
    }

    /// Ends everything, outside first, so that nothing is lost: clients, peers, decisions, disk.
    ///
    /// - Parameter reason: If there is one, clients stay connected and are told it.
    /// - Returns: Their server.
    @discardableResult
    func stop(suspendingClients reason: String? = nil) async -> RPCServer? {
        origin?.end()
        for agent in agents { agent.cancel() }
        for agent in agents { await agent.value }
        if let reason { await server?.suspend(because: reason) } else { await server?.stop() }
        await host.stop()
        await network.shutdown()
        // What the disk refuses now is lost as in a crash: such blocks are executed again, such votes were never sent.
        patience.end()
        // A suspended node opens the same files again if their replacement fails.
        let isSuspending: Bool = reason != nil
        do {
            try await ledger.close(unlocking: isSuspending)
        } catch {
            log.error(
                "cannot save the state, so the next start will re-execute the latest blocks: \(error.readableDescription)"
            )
        }
        do {
            try await console?.stop()
            try await crew.stop()
            try await finishWork()
            if isSuspending { host.votes?.unlock() }
            host.sidecarStore.close()
            try await group.shutdownGracefully()
        } catch {
            log.error("error during shutdown: \(error.readableDescription)")
        }
        return server
    }

    /// Waits until each thread has done what it was given. The host's comes last: all others answer to it, and it gives
    /// nobody work any more.
    private func finishWork() async throws {
        for loop in group.makeIterator() where loop !== host.loop { try await loop.submit {}.get() }
        try await host.loop.submit {}.get()
    }
}

extension NodeConfiguration {
    /// Who may take the network back, where this node may.
    package var decider: NodeKey? { decisionKey.flatMap { try? NodeKey($0.revealed) } }

    /// A node that neither signs nor serves cheat codes or faults is hardened. On a chain without cheat codes, it has
    /// nothing left to refuse.
    fileprivate func accessPolicy(on rules: ChainRules) -> AccessPolicy {
        let offersControl: Bool = servesCheatCodes || self.allowFaultInjection || developmentAccounts != nil
        return AccessPolicy(token: self.rpcToken, refusesControl: !offersControl && rules.isForDevelopment)
    }

    fileprivate var cheatCodes: CheatCodeSettings {
        var settings = CheatCodeSettings()
        (settings.tool, settings.areServed) = (emulation.profile, servesCheatCodes)
        let hasInterval = initialMining == .configured && blockTimeMilliseconds > 0
        settings.initialMining = hasInterval ? .every(blockTimeMilliseconds) : initialMining
        settings.autoImpersonate = emulation.autoImpersonate
        (settings.gasPrice, settings.coalescer) = (
            emulation.gasPrice, SendCoalescer(window: emulation.coalescingWindow)
        )
        return settings
    }
}

extension RPCConfiguration {
    /// Sets where the server listens, and whom it admits.
    fileprivate mutating func listen(as settings: NodeConfiguration, under rules: ChainRules) {
        host = settings.rpc.host
        // Clients may also reach the node by its host name.
        hostNames = settings.rpcHostNames + (settings.announce.map { [$0.host] } ?? [])
        (origins, policy) = (settings.rpcOrigins, settings.accessPolicy(on: rules))
        if let webSocket = settings.webSocket {
            (webSocketHost, webSocketPort) = (webSocket.host, webSocket.port)
        }
        (otherEndpoints, ipcPath) = (settings.otherRPC, settings.ipcPath)
    }
}

extension DevelopmentWallet {
    /// The keys, derived anew.
    package var keys: [AccountKey] {
        get throws(KeyError) { try (0..<UInt32(accounts)).map(wallet.account) }
    }

    private static let wallets: Memo<Secret<String>, HDWallet> = Memo(generationMax: 1)

    /// Its seed takes milliseconds.
    private var wallet: HDWallet { Self.wallets.value(for: mnemonic) { HDWallet(mnemonic) } }

    /// Pays where a fault on purpose takes a fee payer: the last one, whose key people are least likely to change.
    fileprivate var sponsor: AccountKey? { try? wallet.account(UInt32(accounts - 1)) }

    /// Nil if none of these accounts of the mnemonic has the address.
    fileprivate func key(of address: Address, among indices: Range<UInt32>) -> AccountKey? {
        for index in indices {
            if let key = try? wallet.account(index), key.address == address { return key }
        }
        return nil
    }
}
