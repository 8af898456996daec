import ABI
import Chain
public import Primitives

/// What logs of an economy's contracts tell of money that was lost, found or given back. Amounts are in peb.
public enum EconomyEvent: Hashable, Sendable {
    /// Somebody guilty has lost all it had at stake.
    case convicted(finder: Address, rule: String, height: Height, guilty: [Address], lost: UInt256, toFinder: UInt256)
    /// A ranger has shown that it had executed a block that was drawn.
    case watched(ranger: Address)
    case drillOpened(member: Address, height: Height, block: Hash32)
    case drillFlagged(ranger: Address, block: Hash32)
    /// A stake, what it has brought, or a bond.
    case paidOut(to: Address, UInt256)

    /// nil where the log tells of something else.
    public init?(from contract: Address, topics: [Hash32], data: Bytes) {
        // Any contract can emit an event with the same topics.
        guard [SystemAddress.rangers, SystemAddress.staking, SystemAddress.contributions].contains(contract) else {
            return nil
        }
        if let (finder, rule, height, guilty, lost, toFinder) = try? Rangers.convicted.decode(
            topics: topics, data: data)
        {
            self = .convicted(
                finder: finder, rule: rule, height: height, guilty: guilty, lost: lost, toFinder: toFinder)
        } else if let (ranger, _, _) = try? Rangers.watched.decode(topics: topics, data: data) {
            self = .watched(ranger: ranger)
        } else if let (member, height, block) = try? Rangers.drillOpened.decode(topics: topics, data: data) {
            self = .drillOpened(member: member, height: height, block: block)
        } else if let (ranger, block) = try? Rangers.drillFlagged.decode(topics: topics, data: data) {
            self = .drillFlagged(ranger: ranger, block: block)
        } else if let (ranger, bond) = try? Rangers.bondReturned.decode(topics: topics, data: data) {
            self = .paidOut(to: ranger, bond)
        } else if let (_, recipient, amount) = try? Staking.withdrawn.decode(topics: topics, data: data) {
            self = .paidOut(to: recipient, amount)
        } else if let (_, owner, amount) = try? Staking.collected.decode(topics: topics, data: data) {
            self = .paidOut(to: owner, amount)
        } else {
            return nil
        }
    }
}
