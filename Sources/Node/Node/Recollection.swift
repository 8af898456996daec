import Chain
import Consensus
import Primitives

/// What a validator whose vote log is lost or unverified has learned so far of what it may have signed (consensus.md 13).
struct Recollection: Sendable {
    /// Peers that have sent all they know of this validator's votes.
    private var answered: [Address] = []
    /// The newest sealed height that any of them had then.
    private(set) var head: Height = 0
    /// The last height that may hold lost votes; nil while that is unknown.
    private(set) var silentThrough: Height?
    /// Whether the loss has been logged.
    private(set) var isNoted = false
    private(set) var witnesses: Witnesses = .init()
    /// Nil if the log is lost.
    private(set) var copy: UnverifiedLog?
    /// The votes in the log, above the head at the start.
    private(set) var logged: [Vote] = []

    /// A log that is complete, unless the answers show otherwise.
    struct UnverifiedLog: Sendable {
        /// The last height that the log, or the chain beside it, has reached.
        let height: Height
    }

    /// - Parameter head: A height that the chain is known to have reached.
    init(silentThrough: Height?, head: Height = 0) {
        (self.silentThrough, self.head) = (silentThrough, head)
    }

    /// Nil if the log can be trusted.
    init?(_ memory: NodeMemory) {
        guard memory.lacksVotes || memory.hasUnverifiedVotes else { return nil }
        self.init(silentThrough: memory.silentThrough, head: memory.resyncTarget)
        witnesses = memory.witnesses
        answered = witnesses.stopped
        for case .vote(let vote) in memory.votes where vote.height > memory.tail.height { logged.append(vote) }
        guard !memory.lacksVotes else { return }
        copy = UnverifiedLog(height: logged.map(\.height).max() ?? memory.tail.height)
    }

    /// After a rollback, the node asks again.
    func carryOver(to memory: inout NodeMemory) {
        memory.lacksVotes = copy == nil
        memory.hasUnverifiedVotes = copy != nil
        memory.witnesses = witnesses
    }

    func hasAnswer(from address: Address) -> Bool { answered.contains(address) }

    mutating func addAnswer(from address: Address, head: Height) {
        self.head = max(self.head, head)
        if !hasAnswer(from: address) { answered.append(address) }
    }

    mutating func keepSilent(through height: Height) {
        precondition(silentThrough == nil, "the end of the silence is stored on disk and must not move")
        silentThrough = height
    }

    /// Returns true once, as soon as votes may have been lost. At the beginning of a chain none were.
    mutating func noteLoss(above genesis: Height) -> Bool {
        guard !isNoted, copy == nil, head > genesis || silentThrough != nil else { return false }
        isNoted = true
        return true
    }
}
