public import CourtContracts
public import Primitives

/// Takes the side of what it has computed, whoever has claimed it: solvers and challengers differ only in which disputes
/// they look at. It remembers nothing, so it can be killed at any time.
///
/// Why it loses no deposit: it reports only true states, and challenges only a segment with a true start and a false end.
/// Every answer to that has such a segment again, and a shorter one.
public struct Advocate: Sendable {
    public enum Manner: Hashable, Sendable {
        /// A replay as soon as one fits a transaction.
        case quick
        /// The textbook game, down to one step, with `CourtMove.partsAllowed` segments a round.
        case game(parts: UInt64)
    }

    public let account: Address
    public let manner: Manner

    public init(_ account: Address, manner: Manner = .quick) { (self.account, self.manner) = (account, manner) }

    /// What to send now.
    ///
    /// - Parameter dispute: All undecided moves that have one root, as of one block.
    public func replies(in dispute: [DocketEntry], knowing run: Computation) -> [(to: DocketEntry, reply: CourtReply)] {
        let answered = Set(dispute.filter { $0.move.owner == account }.map(\.move.parent))
        let awaited = awaited(in: dispute, answered: answered)
        let vital = vital(in: dispute, answered: answered)
        return dispute.compactMap { entry in
            let reply: CourtReply? =
                switch entry.verdict {
                case .ripe where entry.move.owner == account || awaited.contains(entry.id): .finalize
                case .open where !answered.contains(entry.id):
                    entry.move.isClaim ? attack(entry, run) : defend(against: entry, run)
                default: nil
                }
            return reply.flatMap { !$0.takesDeposit || vital.contains(entry.id) ? (entry, $0) : nil }
        }
    }

    /// What to send against a false claim if other challengers are to do the work, and this account has no move yet.
    ///
    /// A cheater can challenge its own claim and then lose on purpose. So only a challenge that is bound to win counts,
    /// and every false report below it is treated like the claim itself.
    func fallbackReplies(in dispute: [DocketEntry], knowing run: Computation) -> [(to: DocketEntry, reply: CourtReply)]
    {
        // Such a challenge has a true first state and a false last one.
        let winning = dispute.filter { !$0.move.isClaim && run.check($0.move) == .wrong(1) }
        let attacks = replies(in: dispute, knowing: run).filter { target, _ in
            target.move.isClaim && !winning.contains { $0.move.parent == target.id }
        }
        return attacks + winning.filter { $0.verdict == .ripe }.map { ($0, .finalize) }
    }

    /// The moves that are worth a deposit: those on which the first claim, or a move of its own, still depends. Where it has
    /// replied, it leaves the branches of other replies to their makers: else two honest parties would double each round.
    private func vital(in dispute: [DocketEntry], answered: Set<UInt64>) -> Set<UInt64> {
        var vital: Set<UInt64> = []
        for entry in dispute.sorted(by: { $0.id < $1.id }) {
            let parent = entry.move.parent
            if parent == 0 || entry.move.owner == account || (vital.contains(parent) && !answered.contains(parent)) {
                vital.insert(entry.id)
            }
        }
        return vital
    }

    /// Replies to its moves that it has missed, and all below them. Who has stepped in there may have gone before the end.
    private func awaited(in dispute: [DocketEntry], answered: Set<UInt64>) -> Set<UInt64> {
        let own = Set(dispute.filter { $0.move.owner == account }.map(\.id))
        var awaited: Set<UInt64> = []
        for entry in dispute.sorted(by: { $0.id < $1.id }) {
            let isMissed = own.contains(entry.move.parent) && entry.verdict == .open && !answered.contains(entry.id)
            if isMissed || awaited.contains(entry.move.parent) { awaited.insert(entry.id) }
        }
        return awaited
    }

    private func attack(_ claim: DocketEntry, _ run: Computation) -> CourtReply? {
        let boundaries = claim.move.boundaries
        // What starts from a false state is a quarrel among liars.
        guard case .wrong(let wrong) = run.check(claim.move), wrong > 0 else { return nil }
        if let witness = witness(of: boundaries[wrong - 1]..<boundaries[wrong], for: claim, run) {
            return .refute(segment: wrong - 1, witness: witness)
        }
        return claim.takesReplies ? .challenge(segment: wrong - 1, parts: parts) : nil
    }

    private func defend(against challenge: DocketEntry, _ run: Computation) -> CourtReply? {
        let move = challenge.move
        guard run.check(move) == .right else { return nil }
        let stretch = move.first..<move.first + move.steps
        if let witness = witness(of: stretch, for: challenge, run) { return .settle(witness: witness) }
        guard challenge.takesReplies, move.steps > 1 else { return nil }
        return .report(run.checkpoints(of: stretch, segments: move.answerSegments))
    }

    private func witness(of stretch: Range<UInt64>, for entry: DocketEntry, _ run: Computation) -> Bytes? {
        manner == .quick || stretch.count == 1 || !entry.takesReplies ? run.witness(of: stretch) : nil
    }

    private var parts: UInt64 {
        if case .game(let parts) = manner { parts } else { CourtMove.partsAllowed.upperBound }
    }
}
