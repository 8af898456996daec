import Chain
public import FaultCatalog
import FaultProofs
public import Primitives

// Which proofs and signs belong to one turn of an injection.
extension InjectionOutcome {
    /// A peer is dropped for a forged message around its height: rules apply until the next block is sealed.
    private static let dropHeightsMax: Height = 2

    /// Whether the order makes the node misbehave, as far as the nodes that have responded know.
    private func names(_ node: Address) -> Bool {
        if injection.isCensorship, !injection.censors.isEmpty { return injection.censors.contains(node) }
        return isUnattributed || injection.isCensorship ? node == injection.actor ?? node : culprits.contains(node)
    }

    private func isInEra(_ era: UInt64?) -> Bool { era == nil || era == injection.era }

    /// Whether it is the very proof that the table of faults or the fault file expects.
    func isExpected(_ proof: FaultReport) -> Bool {
        guard reachesLevel(proof), let kind = injection.kind else { return false }
        if isTooFew, injection.level == .fork { return proof.kind == .pair }
        return kind == .custom
            ? proof.rule == injection.expectedRule
            : kind.proofs.contains { $0.fits(kind: proof.kind.name, rule: proof.rule) }
    }

    func reachesLevel(_ proof: FaultReport) -> Bool {
        if isTooFew { return true }
        return injection.level == .fork ? proof.kind == .fork : injection.level != .sealed || proof.isSealed
    }

    /// Another injection can make the same validator vote twice on an invalid proposal of its own.
    private func mayCause(_ proof: FaultReport) -> Bool {
        guard proof.guilty.isEmpty || proof.guilty.contains(where: names) else { return false }
        guard let kind = injection.kind, kind != .custom else { return true }
        if injection.level == .proposal, proof.kind == .pair { return false }
        if injection.level == .conduct, proof.kind.refutesBlock, proof.kind != .justification { return false }
        return kind.isProvable
    }

    /// Whether the proof is about something that this turn has sent.
    public func covers(_ proof: FaultReport) -> Bool {
        guard mayCause(proof) else { return false }
        if injection.forgesHeights { return hasOccurred && !proof.isDiscarded || injection.era == proof.era }
        guard isInEra(proof.era), proof.height == injection.height else { return false }
        guard blocks.isEmpty else { return blocks.contains(proof.block) && (miss == nil || reachesLevel(proof)) }
        // The culprits have not said what they have sent, or deny it.
        return isExpected(proof) || miss == nil && (hasOccurred || isInitiatorUnheard)
    }

    /// Nodes keep the first and the latest turns of a repeating order. It was in force at all heights between them.
    private func spans(_ proof: FaultReport) -> Bool {
        injection.repeats && isInEra(proof.era) && heights.contains(proof.height)
            && injection.actor.map(proof.guilty.contains) != false
    }

    func coversForgottenTurn(_ proof: FaultReport) -> Bool {
        spans(proof) && isExpected(proof) && !hasTurn(at: proof.height)
    }

    /// Whether the order explains a proof against the node, in any turn or attempt.
    public func excuses(_ node: Address, for proof: FaultReport) -> Bool {
        if spans(proof), node == injection.actor ?? node, injection.kind?.isProvable == true { return true }
        return turns.contains { turn in
            turn.culprits.contains(node) && turn.isInEra(proof.era)
                && (injection.forgesHeights || turn.injection.height == proof.height)
        }
    }

    /// What counts as its detection without a proof.
    private var expectedSigns: [FaultSign.Kind] {
        guard let kind = injection.kind, injection.expectedRule ?? "none" == "none" else { return [] }
        // Honest validators reject a block without its blob, but that does not show that it is sealed.
        return kind.row.signs.filter { $0 != .notice(.proposalRefused) || injection.level != .availability || isTooFew }
    }

    /// A sign is no proof, so it does not count against a culprit that says why the fault did not occur.
    func isShown(by sign: FaultSign) -> Bool {
        expectedSigns.contains(sign.kind) && miss == nil && sign.about.map(names) != false && concerns(sign)
    }

    /// Whether the sign is about this turn's era, height, round, block and account.
    public func concerns(_ sign: FaultSign) -> Bool {
        let (height, mayHaveOccurred): (Height, Bool) = (injection.height, hasOccurred || isInitiatorUnheard)
        guard isInEra(sign.era) else { return false }
        guard let seen = sign.height else {
            return mayHaveOccurred && (blocks.isEmpty || sign.block.map(blocks.contains) != false)
        }
        return switch sign.kind {
        // The omissions of an earlier censorship must not count for this one.
        case .score(.censorship):
            !isDiscarded && sign.standsFrom ?? seen >= height && sign.account == injection.account ?? sign.account
        // An outage looks the same. So a culprit that runs must confirm it, and one that does not must have run until then.
        case .score: !isDiscarded && seen == height && (hasOccurred || isInitiatorUnheard && sign.isOnset)
        case .notice(.peerDropped): mayHaveOccurred && seen + 1 >= height && seen <= height + Self.dropHeightsMax
        case .notice:
            seen == height && (injection.level == .conduct || sign.round ?? injection.round == injection.round)
                && (blocks.isEmpty || sign.block.map(blocks.contains) != false)
        }
    }
}

extension Sequence<InjectionOutcome> {
    /// Whether one of the injections has ordered the fault. Only such a fault is excused once a rollback has undone it.
    package func explain(_ proof: FaultReport) -> Bool {
        contains { outcome in
            outcome.turns.contains { $0.covers(proof) }
                || !proof.guilty.isEmpty && proof.guilty.allSatisfy { outcome.excuses($0, for: proof) }
        }
    }
}
