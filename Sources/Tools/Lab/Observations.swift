public import Incidents
public import Primitives

/// What a runner saw, as plain data. Every time is counted from the moment at which the network was up.
///
/// A runner tells everything that it reads, as often as it likes: only what is new is kept. What it
/// means is not its business.
public struct Observations: Sendable, Hashable {
    /// Who takes part.
    public struct Node: Sendable, Hashable {
        public let name: String
        public let isRanger: Bool
        public let address: Address

        public init(name: String, isRanger: Bool, address: Address) {
            (self.name, self.isRanger, self.address) = (name, isRanger, address)
        }
    }

    /// A disruption that was attempted.
    public struct Act: Sendable, Hashable {
        public let step: Int
        /// When it was done, or ordered. For a vote: when it has passed.
        public var at: Duration
        /// Why it could not be done; nil if it was.
        public var refusal: String?
        /// For faults inside nodes: which one.
        public var fault: String?
        /// The id of that injection, and the height for which it was armed.
        var injectionID: UInt64 = 0
        var earliest: Height = 0
        /// Whether nodes try it again if consensus goes past its turn.
        var isFlexible: Bool = false
        /// How the chain has advanced from that height on, while it was unknown where the fault would occur.
        var sightings: [Sighting] = []
        /// For faults inside nodes: where it happens.
        public var height: Height?
        public var round: UInt64?
        /// Whom the order names; nil where it is whose turn it is, or where nobody else orders anything.
        public var actor: Address?
        /// By name, all who misbehave, the block's proposer first. Empty for disruptions that make nobody lie.
        public var culprits: [String]
        /// When it took effect: for faults inside nodes, when somebody saw the proposal, the round or the block in
        /// which they happen; nil before.
        public var effect: Duration?
        /// Whether it is certain that it was done. For a fault inside nodes: one of them says that it did its part.
        public var isConfirmed: Bool
        /// Whether it sends votes for other heights than its own.
        public var isAtAnyHeight: Bool = false
        /// What a node says about why it did not do its part.
        public var missed: String?
        /// For a snapshot: the latest block.
        public var head: Height?
        /// For a step that expects a refusal: whether it was refused. Nil for other steps, and after another failure.
        var wasRefused: Bool?

        public init(
            step: Int, at: Duration, refusal: String? = nil, height: Height? = nil, round: UInt64? = nil,
            culprits: [String] = [], effect: Duration?, isConfirmed: Bool = true
        ) {
            self.isConfirmed = isConfirmed
            (self.step, self.at, self.refusal, self.height) = (step, at, refusal, height)
            (self.round, self.culprits, self.effect) = (round, culprits, effect)
        }
    }

    /// A sealed block that a node has.
    public struct Block: Sendable, Hashable {
        public let node: String
        public let at: Duration
        public let height: Height
        public let hash: Hash32
        /// The round of the certificate that the node has.
        public let round: UInt64
        public let sealers: [Address]
        /// How many rollbacks came before it was seen.
        fileprivate(set) var era = 0

        public init(node: String, at: Duration, height: Height, hash: Hash32, round: UInt64, sealers: [Address]) {
            (self.node, self.at, self.height, self.hash) = (node, at, height, hash)
            (self.round, self.sealers) = (round, sealers)
        }
    }

    /// What became of a disruption's clients.
    public struct Clients: Sendable, Hashable {
        public let step: Int
        public var at: Duration
        /// Connections that were made.
        public var connections: Int
        /// Of those, how many the node ended.
        public var ended: Int
        /// Codes of JSON-RPC or HTTP with which requests were refused, ascending.
        public var refusals: [Int64]
        /// Requests that were answered, whatever the answer.
        public var answered: UInt64

        public init(
            step: Int, at: Duration, connections: Int, ended: Int, refusals: [Int64] = [], answered: UInt64 = 0
        ) {
            (self.step, self.at, self.connections, self.ended) = (step, at, connections, ended)
            (self.refusals, self.answered) = (refusals, answered)
        }
    }

    /// What a node's process holds of the machine's memory.
    public struct Memory: Sendable, Hashable {
        public let node: String
        public let at: Duration
        public let bytes: UInt64

        public init(node: String, at: Duration, bytes: UInt64) {
            (self.node, self.at, self.bytes) = (node, at, bytes)
        }
    }

    /// One check of a feature's condition.
    public struct Check: Sendable, Hashable {
        let step: Int
        /// The index of the expectation in its step.
        let expectation: Int
        /// From the first request to the last response.
        let time: ClosedRange<Duration>
        /// What was found instead, or why it could not be checked. Nil if the condition held.
        let problem: String?

        public init(step: Int, expectation: Int, time: ClosedRange<Duration>, problem: String?) {
            (self.step, self.expectation, self.time, self.problem) = (step, expectation, time, problem)
        }
    }

    /// What is read from nodes, each by itself: an oracle that was not asked has nothing to say.
    public enum Oracle: String, Sendable, Hashable, CaseIterable {
        case blocks
        case faults
        case scores
        case notices
        case memory
    }

