import Chain
import EconomyContracts
public import Primitives

/// A drill that a member of the council holds, from the idea to the day on which everybody hears of it.
public struct DrillPlan: Sendable {
    /// Known to nobody else until it is over.
    let secret: Hash32
    /// The block in which it was first thought of.
    var since: Height?
    /// Of the wrong block; nil until it is chosen.
    public internal(set) var height: Height?
    /// Whether the chain has the commitment: before that nothing may be circulated.
    public internal(set) var isAnnounced = false
    /// What was circulated.
    var header: Header?

    /// What is wrong with the block.
    public var stateRoot: Hash32 { Drill.stateRoot(secret) }

    /// The same before a height was chosen. Nobody has seen the secret.
    var anew: DrillPlan {
        var plan = DrillPlan(secret: secret)
        plan.since = since
        return plan
    }

    /// One of the next two heights at which the node `member` proposes first, late enough to be announced; nil where lots
    /// are drawn for that.
    static func height(
        for member: Address, after head: Height, in council: Council, _ rules: ChainRules, by secret: Hash32
    ) -> Height? {
        guard council.isItsOwnCommittee(sizeMax: rules.committeeSizeMax) else { return nil }
        let count = Height(council.members.count)
        // Two blocks may pass until the announcement is in one.
        let turns = (head + 4..<head + 4 + 2 * count).filter {
            council.whole.proposer(height: $0, round: 0).address == member
        }
        return turns.isEmpty ? nil : turns[Int(secret.word3 % UInt64(turns.count))]
    }
}
