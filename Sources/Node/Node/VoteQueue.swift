import Chain
import Primitives

/// Votes on their way into and out of the archive: not verifiable yet, not relayed yet, or not on disk yet.
struct VoteQueue: Sendable {
    static let earlyMax = 1_024
    /// So many unstored votes are written without waiting for the next maintenance.
    static let unstoredMax = 1_024

    /// Votes of heights whose council is not known yet.
    private(set) var early: [SignedVote] = []
    /// Votes that the current event has added to the archive.
    private var archived: [(vote: SignedVote, isOwn: Bool)] = []
    private var unstored: [SignedVote] = []

    /// Keeps a vote until its council is known. Duplicates and votes beyond the limit are dropped.
    mutating func holdEarly(_ vote: SignedVote) {
        if early.count < Self.earlyMax, !early.contains(vote) { early.append(vote) }
    }

    mutating func takeEarly() -> [SignedVote] {
        defer { early = [] }
        return early
    }

    mutating func addArchived(_ vote: SignedVote, isOwn: Bool) {
        archived.append((vote, isOwn))
    }

    /// Removes and returns the newly archived votes, and those among them that others cast; nil if there are none.
    mutating func takeArchived() -> (all: [SignedVote], ofOthers: [SignedVote])? {
        guard !archived.isEmpty else { return nil }
        defer { archived = [] }
        return (archived.map(\.vote), archived.filter { !$0.isOwn }.map(\.vote))
    }

    /// Returns whether the unstored votes have to be written now.
    mutating func addUnstored(_ votes: [SignedVote]) -> Bool {
        precondition(unstored.count < Self.unstoredMax, "a full batch of votes was not written")
        unstored += votes
        return unstored.count >= Self.unstoredMax
    }

    mutating func takeUnstored() -> [SignedVote] {
        defer { unstored = [] }
        return unstored
    }

    mutating func dropUnstored(above height: Height) {
        unstored.removeAll { $0.vote.height > height }
    }
}
