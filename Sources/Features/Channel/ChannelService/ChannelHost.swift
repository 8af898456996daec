import ChainAccess
package import ChainClient
import ChannelAgents
import Configuration
import Coordination
package import Crypto
import JSON
import NIOCore
import NIOPosix
package import Network
import OffChain
package import Primitives
import RPCServer
package import ServiceHost
import Waiting

/// A running channel node: performs the decisions of a `ChannelNode` on links, disk, chain and clock.
///
/// Everything but the reading of the chain happens on one thread. The inputs of one turn of its event loop share one
/// durable write.
package actor ChannelHost {
    nonisolated let loop: any EventLoop
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    private let folder: ServiceFolder
    private let records: RecordFile
    private let log: @Sendable (String) -> Void
    private let start = ContinuousClock.now
    private var node: ChannelNode
    private var links: ChannelLinks?
    private var api: ChannelAPI
    private var isFlushScheduled = false
    private nonisolated let follower: ChainFollower = ChainFollower(spacing: tickInterval)
    private nonisolated let faults: FaultWatch
    /// Why the node has ended by itself. Nothing is sent from then on.
    private var failure: String?

    private static let tickInterval = Duration.milliseconds(100)
    private static let idleInterval: Duration = .milliseconds(500)
    private static let ticksPerScan = 5
    private static let bodyBytesMax = 16 << 10

    private init(
        _ folder: ServiceFolder, _ settings: ChannelSettings, on chain: ChainClient, allowsFaults: Bool,
        log: @escaping @Sendable (String) -> Void
    ) throws {
        let path = folder.path(ServiceFolder.channelRecords)
        do { records = try RecordFile(path: path, lossRecord: ChannelNode.lostLogRecord) } catch {
            throw ChainError.failed(
                "cannot open the log of \(folder.name): \(error)",
                reason: "if it is damaged, move \(path)* away and see \"A lost log\" in docs/features/channels.md")
        }
        (self.folder, self.log, loop) = (folder, log, MultiThreadedEventLoopGroup.singleton.next())
        faults = FaultWatch(chain)
        node = ChannelNode(settings, store: records, seed: NodeKey().secret, now: 0)
        api = ChannelAPI(name: folder.name, allowsFaults: allowsFaults, log: log)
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
        let host = try ChannelHost(folder, settings, on: chain, allowsFaults: allowsFaults, log: log)
        let earlier = try folder.endpoints()
        // Nodes of other chains or token networks fail the TLS handshake.
        let domain = keccak256(genesisHash.bytes + settings.contracts.network.bytes)
        let (network, link) = try await listening(on: earlier?.link?.port) {
            try await host.listen(on: $0, domain: domain)
        }
        let (server, api) = try await listening(on: earlier?.api.port) {
            try await RPCServer.serving(
                on: $0, loop: host.loop, bodyBytesMax: bodyBytesMax, follower: host.follower
            ) {
                request, responder in
                host.assumeIsolated { $0.handle(request, responder) }
            }
        }
        try folder.publish(ServiceFolder.Endpoints(link: link, api: api))
        log("\(settings.role.rawValue) \(settings.account), API at http://\(api)")
        await withTaskGroup { group in
            group.addTask { await host.keepTime() }
            group.addTask { await host.followChain(chain, agent: ChannelChainAgent(settings)) }
            group.addTask { await host.faults.run() }
            await group.next()
            group.cancelAll()
        }
        await network.shutdown()
        await server.stop()
        if let failure = await host.failure { throw ChainError.failed("\(folder.name) has stopped", reason: failure) }
    }

    private func listen(on port: Int, domain: Hash32) async throws -> (PeerNetwork, Endpoint) {
        let key = NodeKey()
        var limits = NetworkLimits()
        (limits.frameBytesMax, limits.reservedForCouncil) = (ChannelLinks.frameBytesMax, 0)
        let configuration = NetworkConfiguration(
            key: key, genesisHash: domain, listen: Endpoint(host: ServiceFolder.host, port: port), limits: limits)
        let network = PeerNetwork(configuration: configuration, eventLoop: loop, events: self)
        links = ChannelLinks(network, node.book.settings, key: key.publicKey.address)
        return (network, try await network.start())
    }

    // MARK: Inputs

    /// Passes the node the time before an input, and has its effects performed at the end of this turn of the loop.
    private func beginInput() {
        node.advanceClock(to: UInt64((ContinuousClock.now - start).milliseconds))
        if faults.hasFault { node.noteChainFault() }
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
        follower.follow([chain])
        await follower.run { isRequested in
            if isRequested { await faults.refresh() }
            do throws(ChainError) {
                let began: ContinuousClock.Instant = .now
                if await awaitsBalance { await chain.catchUp() }
                var facts: ChainFacts = try await agent.read(on: chain, locks: await heldLocks)
                guard !faults.hasFault else { return FaultWatch.outcome }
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
            var outcome: StepOutcome = StepOutcome(
                wakingOn: .block, orAfter: allowed == nil ? Self.idleInterval : Self.tickInterval)
            (outcome.report.blocksAllowed, outcome.report.isSending) = (allowed, agent.isSending)
            return outcome
        }
    }

    private var heldLocks: [HashLock] { node.heldLocks }
    private var awaitsBalance: Bool { api.awaitsBalance }

    private func report(_ problems: [String]) { api.problems = problems }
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

    func handle(_ request: ServiceRequest, _ responder: ServiceResponder) {
        beginInput()
        api.handle(request, responder, &node)
        if request.method != "GET" { follower.wake() }
    }

    // MARK: Effects

    private func flush(includingDeferred: Bool = false) {
        isFlushScheduled = false
        guard failure == nil else { return }
        let effects = node.takeEffects(includingDeferred: includingDeferred)
        failure = effects.damage.map { "\(folder.path(ServiceFolder.channelRecords)) is damaged: \($0)" }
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
            host.follower.wake()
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
