public import Chain
public import FaultCatalog
import Node
public import Primitives

// Which orders to misbehave can be carried out at all.
extension ByzantineNode {
    /// Orders for heights further ahead than this are refused.
    private static var reach: Height { 1_000_000 }

    /// Why `injection` would come to nothing, or nil.
    ///
    /// - Parameter rewards: Those at its height. Nil for those of the genesis.
    public func refusal(of injection: Injection, under rewards: RewardTerms? = nil) -> String? {
        if let reason = refusalOfForm(injection) { return reason }
        if injection.fault == .wrongReward, !paysProposer(under: rewards ?? RewardTerms(node.rules)) {
            return "proposers of this chain get no block reward, and this fault does not redirect tips"
        }
        return refusalOfTime(injection) ?? refusalOfColluders(injection) ?? refusalOfPeople(injection)
            ?? refusalOfClash(injection)
    }

    /// Whether the calls that end a block pay its proposer. In an economy, they also divide the fees.
    private func paysProposer(under rewards: RewardTerms) -> Bool {
        let rules: ChainRules = node.rules
        if rules.rewardToken != nil { return true }
        guard rules.economy == nil else { return !rewards.blockReward.isZero || !rules.hasFixedBaseFee }
        return !rewards.blockReward.isZero && rewards.split.proposer > 0
    }

    private func refusalOfForm(_ order: Injection) -> String? {
        let fault = order.fault
        guard fault.levels.contains(order.level) else {
            let known = fault.levels.map(\.nameAndCode).joined(separator: " or ")
            return "\(order.name) supports level \(known), not \(order.level.nameAndCode)"
        }
        guard fault.rounds.contains(order.round) else {
            let (low, high) = (fault.rounds.lowerBound, fault.rounds.upperBound)
            return "\(order.name) can only be injected in round \(low)\(low == high ? "" : " to \(high)"), "
                + "not \(order.round)"
        }
        if order.repeats, !fault.row.mayRepeat(at: order.level) {
            return "only a fault of one validator that leaves the chain live can repeat: use level proposal for a block"
        }
        if fault == .custom { return refusalOfFile(order) }
        if fault == .censorship { return refusalOfCensorship(order) }
        let rules = node.rules
        if fault.needsBlobs, rules.blobs == nil { return "blob transactions are not enabled on this chain" }
        if fault.row.requires == .blobSender, sponsor == nil {
            return "this fault needs a development account to send a blob, but this node has none unlocked"
        }
        guard fault.row.requires == .feePayer else { return nil }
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
        return file.refusal(on: node.rules) ?? file.refusal(of: order.level)
    }

    private func refusalOfTime(_ order: Injection) -> String? {
        if order.repeats,
            orders.ahead.contains(where: {
                $0.repeats && $0.slack > 0 && $0.id != order.id && $0.actor == order.actor && $0.clashes(with: order)
            })
        {
            return "another fault already repeats in the same turns; cancel it first"
        }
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
                "there is nothing to replay: the latest blocks have no transaction; send one first"
        }
        return nil
    }

    private func refusalOfColluders(_ order: Injection) -> String? {
        guard let colluders = order.colluders else { return nil }
        if let problem = order.level.problemWithColluders(of: order.custom) { return problem }
        let (council, size): (Council, Int) = (
            node.council(at: order.height), node.committee(at: order.height, parent: node.tail.hash).count
        )
        if let outsider = colluders.members.first(where: { council.member($0) == nil }) {
            return "the colluder \(outsider.short) is not a validator of the council"
        }
        guard (1...size).contains(colluders.count) else {
            return "the committee has \(size.counted("validator")), so there cannot be \(colluders.count) colluders"
        }
        guard case .named(let members) = colluders else { return nil }
        if members.distinct.count < members.count { return "a colluder is listed more than once" }
        return order.actor.map(members.contains) == true ? nil : "the selected node must be one of the colluders"
    }

    private func refusalOfPeople(_ order: Injection) -> String? {
        let (fault, members) = (order.fault, node.council(at: order.height).members)
        let isMember = order.actor.map { actor in members.contains { $0.address == actor } }
        if fault == .lyingRanger {
            return isMember == true
                ? "\(order.name) can only be injected into a ranger, but the selected node is a validator" : nil
        }
        if isMember == false {
            return "\(order.name) can only be injected into a validator, but the selected node is not one"
        }
        let committee = node.committee(at: order.height, parent: node.tail.hash)
        if order.level == .fork, committee.faultTolerance == 0 {
            return
                "a committee of \(committee.count) cannot be forked by fewer validators than its quorum of \(committee.quorum)"
        }
        if order.level == .proposal || fault == .equivocatingProposer, committee.count < 2 {
            return "a council of one has no other validator to detect this fault"
        }
        if fault == .tooFewSeals, committee.quorum < 2 { return "one seal is enough in a council of one" }
        if fault == .silentValidator, committee.count - 1 < committee.quorum {
            return
                "a council of \(committee.count) needs every vote: a silent validator would halt the chain permanently"
        }
        // A drawn committee is known only for the next height. The injection meets it when its turn comes.
        let isKnown: Bool = committee.count == members.count || order.slack == 0 && order.height == node.tail.height + 1
        return isKnown ? order.obstacle(in: committee) : nil
    }

    /// A repeating fault leaves a turn to others, and a new attempt replaces the earlier one.
    package func refusalOfClash(_ order: Injection) -> String? {
        let clash = orders.orders(at: order.height).first { other in
            !order.repeats && !(other.repeats && other.slack > 0) && (order.isPlanted || other.id != order.id)
                && order.clashes(with: other)
        }
        return clash.map { "\($0.name) is already scheduled for height \(order.height)" }
    }

    /// Whether the committee of a later height cannot be known yet.
    public var drawsCommittees: Bool {
        !node.council(at: node.tail.height + 1).isItsOwnCommittee(sizeMax: node.rules.committeeSizeMax)
    }

    /// The first height at which `injection` can occur, as far as the committees are known.
    public func effectiveHeight(of injection: Injection) -> Height {
        guard injection.slack > 0 || injection.actor != nil && injection.fault.isByProposer, !drawsCommittees,
            injection.fault != .lyingRanger, injection.height <= node.tail.height + Self.reach,
            injection.round <= FaultKind.roundMax
        else { return injection.height }
        let committee = node.committee(at: injection.height, parent: node.tail.hash)
        let heights = injection.height..<injection.height + Height(committee.count)
        return heights.first { injection.moved(to: $0).obstacle(in: committee) == nil } ?? injection.height
    }
}

extension FaultLevel {
    /// Why a fault of this level, with this file, cannot be given colluders. Nil if it can.
    public func problemWithColluders(of file: FaultDefinition?) -> String? {
        guard takesColluders else { return "only the levels sealed, availability and fork take colluders, not \(name)" }
        return file?.signers.isEmpty == false ? "a fault file with signers has chosen its colluders already" : nil
    }

    fileprivate var nameAndCode: String { "\(name) (\(rawValue))" }
}
