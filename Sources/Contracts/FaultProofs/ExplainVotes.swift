import Chain
import Primitives

extension SignedVote {
    /// What was said, by whom.
    var statement: String {
        let place = "height \(vote.height), round \(vote.round)"
        let claim: String
        switch vote.kind {
        case .proposal: claim = "proposes block \(vote.block)"
        case .prepare: claim = "prepares block \(vote.block)"
        case .commit: claim = "commits to block \(vote.block)"
        case .roundChange:
            claim =
                vote.preparedRound.map { "requests a round change and has prepared block \(vote.block) in round \($0)" }
                ?? "requests a round change and has prepared no block"
        }
        return "\(validator) (\(place)) \(claim)"
    }
}

extension ExplanationDraft {
    // MARK: PAIR

    mutating func tell(_ first: SignedVote, _ second: SignedVote) {
        let rule = Contradiction(rawValue: fault.rule)
        statements = [first.statement, second.statement]
        headline = fault.headline
        meaning = rule?.meaning ?? "a validator does not contradict itself"
        story = [
            "Validators agree on a block with signed votes. The voting rules ensure that only one block is sealed.",
            "\(first.validator) signed two conflicting votes (equivocation). The rules allow "
                + "\(fault.expected), but it signed \(fault.found).",
            "The two signatures are the proof: only the validator's private key can produce them.",
            "This also happens by accident when two processes run with the same key.",
        ]
        advice = [
            "No recovery is needed: one such validator cannot fork the chain on its own.",
            "Ask the operator of \(first.validator.short) whether two processes use its key, and stop the node until "
                + "that is known.",
        ]
    }

    // MARK: JUSTIFICATION

    mutating func tell(_ evidence: JustificationEvidence) {
        statements =
            [evidence.proposal.statement] + evidence.justification.roundChanges.map(\.statement)
            + evidence.justification.prepares.map(\.statement)
        headline = fault.headline
        meaning =
            "a proposal in a later round must include a quorum of round changes, and must repeat any block that a "
            + "quorum may already have agreed on"
        story = [
            "When a round times out, each validator sends a round change that names the block it has prepared. The "
                + "next proposer attaches these messages to its proposal as the justification.",
            "\(evidence.proposal.validator) attached an invalid justification. Required: \(fault.expected). "
                + "Problem: \(fault.found).",
            "Honest validators reject such a proposal.",
        ]
        advice = [
            "No recovery is needed: the proposal is rejected.",
            "Ask the operator of \(evidence.proposal.validator.short) which software it runs.",
        ]
    }

    // MARK: FORK

    mutating func tell(_ evidence: ForkEvidence) {
        for branch in [evidence.first, evidence.second] {
            let certificate = branch.certificate
            statements.append(
                "block \(certificate.block) sealed in round \(certificate.round) by "
                    + certificate.signers.map(\.hex).joined(separator: ", "))
        }
        statements += evidence.votes.map(\.statement)
        headline = fault.headline
        meaning = "only one block may be sealed at each height, because a sealed block is final"
        story = [
            "At height \(fault.height) there are two different blocks, each signed by a quorum. A node that has seen "
                + "only one of them treats it as final.",
            evidence.votes.isEmpty && !evidence.isInOneRound
                ? "This proof lacks the votes that identify the faulty validators: those between rounds "
                    + "\(evidence.first.certificate.round) and \(evidence.second.certificate.round)."
                : "\(fault.guilty.map(\.hex).enumeration) signed both blocks, or omitted the first from a later "
                    + "round change. The second block could not have been sealed otherwise.",
            "A fork requires more Byzantine validators than the chain tolerates: at least a third of them.",
        ]
        advice =
            ["Do not treat block \(fault.height) or any later block as final, and do not transfer anything of value."]
            + recoveryAdvice
    }
}
