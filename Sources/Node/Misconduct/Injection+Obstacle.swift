import Chain
import FaultCatalog
import Primitives

extension Injection {
    /// Why this committee cannot cause the fault at its height, or nil. Every node reaches the same answer.
    func obstacle(in committee: Committee) -> String? {
        if let actor, !committee.contains(actor) { return "\(actor.short) is not in the committee of height \(height)" }
        let away: [Address] = absent.filter(committee.contains)
        if let missing = colluders?.members.first(where: { !committee.contains($0) || away.contains($0) }) {
            return "the colluder \(missing.short) cannot take part at height \(height)"
        }
        let present: Int = committee.count - away.count
        let needed: Int =
            fault == .silentValidator
            ? committee.quorum + 1 : level == .proposal || fault == .equivocatingProposer ? 2 : 1
        guard present >= needed, let cast = InjectionCast(self, in: committee) else {
            return
                "it needs more than \(present) of the committee's \(committee.count.counted("validator"))"
                + (away.isEmpty ? "" : ", and \(away.map(\.short).enumeration) cannot take part")
        }
        let signers: [NodePattern] = level == .sealed ? custom?.signers ?? [] : []
        if let signer = away.first(where: { node in signers.contains { $0.selects("", node, for: self, in: committee) }
        }) {
            return "the signer \(signer.short) cannot take part"
        }
        for round in roundsNeedingProposer {
            let proposer: Address = committee.proposer(height: height, round: round).address
            if away.contains(proposer) {
                return "\(proposer.short) proposes in round \(round) of height \(height), and cannot take part"
            }
        }
        let proposer: Address = committee.proposer(height: height, round: round).address
        if fault == .wrongProposer, cast.liars.first == proposer {
            return "height \(height) is the turn of \(proposer.short), so its proposal would be valid"
        }
        if fault == .crossRoundFork, colluders != nil, cast.liars.count > 1,
            case let next = committee.proposer(height: height, round: round + 1).address, cast.liars[1] != next
        {
            return "\(next.short) proposes in round \(round + 1) of height \(height), and is no colluder"
        }
        guard let actor, fault.isByProposer, actor != proposer else { return nil }
        return "height \(height) is not the turn of \(actor.short)"
    }

    private var roundsNeedingProposer: [UInt64] {
        let ofRules: [UInt64] = (custom?.messages ?? []).filter { $0.nodes.count == 1 }
            .compactMap { $0.nodes[0].roundsLater }.map { round + $0 }
        if fault == .custom, level == .conduct { return ofRules }
        if fault == .crossRoundFork { return [round, round + 1] }
        return fault.isByProposer || fault == .tooFewSeals ? [round] + ofRules : []
    }

    /// A block has room for one fault, and a colluding quorum or a fork takes up a height.
    func clashes(with other: Injection) -> Bool {
        if level == .fork || other.level == .fork || level.needsQuorum && other.level.needsQuorum { return true }
        guard round == other.round else { return false }
        return fault.isByProposer && other.fault.isByProposer
            || (fault, seed) == (other.fault, other.seed) && actor == other.actor
    }
}
