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
            return "\(fault.rawValue) supports level \(known), not \(order.level.rawValue)"
        }
        guard fault.rounds.contains(order.round) else {
            let (low, high) = (fault.rounds.lowerBound, fault.rounds.upperBound)
            return "\(fault.rawValue) can only be injected in round \(low)\(low == high ? "" : " to \(high)"), "
                + "not \(order.round)"
        }
        if fault == .custom { return refusalOfFile(order) }
        let rules = node.rules
        if fault == .wrongReward, rules.blockReward.isZero, rules.hasFixedBaseFee {
            return "this chain pays no block rewards or fees, so there is no reward to redirect"
        }
        guard fault.takesFeePayer else { return nil }
        guard rules.hasKlaytnTransactions else { return "Klaytn transaction types are not enabled on this chain" }
        return sponsor == nil
            ? "this fault needs a development account as fee payer, but this node has none unlocked" : nil
    }

    private func refusalOfFile(_ order: Injection) -> String? {
        guard let file = order.custom else { return "a custom fault needs edits or message rules" }
        if let signer = file.signers.first(where: { signer in
            signer.roundsLater == nil
                && !node.council(at: order.height).members.contains { $0.address.hex == signer.text }
        }) {
            return "signers: \(signer.text.debugDescription) is not the address of a validator"
        }
        if sponsor == nil, file.transactions.contains(where: \.needsSponsor) {
            return "this fault needs a development account, but this node has none unlocked"
        }
        return file.refusal(of: order.level)
    }

    private func refusalOfTime(_ order: Injection) -> String? {
        if orders.isFull { return "the maximum of \(OrderBook.aheadMax.grouped) faults is already scheduled" }
        if order.fault == .lyingRanger {
            let isMine = node.isRanger && (order.actor == nil || order.actor == address)
            return isMine ? reasonNotToLie : nil
        }
        let head = node.tail.height
        if order.height <= head { return "height \(order.height) is already sealed: the head is \(head)" }
        if order.height > head + Self.reach {
            return "height \(order.height) is too far ahead: the maximum is \(Self.reach.grouped) blocks after the head"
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
                ? "\(fault.rawValue) can only be injected into a ranger, but the selected node is a validator" : nil
        }
        if isMember == false {
            return "\(fault.rawValue) can only be injected into a validator, but the selected node is not one"
        }
        let committee = node.committee(at: order.height, parent: node.tail.hash)
        // A committee below the whole council is drawn later; then who is named may have no seat, which is reported.
        if committee.count == members.count || order.level == .fork, InjectionCast(order, in: committee) == nil {
            return
                "a committee of \(committee.count) cannot be forked by fewer validators than its quorum of \(committee.quorum)"
        }
        if order.level == .proposal || fault == .equivocatingProposer, committee.count < 2 {
            return "a council of one has no other validator to detect this fault"
        }
        if fault == .silentValidator, committee.count - 1 < committee.quorum {
            return
                "a council of \(committee.count) needs every vote: a silent validator would halt the chain permanently"
        }
        return nil
    }

    /// One block of a round has room for one fault, and a lax quorum or a fork takes up a height.
    package func refusalOfClash(_ order: Injection) -> String? {
        let clash = orders.orders(at: order.height).first { other in
            guard other != order else { return true }
            if order.level == .fork || other.level == .fork { return true }
            if order.level == .sealed, other.level == .sealed { return true }
            return order.fault.isByProposer && other.fault.isByProposer && order.round == other.round
        }
        return clash.map { "\($0.fault.rawValue) is already scheduled for height \(order.height)" }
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
