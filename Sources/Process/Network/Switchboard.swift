import Crypto
import LinkModel
import NIOCore
import NIOPosix
import Primitives

/// All connections of one node, on the event loop: opens them, decides who stays, ends them.
final class Switchboard {
    let configuration: NetworkConfiguration
    let eventLoop: any EventLoop
    private let ownKey: NodePublicKey
    private let limits: NetworkLimits
    let events: EventQueue

    private enum Life { case new, running, over }
    private var life = Life.new
    private var tls: TLSContext?
    private var listener: (any Channel)?
    private var sweeping: Scheduled<Void>?
    private var batchTimer: Scheduled<Void>?

    private var nextID: UInt64 = 1
    private(set) var roster: Roster
    private var toPump: [Connection] = []
    private var counters = NetworkStatistics()
    /// The injected faults, by the address of the peer's key.
    private var faults: [Address: LinkDirection] = [:]
    /// They are not dialed. Two processes with one key can be told apart only by where they listen.
    private var cutEndpoints: Set<Endpoint> = []

    /// Connects that have not come back from the system.
    private var dialCount = 0
    /// The endpoints whose names are being looked up. A lookup can outlast its attempt to connect.
    private var lookups: [PeerID: Endpoint] = [:]
    private var hasLostProxiedLink: Bool = false
    /// Until then, peers may be redialing a broken link, and their attempts may cross ours.
    private var redialsEnd: NIODeadline = .distantPast
    private var whenDrained: EventLoopPromise<Void>?

    /// How many connections the system completes for us before we take them.
    static let listenBacklog = Int32(NetworkSize.peersMax)

    init(configuration: NetworkConfiguration, eventLoop: any EventLoop, events: any NetworkEvents) {
        (self.configuration, self.eventLoop) = (configuration, eventLoop)
        self.events = EventQueue(events, on: eventLoop)
        limits = configuration.limits
        ownKey = configuration.key.publicKey
        roster = Roster(limits: configuration.limits)
    }

    var statistics: NetworkStatistics {
        var statistics = counters
        statistics.inbound = roster.liveInboundCount
        statistics.outbound = roster.liveCount - roster.liveInboundCount
        statistics.handshaking = roster.count - roster.liveCount
        return statistics
    }

    // MARK: Start and end

