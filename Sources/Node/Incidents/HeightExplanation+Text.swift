import Primitives

extension HeightExplanation {
    /// The rounds of a long stall repeat each other.
    private static let roundsShownMax: Int = 6

    /// How the height ended, then each round, and then the proofs.
    public var lines: [String] {
        var lines: [String] = conclusion + rounds.prefix(Self.roundsShownMax).flatMap(lines(of:))
        if rounds.count > Self.roundsShownMax, let last = rounds.last {
            if rounds.count > Self.roundsShownMax + 1 { lines.append("…") }
            lines += self.lines(of: last)
        }
        if !nodesLackingBlobs.isEmpty {
            lines.append(
                "A blob of the block is unavailable to \(nodesLackingBlobs.enumeration). Withholding cannot be proven.")
        }
        // The conflicting votes of a fork add nothing to its own proof.
        let forks: [ProofSummary] = proofs.filter { $0.rule == "fork" }
        let proofs: [ProofSummary] = forks.isEmpty ? proofs : forks
        let hasValues: Bool = rounds.contains { !$0.rejections.isEmpty }
        // Nodes can have different proofs of one offense.
        for headline in proofs.map(\.headline).distinct {
            guard let proof = proofs.first(where: { $0.headline == headline }) else { continue }
            lines.append("Proof \(proof.id.hex.prefix(10)): \(views.naming(headline)).")
            if !hasValues {
                lines.append(views.naming("  \(proof.rule): expected \(proof.expected), found \(proof.found)"))
            }
        }
        return lines
    }

    private var conclusion: [String] {
        let halted: [String] = views.filter { $0.halt != nil }.map(\.name)
        let stop: String? = halt.map { "\(halted.enumeration) halted after block \($0.lastGood): \($0.reason)." }
        switch ending {
        case .sealed: return certificates.map { "Block \(height) was sealed in round \($0.round)." }
        case .invalid, .forked: return [stop ?? "Two blocks were sealed at height \(height)."]
        case .untrusted: return ["No block at height \(height) can be trusted. \(stop ?? "")"]
        case .derived:
            return [
                "Block \(height) had no rounds. Nobody votes on the genesis, on the history of a forked chain, or on "
                    + "empty blocks that a cheat code has skipped."
            ]
        case .noQuorum:
            return [
                "Block \(height) cannot be sealed: it needs \((quorum ?? committee.count).counted("vote")) from its "
                    + "committee (\(committee.joined(separator: ", "))), which is the same in every round.",
                "Cannot vote: " + unavailable.map { "\($0.node) (\($0.reason))" }.enumeration + ".",
            ]
        case .voting: return ["Block \(height) is not sealed yet."]
        case .waiting: return ["Block \(height) has not been proposed. The latest block is \(views.currentHeight - 1)."]
        }
    }

    private func lines(of round: Round) -> [String] {
        let sealed: [HeightView.Certificate] = certificates.filter { $0.round == round.number }
        let seals: [String] = sealed.map { "  \($0.signers.map(views.name).enumeration) sealed \($0.block.short)." }
        let title: String = "Round \(round.number):"
        guard !round.blocks.isEmpty else {
            let isSilence: Bool = round.isRecorded && sealed.isEmpty
            let fact: String =
                isSilence ? "No validator has a proposal from it." : "No validator has the round's messages."
            return ["\(title) it was \(round.proposer)'s turn. \(fact)"] + seals
        }
        var lines: [String] = ["\(title) \(round.proposer) proposed \(round.blocks.map(\.short).enumeration)."]
        lines += round.rejections.map { "  \($0.nodes.enumeration) rejected it: \($0.reason)" }
        // The votes of a fork were split between two blocks.
        guard ending != .forked else { return lines + seals }
        if round.rejections.isEmpty, sealed.isEmpty,
            let proof = proofs.first(where: { $0.refutesBlock && round.blocks.contains($0.block) })
        {
            // Nodes forget their rejections when they restart.
            return lines + ["  It is invalid, as proof \(proof.id.hex.prefix(10)) shows."]
        }
        let hasPrepared: Bool = !sealed.isEmpty || round.prepares >= quorum ?? 0
        let (kind, count, missing): (String, Int, [String]) =
            hasPrepared
            ? ("commit", round.commits, round.missingCommits) : ("prepare", round.prepares, round.missingPrepares)
        let silent: [String] = missing.filter { node in !round.rejections.contains { $0.nodes.contains(node) } }
        if !silent.isEmpty {
            let start: String = sealed.isEmpty ? "No \(kind) came" : "The quorum was complete without a commit"
            lines.append("  \(start) from \(silent.enumeration).")
        }
        if sealed.isEmpty, let quorum, count < quorum {
            lines.append("  No validator received more than \(count) of the \(quorum.counted(kind)) that it needs.")
        }
        return lines + seals
    }
}
