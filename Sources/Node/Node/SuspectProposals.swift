import Chain
import Consensus
import Primitives

/// Signed proposals that this node has not found valid. Each validator has its own quota.
struct SuspectProposals: Sendable {
    static let countMax: Int = 24
    static let bytesMax: Int = 32 << 20
    /// Votes of finished proposals that are remembered, so that each peer's copy is not executed again.
    private static let finishedMax: Int = 128

    private enum State: Sendable {
        case waiting
        /// Consensus is executing it.
        case candidate
        case examining
    }

    private var entries: [(proposal: Proposal, state: State)] = []
    private var finished: [SignedVote] = []

    var isEmpty: Bool { entries.isEmpty }

    /// Those that are due or being examined.
    func count(through height: Height) -> Int {
        entries.count { $0.state == .examining || $0.proposal.vote.vote.height <= height }
    }

    func knows(_ vote: SignedVote) -> Bool { finished.contains(vote) || entries.contains { $0.proposal.vote == vote } }

    /// Beyond its quota, a validator loses the waiting proposals of its highest heights and rounds.
    mutating func add(_ proposal: Proposal) {
        entries.append((proposal, .waiting))
        while case let own = entries.indices.filter({ entries[$0].proposal.vote.validator == proposal.vote.validator }),
            own.count > Self.countMax
                || own.reduce(0, { $0 + entries[$1].proposal.block.encoding.byteCount }) > Self.bytesMax,
            let last = own.filter({ entries[$0].state == .waiting }).max(by: { rank($0) < rank($1) })
        {
            entries.remove(at: last)
        }
    }

    private func rank(_ index: Int) -> (Height, UInt64, Int) {
        (entries[index].proposal.vote.vote.height, entries[index].proposal.vote.vote.round, index)
    }

    mutating func beginCandidate(_ vote: SignedVote) {
        guard let index = entries.firstIndex(where: { $0.proposal.vote == vote && $0.state == .waiting }) else {
            return
        }
        entries[index].state = .candidate
    }

    mutating func endCandidate(_ block: Hash32, isValid: Bool) {
        guard let index = entries.firstIndex(where: { $0.proposal.block.hash == block && $0.state == .candidate })
        else { return }
        if isValid { finish(entries[index].proposal.vote) } else { entries[index].state = .waiting }
    }

    mutating func beginExamining(through height: Height, includingCandidates: Bool) -> [Proposal] {
        let due: [Int] = entries.indices.filter {
            entries[$0].proposal.vote.vote.height <= height
                && (entries[$0].state == .waiting || includingCandidates && entries[$0].state == .candidate)
        }
        for index in due { entries[index].state = .examining }
        return due.map { entries[$0].proposal }
    }

    mutating func finish(_ vote: SignedVote) {
        entries.removeAll { $0.proposal.vote == vote }
        finished.append(vote)
        if finished.count > Self.finishedMax { finished.removeFirst() }
    }
}
