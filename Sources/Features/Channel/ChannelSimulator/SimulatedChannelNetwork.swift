import ChainAccess
import ChannelAgents
import Crypto
import OffChain
import Primitives
import Simulator

/// Hosts the channel nodes that ship, on links that lose frames and disks that keep only what was committed.
struct SimulatedChannelNetwork: Sendable {
    struct Member: Sendable {
        let name: String
        let settings: ChannelSettings
        var records = SimulatedRecords()
        /// Nil while it is off.
        var node: ChannelNode?
        var agent: ChannelChainAgent
        /// In milliseconds.
        var offUntil: UInt64 = 0
        /// If set, it crashes during this flush from now, before or after the write.
        var crash: (flushes: UInt64, isAfterWrite: Bool, lasting: UInt64)?

        var account: Address { settings.account }
    }

    struct Frame: Sendable {
        let sender, receiver: Int
        let bytes: Bytes
    }

    var members: [Member]
    var generator: SeededGenerator
    /// In percent: frames that are lost, and links that deliver nothing more in one step.
    var loss: UInt64 = 0
    var delay: UInt64 = 0
    /// The events that were committed, for the owner to take.
    var events: [(member: Int, event: ChannelEvent)] = []
    /// Some frames that were sent, for replays.
    private(set) var recorded: [Frame] = []
    private(set) var now: UInt64 = 0
    private var inFlight: [Frame] = []

    /// Exchanges of frames in one step. A payment over two hubs needs fewer.
    private static let roundsMax = 16
    private static let recordedMax = 64

    init(_ members: [(name: String, settings: ChannelSettings)], generator: SeededGenerator) {
        self.members = members.map {
            Member(name: $0.name, settings: $0.settings, agent: ChannelChainAgent($0.settings))
        }
        self.generator = generator
    }

    func name(of account: Address) -> String { members.first { $0.account == account }?.name ?? account.short }

    // MARK: Processes and links

    mutating func stop(_ index: Int, for milliseconds: UInt64) {
        (members[index].node, members[index].crash) = (nil, nil)
        members[index].offUntil = max(members[index].offUntil, now + milliseconds)
        for other in members.indices where other != index { cut(index, other) }
    }

    /// The link is back with the next step.
    mutating func cut(_ one: Int, _ other: Int) {
        inFlight.removeAll { ($0.sender, $0.receiver) == (one, other) || ($0.sender, $0.receiver) == (other, one) }
        for (end, peer) in [(one, members[other].account), (other, members[one].account)] {
            if members[end].node?.book.isLinked(peer) == true { members[end].node?.disconnected(from: peer) }
        }
    }

    private mutating func startAndConnect() {
        for index in members.indices where members[index].node == nil && members[index].offUntil <= now {
            let (member, seed) = (members[index], keccak256(UInt256(generator.next()).hash))
            members[index].node = ChannelNode(member.settings, store: member.records, seed: seed, now: now)
            members[index].agent = ChannelChainAgent(member.settings)
        }
        for index in members.indices {
            for other in members.indices where other != index && members[other].node != nil {
                let peer = members[other].settings
                guard members[index].node?.book.isLinked(peer.account) == false else { continue }
                members[index].node?.connected(to: peer.account, fee: peer.role == .hub ? peer.fee : nil)
            }
        }
    }

    // MARK: Effects

    /// Does what a host does with a node's effects.
    mutating func flush(_ index: Int, includingDeferred: Bool = false) {
        guard let effects = members[index].node?.takeEffects(includingDeferred: includingDeferred) else { return }
        precondition(effects.damage == nil, "a node can read what it has written")
        var crash = members[index].crash
        if !effects.isEmpty { members[index].crash?.flushes -= 1 }
        if effects.isEmpty || crash?.flushes != 1 { crash = nil }
        if let crash, !crash.isAfterWrite { return stop(index, for: crash.lasting) }
        members[index].records.commit(effects.writes)
        events += effects.events.map { (index, $0) }
        if let crash { return stop(index, for: crash.lasting) }
        if members[index].node?.book.hasDisappeared == true { return stop(index, for: 1_000 * generator.pick(1...8)) }
        for receiver in members.indices {
            let messages = effects.messages.filter { $0.peer == members[receiver].account }.map(\.message)
            for start in stride(from: 0, to: messages.count, by: ChannelMessage.perFrameMax)
            where !generator.chance(loss) {
                let bytes = ChannelMessage.frame(messages[start...].prefix(ChannelMessage.perFrameMax))
                inFlight.append(Frame(sender: index, receiver: receiver, bytes: bytes))
                if recorded.count < Self.recordedMax, generator.chance(20) { recorded += inFlight.suffix(1) }
            }
        }
    }

    mutating func deliver(_ frame: Frame) {
        let sender = members[frame.sender].account
        guard members[frame.receiver].node?.book.isLinked(sender) == true else { return }
        members[frame.receiver].node?.receive(frame: frame.bytes, from: sender)
    }

    /// Delivers frames, in their order on each link, until the network is quiet or the step is over.
    mutating func exchange(roundsMax: Int = Self.roundsMax) {
        var slow: Set<Int> = []
        for _ in 0..<roundsMax {
            for index in members.indices { flush(index) }
            let frames = inFlight
            inFlight = []
            for frame in frames {
                let link = frame.sender * members.count + frame.receiver
                if generator.chance(delay) { slow.insert(link) }
                if slow.contains(link) { inFlight.append(frame) } else { deliver(frame) }
            }
            if inFlight.count == frames.count { return }
        }
        for index in members.indices { flush(index) }
    }

    /// Lets every node read the chain, act on the time, and send its transactions.
    ///
    /// - Parameter view: Nil while no node of the chain is running.
    mutating func step(at milliseconds: UInt64, on view: SimulatedChainView?, log: (String) -> Void) async {
        now = milliseconds
        startAndConnect()
        for index in members.indices {
            members[index].node?.advanceClock(to: now)
            do throws(ChainError) {
                if let view { try await serve(index, on: view, log: log) }
            } catch {
                log("\(members[index].name): \(error)")
            }
            members[index].node?.tick()
            flush(index, includingDeferred: true)
        }
        exchange()
    }

    private mutating func serve(_ index: Int, on view: SimulatedChainView, log: (String) -> Void)
        async throws(ChainError)
    {
        guard let locks = members[index].node?.heldLocks else { return }
        let facts = try await members[index].agent.read(on: view, locks: locks)
        members[index].node?.observe(facts)
        let calls = members[index].node?.dueCalls() ?? []
        flush(index)
        guard members[index].node != nil else { return }
        for (purpose, reason) in try await members[index].agent.submit(calls, on: view) {
            log("\(members[index].name): \(purpose) fails: \(reason)")
        }
    }
}
