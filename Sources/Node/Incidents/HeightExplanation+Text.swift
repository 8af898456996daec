import Chain
import Primitives
import Ranger

extension HeightExplanation {
    /// The rounds of a long stall repeat each other.
    private static let roundsShownMax: Int = 6

    private static let erasShownMax: Int = 3

    /// How the height ended, each round, the proofs, and then the same for discarded eras.
    public var lines: [String] {
        var lines: [String] = conclusion + lines(of: rounds)
        if !nodesLackingBlobs.isEmpty {
            lines.append(
                "A blob of the block is unavailable to \(nodesLackingBlobs.enumeration). Withholding cannot be proven.")
        }
        lines += self.lines(of: proofs, after: rounds)
        for old in discarded.reversed().prefix(Self.erasShownMax) {
            lines.append(
                old.kept.map { "A recovery has kept \($0.short), and discarded the other branch:" }
                    ?? "A rollback has discarded what happened at this height in era \(old.era):")
            lines += (self.lines(of: old.rounds) + self.lines(of: old.proofs, after: old.rounds)).map { "  " + $0 }
        }
        if discarded.count > Self.erasShownMax {
            lines.append("The JSON output also has \((discarded.count - Self.erasShownMax).counted("earlier era")).")
        }
        return lines + (diagnosis?.disturbanceLines ?? [])
    }

    private func lines(of rounds: [RoundAccount]) -> [String] {
        let rest: ArraySlice<RoundAccount> = rounds.dropFirst(Self.roundsShownMax)
        return rounds.prefix(Self.roundsShownMax).flatMap(\.lines) + (rest.count > 1 ? ["…"] : [])
            + (rest.last?.lines ?? [])
    }

    private func lines(of proofs: [FaultReport], after rounds: [RoundAccount]) -> [String] {
        var lines: [String] = []
        // The conflicting votes of a fork add nothing to its own proof.
        let forks: [FaultReport] = proofs.filter { $0.rule == "fork" }
        let proofs: [FaultReport] = forks.isEmpty ? proofs : forks
        let hasValues: Bool = rounds.contains { !$0.rejections.isEmpty }
        // Nodes can have different proofs of one offense.
        for headline in proofs.map(\.headline).distinct {
            guard let proof = proofs.first(where: { $0.headline == headline }) else { continue }
            lines.append("Proof \(proof.id.hex.prefix(10)): \(views.naming(headline)).")
            if !hasValues {
                lines.append(
                    Self.spellingOutRules(
                        views.naming("  \(proof.rule): expected \(proof.expected), found \(proof.found)")))
            }
        }
        return lines
    }

    /// Replaces codes such as E4, whose capital letter no hash or name has.
    private static func spellingOutRules(_ text: String) -> String {
        Contradiction.allCases.reduce(text) { text, rule in
            let name: String =
                switch rule {
                case .doubleCommit: "double commit"
                case .doublePrepare: "double prepare"
                case .crossVote: "prepare and commit for different blocks"
                case .amnesia: "amnesia"
                case .doubleRoundChange: "double round change"
                case .doubleProposal: "double proposal"
                }
            return text.replacing(rule.rawValue, with: name)
        }
    }

    private var conclusion: [String] {
        let reason: String = diagnosis?.reason.map { ": \($0)" } ?? ""
        let stop: String? = network.branches.map { "Two blocks were sealed at \($0.place)." } ?? network.stopSentence
        // The reason names the sides of a partition, none of which is more cut off than the others.
        let sides: [[String]] = diagnosis.flatMap { $0.isPartitioned && $0.sides.count > 1 ? $0.sides : nil } ?? []
        let unavailable: [String] =
            diagnosis?.unavailable.filter { !sides.joined().contains($0.node) }.map { "\($0.node) (\($0.reason))" }
            ?? []
        let absent: [String] = unavailable.isEmpty ? [] : ["Cannot vote: \(unavailable.enumeration)."]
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
                "Block \(height) cannot be sealed\(reason).",
                "Its committee (\(committee.listing)) is the same in every round.",
            ] + absent
        case .voting: return ["Block \(height) is not sealed yet\(reason)."] + absent
        case .waiting: return ["Block \(height) has not been proposed. The latest block is \(network.head ?? 0)."]
        }
    }

}