    func start() -> EventLoopFuture<Endpoint> {
        guard life == .new else { return eventLoop.makeFailedFuture(NetworkFailure.notStartable) }
        let tls: TLSContext
        do throws(NetworkFailure) {
            tls = try TLSContext(key: configuration.key, genesisHash: configuration.genesisHash)
        } catch {
            return eventLoop.makeFailedFuture(error)
        }
        (self.tls, life) = (tls, .running)
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let wanted = configuration.listen
        let listening = ServerBootstrap(group: eventLoop)
            .serverChannelOption(.backlog, value: Self.listenBacklog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.accept(channel) }
            }
            .bind(host: wanted.host, port: wanted.port)
        let started = listening.assumeIsolated().map { channel in
            self.opened(channel)
            self.listener = channel
            if self.life == .over { channel.close(promise: nil) }
            self.scheduleSweep()
            return Endpoint(host: wanted.host, port: channel.localAddress?.port ?? wanted.port)
        }
        return started.nonisolated().flatMapErrorThrowing { error in
            throw NetworkFailure.cannotListen(wanted, describe(error))
        }
    }

    func shutdown() -> EventLoopFuture<Void> {
        if let whenDrained { return whenDrained.futureResult }
        let promise = eventLoop.makePromise(of: Void.self)
        (whenDrained, life) = (promise, .over)
        sweeping?.cancel()
        batchTimer?.cancel()
        listener?.close(promise: nil)
        for connection in roster.all { end(connection, because: .shuttingDown) }
        finishIfDrained()
        return promise.futureResult
    }

    private func finishIfDrained() {
        guard let whenDrained, counters.openSockets == 0, dialCount == 0 else { return }
        events.deliver()
        (listener, tls) = (nil, nil)
        whenDrained.succeed()
    }

    /// Counts `channel` until its socket is closed.
    private func opened(_ channel: any Channel) {
        counters.openSockets += 1
        channel.closeFuture.assumeIsolated().whenComplete { _ in
            self.counters.openSockets -= 1
            self.finishIfDrained()
        }
    }

    private func makeID() -> PeerID {
        defer { nextID += 1 }
        return PeerID(value: nextID)
    }

    // MARK: Opening

    /// Takes an inbound connection, or throws so that NIO closes it.
    private func accept(_ channel: any Channel) throws(DisconnectReason) {
        opened(channel)
        guard life == .running, let tls else { throw .shuttingDown }
        guard let address = channel.remoteAddress, let host = address.ipAddress, let port = address.port else {
            throw .closedByPeer
        }
        let remote = Endpoint(host: host, port: port)
        let group = AddressGroup(address)
        if let limit = group.flatMap({ roster.addressBegins($0, at: .now()) }) {
            counters.inboundRefused += 1
            events.append(.refused(remote, nil, .tooManyFromAddress(limit: limit)))
            throw .tooManyFromAddress(limit: limit)
        }
        if let oldest = roster.handshakeToEvict { end(oldest, because: .tooManyPeers) }
        let connection = Connection(
            id: makeID(), isInbound: true, remote: remote, addressGroup: group, limits: limits, switchboard: self)
        try install(connection, in: channel, tls, .server)
        roster.add(connection)
    }

    private func install(
        _ connection: Connection, in channel: any Channel, _ tls: TLSContext, _ role: TLSSession.Role
    ) throws(DisconnectReason) {
        try channel.enableKeepalive()
        let handler = try TLSHandler(tls, role, handshakeBytesMax: limits.handshakeBytesMax)
        do {
            try channel.pipeline.syncOperations.addHandlers(handler, connection)
        } catch {
            throw .io(describe(error))
        }
    }

    func connect(to endpoint: Endpoint) {
        guard life == .running else { return fail(endpoint, because: .shuttingDown) }
        guard !cutEndpoints.contains(endpoint) else { return fail(endpoint, because: .cutOnPurpose) }
        let attempts: [Connection] = roster.outbound(to: endpoint)
        if let there = attempts.last, attempts.count >= limits.attemptsMax || !attempts.allSatisfy(isUnanswered) {
            return fail(endpoint, because: .duplicate(of: there.phase == .live ? there.id : nil))
        }
        guard roster.canDial || !attempts.isEmpty else { return fail(endpoint, because: .tooManyPeers) }
        let connection = Connection(
            id: makeID(), isInbound: false, remote: endpoint, addressGroup: nil, limits: limits, switchboard: self)
        roster.add(connection)
        dial(connection)
    }

    /// Whether the packets of `attempt` may have been lost. A new attempt is then faster than TCP's or DNS's backoff.
    private func isUnanswered(_ attempt: Connection) -> Bool {
        // Without a proxy, a peer that has accepted TCP is merely busy, and more handshakes would slow it further.
        attempt.phase == .connecting && (!attempt.hasSocket || hasLostProxiedLink)
            && .now() - attempt.startedAt >= TimeAmount(limits.redialAfter)
    }

    private func fail(_ endpoint: Endpoint, because reason: DisconnectReason) {
        counters.connectsFailed += 1
        events.append(.connectFailed(endpoint, reason))
    }

    private func dial(_ connection: Connection) {
        let bound = NIOLoopBound((self, connection), eventLoop: eventLoop)
        // Nothing is read before the handlers are in place.
        let bootstrap = ClientBootstrap(group: eventLoop)
            .connectTimeout(TimeAmount(limits.connectTimeout))
            .channelOption(.autoRead, value: false)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let (switchboard, connection) = bound.value
                    switchboard.opened(channel)
                    connection.isDialling(channel)
                }
            }
        let remote = connection.remote
        let dialled: EventLoopFuture<any Channel>
        if let address = try? SocketAddress(ipAddress: remote.host, port: remote.port) {
            dialled = bootstrap.connect(to: address)
        } else if lookups.count < limits.lookupsMax, lookups.values.count(where: { $0 == remote }) < limits.attemptsMax
        {
            let lookup: HostLookup = .init(remote, on: eventLoop)
            lookups[connection.id] = remote
            lookup.addresses.assumeIsolated().whenComplete { _ in self.lookups[connection.id] = nil }
            dialled = bootstrap.resolver(lookup).connect(host: remote.host, port: remote.port)
        } else {
            return end(connection, because: .io("cannot resolve \(remote.host): earlier lookups are still unanswered"))
        }
        dialCount += 1
        dialled.assumeIsolated().whenComplete { result in
            self.dialCount -= 1
            switch result {
            case .success(let channel): self.dialled(connection, channel)
            case .failure(let error): self.end(connection, because: .io(describe(error)))
            }
            self.finishIfDrained()
        }
    }

    private func dialled(_ connection: Connection, _ channel: any Channel) {
        guard connection.phase == .connecting, let tls else { return channel.close(promise: nil) }
        do throws(DisconnectReason) {
            try install(connection, in: channel, tls, .client)
        } catch {
            channel.close(promise: nil)
            return end(connection, because: error)
        }
        channel.setOption(.autoRead, value: true).assumeIsolated().whenFailure { error in
            self.end(connection, because: .io(describe(error)))
        }
    }

    // MARK: Deciding who stays

    /// The peer on `connection` proved to hold `key`.
    func authenticated(_ connection: Connection, as key: NodePublicKey) {
        guard connection.isInbound else {
            // The other attempts have not sent our key yet, so the peer does not see a duplicate.
            for other in roster.outbound(to: connection.remote) where other !== connection {
                end(other, because: .duplicate(of: nil))
            }
            // The verdict is the peer's; only this one is plain to us.
            if key == ownKey { end(connection, because: .selfConnection) }
            if isCut(key.address) { end(connection, because: .cutOnPurpose) }
            return
        }
        guard !isCut(key.address) else { return end(connection, because: .cutOnPurpose) }
        guard key != ownKey else { return refuse(connection, .selfConnection, because: .selfConnection) }
        let live = roster.live(key)
        let rivals = (live.map { [$0] } ?? []) + roster.awaitingVerdict(of: key)
        let rivalry = rivalry(with: key)
        guard rivals.allSatisfy({ rivalry.inboundReplaces(holder($0)) }) else {
            return refuse(connection, .duplicate, because: .duplicate(of: live?.id))
        }
        let isCouncil = configuration.isCouncilKey(key)
        guard roster.hasInboundSlot(forCouncil: isCouncil, replacing: rivals) else {
            return refuse(connection, .tooManyPeers, because: .tooManyPeers)
        }
        for rival in rivals { end(rival, because: .duplicate(of: connection.id)) }
        connection.usesOpenSlot = !isCouncil
        if isCouncil || configuration.isListedKey(key) { roster.exempt(connection) }
        connection.write(.accepted)
        admit(connection, key)
    }

    private func refuse(_ connection: Connection, _ verdict: Greeting, because reason: DisconnectReason) {
        connection.write(verdict)
        end(connection, because: reason)
    }

    /// The verdict of the peer we connected to came.
    func ruled(_ connection: Connection, _ byte: UInt8) {
        guard let key = connection.key else { preconditionFailure("a verdict comes after the proof of a key") }
        let live = roster.live(key)
        switch Greeting(rawValue: byte) {
        case .accepted:
            if let live {
                guard rivalry(with: key).acceptedOutboundReplaces(holder(live)) else {
                    return end(connection, because: .duplicate(of: live.id))
                }
                end(live, because: .duplicate(of: connection.id))
            }
            admit(connection, key)
        case .duplicate: end(connection, because: .duplicate(of: live?.id))
        case .selfConnection: end(connection, because: .selfConnection)
        case .tooManyPeers: end(connection, because: .tooManyPeers)
        case .shuttingDown: end(connection, because: .shuttingDown)
        case nil: end(connection, because: .handshakeFailed("the peer refused with the unknown code \(byte)"))
        }
    }

    private func admit(_ connection: Connection, _ key: NodePublicKey) {
        // Ending a rival may have touched the socket of this one.
        guard connection.phase == .awaitingVerdict else { return }
        connection.goLive()
        roster.admit(connection, key: key)
        events.append(.connected(connection.id, key, connection.remote, isInbound: connection.isInbound))
    }

    private func rivalry(with key: NodePublicKey) -> Rivalry {
        Rivalry(
            ownKeyIsSmaller: ownKey < key, quietAfter: TimeAmount(limits.quietAfter),
            simultaneous: TimeAmount(limits.handshakeTimeout))
    }

    private func holder(_ connection: Connection) -> Rivalry.Holder {
        let now = NIODeadline.now()
        return Rivalry.Holder(
            isInbound: connection.isInbound, isLive: connection.phase == .live, age: now - connection.startedAt,
            silence: now - connection.lastHeardAt, isSuspect: connection.monitor.isSuspect)
    }

    // MARK: Frames

    func received(_ frame: Bytes, on connection: Connection) {
        counters.framesReceived += 1
        counters.bytesReceived += UInt64(frame.count)
        events.deliver()
        events.receiver?.received(frame, from: connection.id)
    }

    func send(_ frame: Bytes, to peer: PeerID, isVital: Bool = false, mayBatch: Bool = false) {
        precondition(
            (1...limits.frameBytesMax).contains(frame.count), "a frame has 1...frameBytesMax bytes: see NetworkLimits")
        guard let connection = roster[peer], connection.phase == .live else { return }
        guard !faults.isEmpty || connection.latency != nil || connection.holdsFrames else {
            return pass(frame, to: connection, mayBatch: mayBatch)
        }
        guard let address = connection.key?.address else { preconditionFailure("a live peer has proved its key") }
        guard faults[address]?.losesFrame(isFirst: !connection.hasSent, isVital: isVital) != true else {
            counters.framesLostOnPurpose += 1
            return
        }
        let delay: Duration = (faults[address]?.nextDelay() ?? .zero) + (connection.latency?.nextDelay() ?? .zero)
        if delay > .zero || connection.holdsFrames {
            hold(frame, for: delay, on: connection)
        } else {
            pass(frame, to: connection)
        }
    }

    private func pass(_ frame: Bytes, to connection: Connection, mayBatch: Bool = false) {
        guard connection.enqueue(frame) else {
            return end(connection, because: .slowReader(limit: limits.outboundBufferBytesMax))
        }
        counters.framesSent += 1
        counters.bytesSent += UInt64(frame.count)
        if mayBatch, connection.unsentBytes < Connection.chunkBytes {
            batch(connection)
        } else {
            schedulePump(connection)
        }
    }

    /// Has `connection` write what waits within `batchDelay`, unless another frame takes it along before.
    private func batch(_ connection: Connection) {
        guard connection.batchDue == nil else { return }
        connection.batchDue = .now() + TimeAmount(limits.batchDelay)
        if batchTimer == nil { sendDueBatches() }
    }

    private func sendDueBatches() {
        let now: NIODeadline = .now()
        var next: NIODeadline?
        for connection in roster.all {
            guard let due = connection.batchDue else { continue }
            // Those that are nearly due go too, which saves a wake-up for each.
            if due <= now + TimeAmount(limits.batchDelay / 2) {
                schedulePump(connection)
            } else {
                next = min(due, next ?? due)
            }
        }
        batchTimer = next.map { eventLoop.assumeIsolated().scheduleTask(deadline: $0) { self.sendDueBatches() } }
    }

    /// Has `connection` write what waits at the end of this turn of the loop: all frames of a turn go out together.
    func schedulePump(_ connection: Connection) {
        guard !connection.isScheduledToPump else { return }
        connection.isScheduledToPump = true
        toPump.append(connection)
        guard toPump.count == 1 else { return }
        eventLoop.assumeIsolated().execute {
            let connections = self.toPump
            self.toPump.removeAll(keepingCapacity: true)
            for connection in connections {
                connection.isScheduledToPump = false
                connection.pump()
            }
        }
    }

    // MARK: Disturbing on purpose

    /// Puts `rules` into force instead of those before, by the address of each peer's key. Links that are now cut end
    /// at once; what was held back on links without a rule leaves at once.
    ///
    /// - Returns: How many live connections a rule is about.
    func setLinks(_ rules: [Address: LinkRule], avoiding endpoints: Set<Endpoint>, seed: UInt64) -> Int {
        precondition(rules.count <= PeerNetwork.linkRulesMax && rules.values.allSatisfy(\.isPossible))
        let before: [Address: LinkDirection] = faults
        faults = [:]
        for (peer, rule) in rules { faults[peer] = LinkDirection(rule, from: ownKey.address, to: peer, seed: seed) }
        cutEndpoints = endpoints
        var disturbed = 0
        for connection in roster.all {
            if !connection.isInbound, endpoints.contains(connection.remote) { end(connection, because: .cutOnPurpose) }
            guard let address = connection.key?.address else { continue }
            if rules[address] != nil, connection.phase == .live { disturbed += 1 }
            if isCut(address) {
                end(connection, because: .cutOnPurpose)
            } else if rules[address] == nil, before[address] != nil {
                release(connection, at: .distantFuture)
            }
        }
        return disturbed
    }

    func setLatency(_ rule: LinkRule, of peer: PeerID) {
        guard let connection = roster[peer], let address = connection.key?.address else { return }
        connection.latency = LinkDirection(rule, from: ownKey.address, to: address, seed: 0)
    }

    private func isCut(_ peer: Address) -> Bool { faults[peer]?.rule.isCut == true }

    private func hold(_ frame: Bytes, for delay: Duration, on connection: Connection) {
        let wasEmpty = !connection.holdsFrames
        guard connection.hold(frame, until: .now() + TimeAmount(delay)) else {
            return end(connection, because: .slowReader(limit: limits.outboundBufferBytesMax))
        }
        if wasEmpty { scheduleRelease(connection) }
    }

    private func scheduleRelease(_ connection: Connection) {
        guard let due = connection.nextDue else { return }
        eventLoop.assumeIsolated().scheduleTask(deadline: due) { self.release(connection, at: .now()) }
    }

    private func release(_ connection: Connection, at now: NIODeadline) {
        guard connection.phase == .live else { return }
        while connection.phase == .live, let frame = connection.takeHeld(at: now) { pass(frame, to: connection) }
        scheduleRelease(connection)
    }

    // MARK: Ending

    func disconnect(_ peer: PeerID, because reason: DisconnectReason) {
        guard let connection = roster[peer], connection.phase == .live else { return }
        end(connection, because: reason)
    }

    /// Ends `connection`, whatever its phase, and reports it once.
    func end(_ connection: Connection, because reason: DisconnectReason) {
        if connection.phase == .live, connection.monitor.isSuspect || connection.monitor.mode == .proxied {
            redialsEnd = .now() + TimeAmount(limits.quietAfter + limits.handshakeTimeout)
        }
        let wasLive = connection.phase == .live
        guard connection.close(flushing: reason.leavesSocketUsable) else { return }
        roster.remove(connection)
        if wasLive {
            counters.disconnects += 1
            events.append(.disconnected(connection.id, reason))
        } else if connection.isInbound {
            counters.inboundRefused += 1
            // Without its key, a duplicate is not reported as a second process. A real one keeps connecting.
            let isRedial: Bool = if case .duplicate = reason { .now() < redialsEnd } else { false }
            events.append(.refused(connection.remote, isRedial ? nil : connection.key, reason))
        } else {
            fail(connection.remote, because: reason)
        }
    }

    private func scheduleSweep() {
        guard life == .running else { return }
        sweeping = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limits.heartbeatInterval)) {
            self.sweep(at: .now())
            self.scheduleSweep()
        }
    }

    /// Ends those who began a frame and never finish it, and those whose link is dead.
    func sweep(at now: NIODeadline) {
        for connection in roster.all where connection.phase == .live {
            connection.checkLink()
            if let began = connection.frameBeganAt, now - began > TimeAmount(limits.frameTimeout) {
                end(connection, because: .frameTimedOut)
            } else if connection.monitor.isDead {
                if connection.monitor.mode == .proxied { hasLostProxiedLink = true }
                end(connection, because: .deadLink)
            }
        }
    }
}
