import Chain
import Consensus
import Primitives

/// Watches over the shoulder of honest validators: whatever they sign is on disk first, and no two of their
/// signatures, over all their lives, contradict each other (consensus.md, E1 to E6).
struct SigningOracle: Sendable {
    private struct Slot: Hashable, Sendable {
        let validator: Address
        /// What it is signed for.
        let era: Hash32
        let height: Height
        let kind: VoteKind
        let round: UInt64
    }

    private var signed: [Slot: Vote] = [:]
    private var commits: [Slot: [Vote]] = [:]

    /// What is wrong with `validator` signing `vote`; nil where all is well.
    mutating func problem(
        with vote: Vote, in era: Hash32, by validator: Address, log: [VoteRecord]
    ) -> String? {
        guard log.last(where: { $0 == .vote(vote) }) != nil else { return "signed before it was on disk" }
        let slot = Slot(validator: validator, era: era, height: vote.height, kind: vote.kind, round: vote.round)
        if let earlier = signed[slot], earlier != vote {
            return "contradicts earlier \(vote.kind.plural) of the same round"
        }
        signed[slot] = vote
        let heightSlot = Slot(validator: validator, era: era, height: vote.height, kind: .commit, round: 0)
        switch vote.kind {
        case .proposal: return nil
        case .prepare: return crosses(vote, .commit, of: validator, era)
        case .commit:
            if commits[heightSlot]?.contains(vote) != true { commits[heightSlot, default: []].append(vote) }
            return crosses(vote, .prepare, of: validator, era)
        case .roundChange:
            let isForgetful = commits[heightSlot, default: []].contains { commit in
                guard commit.round < vote.round else { return false }
                guard let prepared = vote.preparedRound else { return true }
                return prepared < commit.round || (prepared == commit.round && vote.block != commit.block)
            }
            return isForgetful ? "omits a block that it committed to (E4)" : nil
        }
    }

    /// E3: a prepare and a commit of one round for different blocks.
    private func crosses(_ vote: Vote, _ kind: VoteKind, of validator: Address, _ era: Hash32) -> String? {
        let slot = Slot(validator: validator, era: era, height: vote.height, kind: kind, round: vote.round)
        guard let other = signed[slot], other.block != vote.block else { return nil }
        return "conflicts with its \(kind.plural) of the same round (E3)"
    }
}
