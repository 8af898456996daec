import Chain
import Node
public import Primitives

// Which orders to misbehave can be carried out at all.
extension ByzantineNode {
    /// Orders for heights further ahead than this are refused.
    private static var reach: Height { 1_000_000 }

    /// Why `injection` would come to nothing, or nil.
    public func refusal(of injection: Injection) -> String? {
        refusalOfForm(injection) ?? refusalOfTime(injection) ?? refusalOfPeople(injection) ?? refusalOfClash(injection)
    }

    private func refusalOfForm(_ order: Injection) -> String? {
        let fault = order.fault
        guard fault.levels.contains(order.level) else {
            let known = fault.levels.map(\.rawValue).joined(separator: ", ")
            return "\(fault.rawValue) has level \(known), not \(order.level.rawValue)"
        }
        guard fault.rounds.contains(order.round) else {
            let (low, high) = (fault.rounds.lowerBound, fault.rounds.upperBound)
            return "\(fault.rawValue) can be committed in round \(low)\(low == high ? "" : " to \(high)"), "
                + "not \(order.round)"
        }
        let rules = node.rules
        if fault == .wrongReward, rules.blockReward.isZero, rules.hasFixedBaseFee {
            return "blocks of this chain pay nobody, so there is nothing to take"
        }
        guard fault.takesFeePayer else { return nil }
        guard rules.hasKlaytnTransactions else { return "this chain was made without Klaytn's transactions" }
        return sponsor == nil ? "it takes a development account as fee payer, and this node signs for none" : nil
    }

    private func refusalOfTime(_ order: Injection) -> String? {
        if orders.isFull { return "\(OrderBook.aheadMax) faults are waiting already" }
        if order.fault == .lyingRanger {
            let isMine = node.isRanger && (order.actor == nil || order.actor == address)
            return isMine ? reasonNotToLie : nil
        }
        let head = node.tail.height
        if order.height <= head { return "height \(order.height) is sealed already: the head is \(head)" }
        if order.height > head + Self.reach {
            return "height \(order.height) is too far away: at most \(Self.reach) blocks ahead"
        }
        if order.fault == .nonceReplay, !node.isRanger, lastIncluded == nil {
            return
                "there is nothing to replay: no transaction has been included since this node started; send one first"
        }
        return nil
    }

    private func refusalOfPeople(_ order: Injection) -> String? {
        let (fault, members) = (order.fault, node.council(at: order.height).members)
        let isMember = order.actor.map { actor in members.contains { $0.address == actor } }
        if fault == .lyingRanger {
            return isMember == true
                ? "only a ranger can commit \(fault.rawValue), and the node that was named is a validator" : nil
        }
        if isMember == false {
            return "only a validator can commit \(fault.rawValue), and the node that was named is none"
        }
        let committee = node.committee(at: order.height, parent: node.tail.hash)
        // A committee below the whole council is drawn later; then who is named may have no seat, which is reported.
        if committee.count == members.count || order.level == .fork, InjectionCast(order, in: committee) == nil {
            return
                "a committee of \(committee.count), \(committee.quorum) of whom must agree, cannot be forked by fewer"
        }
        if order.level == .proposal || fault == .equivocatingProposer, committee.count < 2 {
            return "in a council of one nobody is there to notice"
        }
        if fault == .silentValidator, committee.count - 1 < committee.quorum {
            return "a council of \(committee.count) needs every vote: without one of them it would stop for good"
        }
        return nil
    }

    /// One block of a round has room for one fault, and a lax quorum or a fork takes up a height.
    private func refusalOfClash(_ order: Injection) -> String? {
        let clash = orders.orders(at: order.height).first { other in
            guard other != order else { return true }
            if order.level == .fork || other.level == .fork { return true }
            if order.level == .sealed, other.level == .sealed { return true }
            return order.fault.isByProposer && other.fault.isByProposer && order.round == other.round
        }
        return clash.map { "\($0.fault.rawValue) is to happen at height \(order.height) already" }
    }

    /// The height at which `injection` takes effect: for faults of a proposer, its actor's next turn.
    public func effectiveHeight(of injection: Injection) -> Height {
        guard let actor = injection.actor, injection.fault.isByProposer,
            injection.height <= node.tail.height + Self.reach
        else { return injection.height }
        let committee = node.committee(at: injection.height, parent: node.tail.hash)
        let heights = injection.height..<injection.height + Height(committee.count)
        return heights.first { committee.proposer(height: $0, round: injection.round).address == actor }
            ?? injection.height
    }
}
