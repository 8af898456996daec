import ChainAccess
package import ChainClient
import ChannelAgents
import Coordination
package import Crypto
import JSON
import NIOCore
package import Network
import OffChain
package import Primitives
package import ServiceHost
import Waiting

/// A running channel node: performs the decisions of a `ChannelNode` on links, disk, chain and clock.
///
/// Everything but the reading of the chain happens on one thread. The inputs of one turn of its event loop share one
/// durable write.
package actor ChannelHost {
    private nonisolated let runtime: ServiceRuntime
    private nonisolated var loop: any EventLoop { runtime.loop }
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    private var folder: ServiceFolder { runtime.folder }
    private let records: RecordFile
    private let start = ContinuousClock.now
    private var node: ChannelNode
    private var links: ChannelLinks?
    private var api: ChannelServer
    private var isFlushScheduled = false
    /// Why the node has ended by itself. Nothing is sent from then on.
    private var failure: String?

    private static let tickInterval = Duration.milliseconds(100)
    private static let ticksPerScan = 5
    private static let bodyBytesMax = 16 << 10

    private init(_ runtime: ServiceRuntime, _ settings: ChannelSettings, allowsFaults: Bool) throws {
        let folder: ServiceFolder = runtime.folder
        // A missing log affects only the channels that the chain already has, so it does not harm a new node.
        try folder.createDataDirectory()
        let path = folder.dataPath(ServiceFolder.channelRecords)
        do { records = try RecordFile(path: path, lossRecord: ChannelNode.lostLogRecord) } catch {
            throw ChainError.failed(
                "cannot open the log of \(folder.name): \(error)",
                reason: "if it is damaged, move \(path)* away and see \"A lost log\" in docs/features/channels.md")
        }
        self.runtime = runtime
        node = ChannelNode(settings, store: records, seed: NodeKey().secret, now: 0)
        api = ChannelServer(name: folder.name, allowsFaults: allowsFaults, log: runtime.log)
    }

    /// Runs until it is cancelled.
    ///
    /// - Throws: If it cannot start, or cannot continue safely.
    package static func run(
        _ folder: ServiceFolder, on chain: ChainClient, genesisHash: Hash32, contractChainID: UInt64,
        allowsFaults: Bool,
        log: @escaping @Sendable (String) -> Void
    ) async throws {
        let settings = try folder.channelSettings(chainID: contractChainID)
        let runtime: ServiceRuntime = .init(folder, on: chain, tickInterval: tickInterval, log: log)
        let host = try ChannelHost(runtime, settings, allowsFaults: allowsFaults)
        // Nodes of other chains or token networks fail the TLS handshake.
        let domain = keccak256(genesisHash.bytes + settings.contracts.network.bytes)
        let (network, link) = try await folder.listening(on: folder.endpoints()?.link?.port) {
            try await host.listen(on: $0, domain: domain)
        }
        var router: ServiceRouter = .init(
            bodyBytesMax: bodyBytesMax, unknown: .unknownOperation("see GET /openapi.json for the operations"))
        for handler in ChannelServer.handlers {
            router.add(handler.route) { request in host.assumeIsolated { $0.handle(request, with: handler) } }
        }
        try await runtime.serve(router, as: settings.identity(named: folder.name), link: link) {
            await withTaskGroup { group in
                group.addTask { await host.keepTime() }
                group.addTask { await host.followChain(chain, agent: ChannelChainAgent(settings)) }
                await group.next()
                group.cancelAll()
            }
            await network.shutdown()
        }
        if let failure = await host.failure { throw ChainError.failed("\(folder.name) has stopped", reason: failure) }
    }

    /// In each direction.
    private static let linksMax: Int = 64

    private func listen(on endpoint: Endpoint, domain: Hash32) async throws -> (PeerNetwork, Endpoint) {
        let key = NodeKey()
        var limits = NetworkLimits()
        (limits.frameBytesMax, limits.reservedForCouncil) = (ChannelLinks.frameBytesMax, 0)
        (limits.inboundMax, limits.outboundMax) = (Self.linksMax, Self.linksMax)
        let configuration = NetworkConfiguration(
            key: key, genesisHash: domain, listen: endpoint, limits: limits)
        let network = PeerNetwork(configuration: configuration, eventLoop: loop, events: self)
        links = ChannelLinks(network, node.book.settings, key: key.publicKey.address)
        return (network, try await network.start())
    }

    // MARK: Inputs

    /// Passes the node the time before an input, and has its effects performed at the end of this turn of the loop.
    private func beginInput() {
        node.advanceClock(to: UInt64((ContinuousClock.now - start).milliseconds))
        if runtime.faults.hasFault { node.noteChainFault() }
        guard !isFlushScheduled else { return }
        isFlushScheduled = true
        loop.execute { self.assumeIsolated { $0.flush() } }
    }

    private func keepTime() async {
        var ticks = 0
        while !Task.isCancelled, failure == nil {
            beginInput()
            if ticks.isMultiple(of: Self.ticksPerScan) { scanFolders() }
            ticks += 1
            node.tick()
            api.expireWaits(&node)
            flush(includingDeferred: true)
            // This loop is the node's clock.
            await pause(Self.tickInterval)
        }
    }

    /// Finds the nodes that were added or have moved. Of two nodes, the one with the later name connects.
    private func scanFolders() {
        do {
            for other in try folder.kind.folders(in: folder.network).prefix(ServiceFolder.countMax) {
                let account: Address = try api.account(named: other.name) ?? register(other)
                guard other.name < folder.name, !node.book.isLinked(account), let link = try other.endpoints()?.link
                else { continue }
                links?.connect(to: link)
            }
        } catch {
            api.warn("cannot find the other nodes: \(error.readableDescription)")
        }
    }

    private func register(_ other: ServiceFolder) throws -> Address {
        let configuration: ChannelNodeConfiguration = try other.channelConfiguration()
        api.names[configuration.account] = other.name
        if configuration.role == .watchtower { api.watchtowers.insert(configuration.account) }
        return configuration.account
    }

    @concurrent
    private nonisolated func followChain(_ chain: ChainClient, agent: ChannelChainAgent) async {
        var agent = agent
        await runtime.followChain { isRequested in
            do throws(ChainError) {
                let began: ContinuousClock.Instant = .now
                if await awaitsBalance { await chain.catchUp() }
                var facts: ChainFacts = try await agent.read(on: chain, locks: await heldLocks)
                guard !runtime.faults.hasFault else { return FaultWatch.outcome }
                facts.mayJump = isRequested
                let calls = await observe(facts, readSince: began, gasSpent: agent.gasSpent)
                for (purpose, reason) in try await agent.submit(calls, on: chain) {
                    await warn("a transaction keeps failing (\(purpose.name)): \(reason)")
                }
                await report(agent.problems)
            } catch {
                if !Task.isCancelled { await warn("cannot use the chain: \(error)") }
                return StepOutcome(error, retryAfter: Self.tickInterval)
            }
            let allowed: UInt64? = agent.blocksAllowed(locks: await heldLocks)
            return runtime.outcome(isBusy: allowed != nil, isSending: agent.isSending, blocksAllowed: allowed)
        }
    }

    private var heldLocks: [HashLock] { node.heldLocks }
    private var awaitsBalance: Bool { api.awaitsBalance }

    private func report(_ problems: [InclusionObstacle]) { api.problems = problems }
    private func warn(_ text: String) { api.warn(text) }

    private func observe(_ facts: ChainFacts, readSince began: ContinuousClock.Instant, gasSpent: UInt256) -> [DueCall]
    {
        beginInput()
        api.gasSpent = gasSpent
        node.observe(facts)
        api.resumeFunding(readSince: began, &node)
        let calls = node.dueCalls()
        flush()
        return failure == nil ? calls : []
    }

    func handle(_ request: ServiceRequest, with handler: ChannelServer.Handler) {
        beginInput()
        api.handle(request, with: handler, &node)
        // A command that has started nodes reads their status until they are connected.
        if handler.route.isPost { runtime.follower.wake() } else { scanFolders() }
    }

    // MARK: Effects

    private func flush(includingDeferred: Bool = false) {
        isFlushScheduled = false
        guard failure == nil else { return }
        let effects = node.takeEffects(includingDeferred: includingDeferred)
        failure = effects.damage.map { "\(folder.dataPath(ServiceFolder.channelRecords)) is damaged: \($0)" }
        do { if failure == nil { try records.commit(effects.writes) } } catch { failure = "\(error)" }
        if node.book.hasDisappeared { failure = failure ?? "the injected fault `disappear` has occurred" }
        guard failure == nil else { return }
        links?.send(effects.messages)
        api.publish(effects.events, &node)
    }
}

extension ChannelHost: NetworkEvents {
    package nonisolated func peerConnected(_ peer: PeerID, key: NodePublicKey, remote: Endpoint, isInbound: Bool) {
        assumeIsolated { $0.links?.greet(peer, key: key.address, dialed: isInbound ? nil : remote) }
    }

    package nonisolated func received(_ frame: Bytes, from peer: PeerID) {
        assumeIsolated { host in
            host.beginInput()
            host.links?.receive(frame, from: peer, &host.node)
            host.runtime.follower.wake()
        }
    }

    package nonisolated func peerDisconnected(_ peer: PeerID, reason: DisconnectReason) {
        assumeIsolated { host in
            host.beginInput()
            host.links?.remove(peer, &host.node)
        }
    }

    package nonisolated func connectFailed(to endpoint: Endpoint, reason: DisconnectReason) {
        assumeIsolated { $0.links?.noteFailure(of: endpoint) }
    }
}

extension ChannelPurpose {
    fileprivate var name: Substring { "\(self)".prefix { $0 != "(" } }
}