    public let nodes: [Node]
    /// The position in `nodes`, by name.
    let places: [String: Int]
    /// It grows with each new observation. A reading that has shown nothing new is none.
    public internal(set) var revision: UInt64 = 0
    public internal(set) var acts: [Act] = []
    public internal(set) var records: [InjectionRecord] = []
    public private(set) var faults: [ObservedFault] = []
    public private(set) var proofs: [ProofCheck] = []
    /// Repetitions that a node dropped before the runner fetched them.
    public var droppedProofs: Set<Hash32> = []
    private(set) var blockLog: BlockLog
    /// Each block once for each era, as it was first seen at any node.
    public var blocks: [Block] { blockLog.distinct }
    public internal(set) var signs: [Sign] = []
    var knownSigns: Set<SignKey> = []
    /// The latest of each node.
    var conduct: [NodeConduct] = []
    private(set) var heads: [Address: Height] = [:]
    public private(set) var clients: [Clients] = []
    public private(set) var memory: [Memory] = []
    /// By node: when each oracle was last read.
    private var readings: [[Oracle: Duration]]
    private(set) var checks: [Check] = []
    private(set) var starts: [Start] = []
    public private(set) var rollbacks: [Rollback] = []
    /// What went wrong with the run itself: each makes it red.
    public private(set) var troubles: [String] = []
    /// How far the run has got.
    public var now = Duration.zero

    /// Each list keeps so many entries, and a block counts once. One more makes the run red.
    public static let entriesMax = 100_000

    public init(nodes: [Node]) {
        (self.nodes, blockLog) = (nodes, BlockLog(nodes: nodes.count))
        places = Dictionary(zip(nodes.map(\.name), nodes.indices)) { first, _ in first }
        readings = Array(repeating: [:], count: nodes.count)
    }

    public func lastReading(of oracle: Oracle, at node: String) -> Duration? {
        places[node].flatMap { readings[$0][oracle] }
    }
    public func address(of name: String) -> Address? { places[name].map { nodes[$0].address } }
    public func name(of address: Address) -> String? { nodes.first { $0.address == address }?.name }
    public func act(of step: Int) -> Act? { acts.first { $0.step == step } }
}

// Telling. Each keeps what is new and forgets the rest. After a restart, a node's faults, counts and notices are new.
extension Observations {
    mutating func add<Entry>(_ entry: Entry, to entries: WritableKeyPath<Self, [Entry]>) {
        if admits(besides: self[keyPath: entries].count) { self[keyPath: entries].append(entry) }
        revision += 1
    }

    private mutating func admits(besides count: Int) -> Bool {
        if count >= Self.entriesMax { trouble("more than \(Self.entriesMax.grouped) observations of one kind") }
        return count < Self.entriesMax
    }

    /// Notes the act of a step, or what is now known of it.
    public mutating func tell(_ act: Act) {
        if let index = acts.firstIndex(where: { $0.step == act.step }) {
            acts[index] = act
        } else {
            add(act, to: \.acts)
        }
        followInjections()
    }

    /// Notes that `step` is about to start a new process for `node`, whose previous one has ended.
    public mutating func tellStart(of node: String, byStep step: Int) {
        add(Start(node: node, step: step, at: now), to: \.starts)
    }

    /// Notes that `step` has rolled every node back to block `height`. No discarded block may be told afterwards.
    public mutating func tellRollback(to height: Height, common: Height? = nil, byStep step: Int) {
        add(Rollback(step: step, height: height, commonHeight: common ?? height), to: \.rollbacks)
        (heads, conduct) = (heads.mapValues { min($0, height) }, [])
        for node in nodes { add(Start(node: node.name, step: step, at: now), to: \.starts) }
    }

    public mutating func tell(_ observed: ObservedFault) {
        let report: FaultReport = observed.report
        let lifetime = lifetime(of: report.holder)
        let isKnown: Bool = faults.contains {
            $0.report.id == report.id && $0.report.holder == report.holder && lifetime.contains($0.at)
        }
        guard !isKnown else { return }
        for index in proofs.indices { proofs[index].compare(with: report) }
        var observed: ObservedFault = observed
        observed.rollbacks = rollbacks.count
        add(observed, to: \.faults)
        if acts.contains(where: { !$0.isConfirmed }) { followInjections() }
    }

    public mutating func tell(_ proof: ProofCheck) {
        guard !proofs.contains(where: { $0.id == proof.id }) else { return }
        var proof: ProofCheck = proof
        for observed in faults { proof.compare(with: observed.report) }
        add(proof, to: \.proofs)
    }

    /// Keeps the first sight of each height by each node, and every other block that it shows there.
    public mutating func tell(_ block: Block) {
        var block = block
        block.era = rollbacks.count
        guard let node = places[block.node], admits(besides: blocks.count), blockLog.add(block, of: node) else {
            return
        }
        heads[nodes[node].address] = block.height
        revision += 1
    }

    public mutating func tell(_ report: Clients) {
        if let index = clients.firstIndex(where: { $0.step == report.step }) {
            clients[index] = report
        } else {
            add(report, to: \.clients)
        }
    }

    public mutating func tell(_ check: Check) { add(check, to: \.checks) }

    /// Keeps the first measurement of each node and every new highest.
    public mutating func tell(_ measured: Memory) {
        let known = memory.last { $0.node == measured.node }
        guard known.map({ $0.bytes < measured.bytes }) ?? true else { return }
        add(measured, to: \.memory)
    }

    /// Notes that `oracle` was read at `node` just now and all that it said was told.
    public mutating func tellReading(of oracle: Oracle, at node: String) {
        if let place = places[node] { readings[place][oracle] = now }
    }

    public mutating func trouble(_ text: String) {
        guard troubles.count < 100, !troubles.contains(text) else { return }
        troubles.append(text)
    }
}
