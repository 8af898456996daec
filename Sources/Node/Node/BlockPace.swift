import Primitives

/// When the next block is due, by the time that passes here: clocks that are wrong, or put right, change nothing.
///
/// Each block sets the beat for the next. Whoever is early pulls the others along, at most by a period a block.
struct BlockPace: Sendable {
    /// Proposals of the current height that are remembered.
    private static let proposalsMax = 64

    private var proposals: [(block: Hash32, at: Duration)] = []
    /// When the block above the head is due, since the start; nil until a proposal was seen that became a block.
    private(set) var due: Duration?
    /// Since when the head is known here.
    private(set) var headSince: Duration

    /// - Parameter headSince: Zero at the start, as far as this process can tell.
    init(headSince: Duration = .zero) {
        self.headSince = headSince
    }

    /// A proposal has come, or our own is built.
    mutating func saw(_ block: Hash32, at now: Duration) {
        guard proposals.count < Self.proposalsMax, !proposals.contains(where: { $0.block == block }) else { return }
        proposals.append((block, now))
    }

    /// Where nothing else tells, a block is due at this time.
    mutating func expect(at time: Duration) {
        due = time
    }

    /// `block` is the head now.
    mutating func sealed(_ block: Hash32, at now: Duration, blockTime: Duration) {
        let came = proposals.first { $0.block == block }?.at
        proposals = []
        headSince = came ?? now
        guard let came else { return due = nil }
        // Building and sending take their time, which must not add up. A block that is later than that sets a new beat.
        if let due, came >= due, came - due < blockTime / 2 {
            self.due = due + blockTime
        } else {
            due = came + blockTime
        }
    }
}

/// How long blocks have taken here lately, to build or to execute.
struct WorkPace: Sendable {
    /// Pieces of work that are remembered: a slow block is forgotten after as many others.
    private static let piecesMax = 8

    /// What is being done: a block to execute, or nil for one that is built.
    private var begun: [(block: Hash32?, at: Duration)] = []
    private var taken: [Duration] = []

    var longest: Duration { taken.max() ?? .zero }

    mutating func begin(_ block: Hash32?, at now: Duration) {
        begun.removeAll { $0.block == block }
        begun.append((block, now))
        if begun.count > Self.piecesMax { begun.removeFirst() }
    }

    mutating func end(_ block: Hash32?, at now: Duration) {
        guard let index = begun.firstIndex(where: { $0.block == block }) else { return }
        taken.append(now - begun.remove(at: index).at)
        if taken.count > Self.piecesMax { taken.removeFirst() }
    }
}
