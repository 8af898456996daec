public import Chain
public import Primitives

extension QBFT {
    /// The timer of `round` has fired (R4). A timer of another round or height is stale and changes nothing.
    public mutating func timeout(round fired: UInt64, height firedHeight: Height) -> [Action] {
        guard firedHeight == height, fired == round, !isDecided else { return [] }
        let limit = pending != nil ? TimeoutPolicy.overtimeMax : isAhead ? timeout * TimeoutPolicy.roundsAwaited : .zero
        if overtime < limit {
            let more = timeout
            overtime += more
            return [.startTimer(round: round, after: more)]
        }
        return changeRound(to: round + 1)
    }

    /// Whether too few others have come to this round, or past it, for anything to be agreed on here.
    ///
    /// Whoever went on regardless would leave each round before the others come to it: for ever, since late rounds all
    /// last equally long.
    private var isAhead: Bool {
        round > 0 && keeper.roundWanted(byAtLeast: committee.quorum, above: round - 1) == nil
    }

    /// V8 of the `Voter` ends: this validator knows again what it has signed at this height, or nothing of it can be lost.
    ///
    /// - Parameters:
    ///   - votes: Its own, as others have kept them.
    ///   - open: The first round in which it cannot have signed anything else.
    public mutating func endSilence(recalling votes: [Vote], from open: UInt64) -> [Action] {
        voter.endSilence(recalling: votes, from: open)
        restored += votes.filter { $0.height > height }.map { .vote($0) }
        proposingRound = voter.votes(in: round).contains { $0.kind == .proposal } ? round : nil
        guard isMember, !isDecided else { return [] }
        if open > round { return changeRound(to: open) }
        // It has followed the others so far; what it would have said in this round it says now.
        let claim = round > 0 ? cast([claimToEnter(round)]) : []
        let prepares = accepted.map { cast([prepare($0)]) } ?? []
        return claim + prepares + commitIfPrepared() + proposeIfMyTurn()
    }

    /// Whether this very round change is counted already, so that its signatures need not be checked again.
    public func hasCounted(_ change: RoundChange) -> Bool {
        keeper.roundChanges.contains { $0.change == change }
    }

    /// Takes a justified round change (R5, R6).
    public mutating func receive(_ change: VerifiedRoundChange) -> [Action] {
        let wasAhead = isAhead
        guard change.vote.value.vote.height == height, !isDecided, keeper.add(change) else { return [] }
        var actions: [Action] = []
        if let wanted = keeper.roundWanted(byAtLeast: committee.faultTolerance + 1, above: round) {
            actions += changeRound(to: wanted)
        } else if wasAhead, !isAhead, pending == nil {
            // The others have come: from now on this round has its full time.
            overtime = .zero
            actions.append(.startTimer(round: round, after: timeout))
        }
        return actions + proposeIfMyTurn()
    }

    /// Enters `next` and tells the others what this validator has prepared.
    mutating func changeRound(to next: UInt64) -> [Action] {
        guard next <= Self.roundMax else { return [] }
        let claim = claimToEnter(next)
        return enter(next) + cast([claim])
    }

    private mutating func claimToEnter(_ next: UInt64) -> Vote {
        adoptCertificate()
        return Vote(
            kind: .roundChange, height: height, round: next, block: prepared?.block.hash ?? .zero,
            preparedRound: prepared?.round)
    }

    /// After the loss of its log a validator may know what it has committed to, and not why: others have told.
    private mutating func adoptCertificate() {
        guard let commit = voter.highestCommit, prepared.map({ $0.round < commit.round }) ?? true else { return }
        let known = keeper.roundChanges.compactMap(\.change.prepared).filter { $0.round >= commit.round }
        prepared = known.max { $0.round < $1.round } ?? prepared
    }

    /// Moves on to a later round and starts its timer.
    mutating func enter(_ next: UInt64) -> [Action] {
        precondition(next > round, "rounds only rise")
        round = next
        (accepted, pending, draft) = (nil, nil, nil)
        (said, overtime) = ([], .zero)
        keeper.forgetRounds(below: next)
        return [.startTimer(round: next, after: timeout)]
    }
}
