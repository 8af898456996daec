import Chain
import Consensus
import FaultCatalog
import Incidents
public import Node
public import Primitives
import Validation

/// What was ordered for the height above the head, and what has come of it so far.
struct Stage: Sendable {
    struct Part: Sendable {
        let order: Injection
        /// nil where the committee has nobody to play it.
        let cast: InjectionCast?
    }

    /// Spoiled blocks of one height that are remembered; there is one a round.
    static let spoiledMax = 16
    static let ignoredTimeoutsMax: Int = 3
    static let roundExtension: Duration = .seconds(1)

    let height: Height
    let committee: Committee
    var parts: [Part] = []
    /// The order whose fault is being put into a block.
    var spoiling: Injection?
    /// Blocks of this height that have a fault in them on purpose.
    private(set) var spoiled: [Hash32] = []
    /// Whether a block was asked for beside what consensus asks for: one a height.
    var hasExtraBlock = false
    /// Whether this node has sent a proposal for one of `spoiled`.
    var hasProposedSpoiled: Bool = false
    /// Whether it has kept a vote to itself. A node that only catches up with the height has none.
    var hasWithheldVote: Bool = false
    var ignoredTimeouts: Int = 0
    /// That of the faulty block that this node has built, in milliseconds.
    var spoiledTimestamp: UInt64?

    mutating func remember(spoiled block: Hash32) {
        if !spoiled.contains(block), spoiled.count < Self.spoiledMax { spoiled.append(block) }
    }
}

// Orders: when their height comes, who plays what, and what became of them.
extension ByzantineNode {
    mutating func take(_ order: Injection) {
        // After a restart, it resumes at the next height.
        let order: Injection = order.slack > 0 ? order.moved(to: max(order.height, node.tail.height + 1)) : order
        if !order.isPlanted { withdraw(because: "a later attempt has replaced it") { $0.id == order.id } }
        guard orders.take(order, at: address, in: era) else { return }
        remark("fault injection scheduled: \(order.fault.rawValue) at height \(order.height)")
        if order.fault == .lyingRanger { return takeRangersPart(in: order) }
        guard !node.isRanger else { return settle(order, .bystander) }
        if order.fault == .censorship { return beginCensorship(order) }
        guard order.height > node.tail.height else {
            return settle(
                order, .missed("height \(order.height) was sealed before the injection request arrived", .timing))
        }
        orders.keep(order)
        setStage()
    }

    /// The validator without which the fault does not start. Only a guess if the committee is still to be drawn.
    public func initiator(of order: Injection) -> Address? {
        let cast: InjectionCast? = InjectionCast(order, in: node.committee(at: order.height, parent: node.tail.hash))
        return cast?.silent.first ?? cast?.liars.first
    }

    /// Whether this node is the initiator, and the block is already being built or voted on.
    public func isTooLateToInitiate(_ order: Injection) -> Bool {
        if order.fault == .censorship { return false }
        // A vote can also be contradicted afterwards.
        if order.round == 0, order.fault == .doubleCommit || order.fault == .amnesia { return false }
        return node.consensus.height == order.height && node.consensus.round == 0 && node.consensus.isUnderWay
            && initiator(of: order) == address && order.obstacle(in: node.consensus.committee) == nil
    }

    /// Reports a new order as missed, because it `isTooLateToInitiate`.
    ///
    /// Not for an order that is restored after a restart: its quorum may have prepared the block.
    public mutating func declineAsLate(_ order: Injection) {
        guard orders.take(order, at: address, in: era) else { return }
        _ = orders.settle(
            order, .missed("block \(order.height) was proposed before the injection request arrived", .timing))
    }

    private mutating func takeRangersPart(in order: Injection) {
        guard node.isRanger, order.actor == nil || order.actor == address else { return settle(order, .bystander) }
        guard lie(seed: order.seed) else {
            return settle(order, .missed("this ranger has not yet received a vote that it could forge", .timing))
        }
        orders.update(order) { [address] in $0.culprits = [address] }
        settle(order, .applied, at: (node.tail.height, 0))
    }

    /// Finds out who plays what at the next height. Whoever plays nothing says so.
    private mutating func setStage() {
        let height = node.tail.height + 1
        let due = orders.orders(at: height)
        guard !due.isEmpty else { return stage = nil }
        var stage =
            self.stage.flatMap { $0.height == height ? $0 : nil }
            ?? Stage(height: height, committee: node.committee(at: height, parent: node.tail.hash))
        let new: [Injection] = due.filter { order in !stage.parts.contains { $0.order == order } }
        // Injections with a fixed height go first, and repeating ones last.
        for candidate in new.sorted(by: { ($0.slack, $0.id) < ($1.slack, $1.id) }) {
            guard let order = place(candidate, on: stage) else { continue }
            let cast = InjectionCast(order, in: stage.committee)
            stage.parts.append(Stage.Part(order: order, cast: cast))
            activateRules(of: order, in: stage.committee)
            guard let cast else { continue }
            if !cast.liars.contains(address) {
                settle(order, .bystander)
            } else if order.level == .sealed, !cast.isTooFew {
                laxHeight = height
            } else if order.fault == .silentValidator {
                silentHeights = silentHeights.suffix(OrderBook.turnsMax) + [height]
            }
        }
        self.stage = stage
        stageFork()
    }

    /// Fixes an injection to the height of `stage`. Returns nil if it cannot occur there, and has moved on or ended.
    private mutating func place(_ order: Injection, on stage: Stage) -> Injection? {
        var (fixed, next): (Injection, Injection) = (order, order.moved(to: order.height + 1))
        (fixed.slack, next.slack) = (0, order.repeats ? .max : order.slack - min(1, order.slack))
        let obstacle: String? = order.obstacle(in: stage.committee)
        let mustMove: Bool =
            obstacle == nil
            ? stage.parts.contains { $0.order.clashes(with: order) } : mayOccurLater(order, after: stage)
        if order.slack > 0, mustMove {
            orders.replace(order, by: next)
            return nil
        }
        if let obstacle, !order.isPlanted {
            report(order, .missed(obstacle, .impossible))
            orders.withdraw(order)
            return nil
        }
        orders.replace(order, by: fixed)
        let culprits: [Address] = fixed.culprits(in: stage.committee) { member in
            member == address ? node.name : node.peers.first { $0.address == member }?.hello?.name ?? ""
        }
        let cast: InjectionCast? = .init(fixed, in: stage.committee)
        orders.update(fixed) { ($0.culprits, $0.silenced, $0.needed) = (culprits, cast?.silent ?? [], cast?.needed) }
        if order.repeats, orders.take(next, at: address, in: era) { orders.keep(next) }
        return fixed
    }

    /// False if the council has changed so that no later height can have the fault.
    private func mayOccurLater(_ order: Injection, after stage: Stage) -> Bool {
        let council: Committee = node.council(at: stage.height).whole
        guard council.count == stage.committee.count else { return order.actor.map(council.contains) ?? true }
        return (1...Height(council.count)).contains { order.moved(to: order.height + $0).obstacle(in: council) == nil }
    }

    /// The order to commit `fault` at the next height, if it is this validator's part.
    func part(in fault: FaultKind) -> Injection? {
        stage?.parts.first { $0.order.fault == fault && $0.cast?.liars.contains(address) == true }?.order
    }

    /// Whether to ignore the round's timeout. A colluding quorum needs all of its members, so it waits for a slow one.
    mutating func extendsRound() -> Bool {
        guard let stage, stage.height == node.consensus.height, stage.ignoredTimeouts < Stage.ignoredTimeoutsMax,
            stage.parts.contains(where: {
                $0.order.level.needsQuorum && $0.order.round == node.consensus.round && orders.isWaiting($0.order)
                    && $0.cast?.liars.contains(address) == true && $0.cast?.isTooFew == false
            })
        else { return false }
        self.stage?.ignoredTimeouts += 1
        perform(.setTimer(.round, after: Stage.roundExtension))
        return true
    }

    /// Whether to drop a round change that could end the round of a sealed fault.
    ///
    /// In councils of 6, 9, 12 and so on, the validators outside a quorum are enough to take it to the next round.
    func ignores(_ message: Message) -> Bool {
        guard case .roundChange(let change) = message, case let committee = node.consensus.committee,
            committee.count - committee.quorum > committee.faultTolerance
        else { return false }
        return orders.orders(at: change.vote.vote.height).contains { order in
            order.level.needsQuorum && order.round + 1 == change.vote.vote.round && orders.isWaiting(order)
                && orders.record(of: order)?.culprits?.contains(change.vote.validator) != true
                && order.colluders?.count ?? .max >= committee.quorum
        }
    }

    // MARK: What becomes of them

    /// Whether this node may already have signed something for it. Silence can end at any time.
    private func hasBegun(_ order: Injection) -> Bool {
        guard let stage, stage.height == order.height, order.fault != .silentValidator else { return false }
        let consensus: QBFT = node.consensus
        guard consensus.height == order.height, consensus.round >= order.round else { return stage.hasExtraBlock }
        // After a restart, only the restored votes show that the round was under way.
        return stage.hasExtraBlock || consensus.isUnderWay || consensus.prepared != nil || !consensus.said.isEmpty
    }

    private mutating func withdraw(because reason: String, where isMeant: (Injection) -> Bool) {
        for order in orders.ahead where isMeant(order) && !hasBegun(order) {
            report(order, .missed(reason, .cancelled))
            orders.withdraw(order)
            guard let part = stage?.parts.first(where: { $0.order == order }) else { continue }
            stage?.parts.removeAll { $0.order == order }
            if order.level == .fork { (fork, parted) = (nil, nil) }
            guard part.cast?.liars.contains(address) == true else { continue }
            if order.level == .sealed { laxHeight = nil }
            if order.fault == .silentValidator { silentHeights.removeAll { $0 == order.height } }
        }
        endCensorship(because: reason, where: isMeant)
        // Message rules can stall their height, so they end even if they have begun.
        for active in activeRules where isMeant(active.injection) {
            report(active.injection, .missed(reason, .cancelled))
        }
        activeRules.removeAll { isMeant($0.injection) }
    }

    /// Withdraws every order that has not begun, and releases withheld blobs. Returns what the host must do.
    ///
    /// - Parameter id: Withdraws only this injection, and releases no blob.
    public mutating func callOff(_ id: UInt64? = nil, at now: Duration) -> [Action] {
        orders.cancelRetries(of: id)
        if id == nil { releaseBlobs() }
        withdraw(because: "the injection was cancelled") { $0.id == id ?? $0.id }
        return act(at: now)
    }

    mutating func settle(_ order: Injection, _ status: InjectionRecord.Status, at turn: OrderBook.Turn? = nil) {
        guard let index = activeRules.firstIndex(where: { $0.injection == order }) else {
            return report(order, status, at: turn)
        }
        if case .missed = status { report(order, status) } else { activeRules[index].isLastPart = true }
    }

    /// A message that has reached nobody is no fault yet. A peer that has banned this node closes the link before its hello.
    mutating func settle(_ order: Injection, sentTo recipients: [PeerNumber]) {
        guard recipients.contains(where: { peer($0)?.hello != nil }) else {
            return settle(order, .missed("none of the nodes that should get its block was connected to it", .timing))
        }
        settle(order, .applied, at: (order.height, order.round))
    }

    /// - Parameter turn: Where it was applied.
    mutating func report(_ order: Injection, _ status: InjectionRecord.Status, at turn: OrderBook.Turn? = nil) {
        let hasProposed: Bool =
            stage?.height == order.height && stage?.hasProposedSpoiled == true
            || activeRules.contains { $0.injection == order }
        guard orders.settle(order, status, at: turn, hasProposed: hasProposed) else { return }
        let fault: String = order.fault.rawValue
        if let turn { remark("fault injected: \(fault) at height \(turn.height), round \(turn.round)") }
        guard case .missed(let why, let cause) = status else { return }
        remark("fault not injected: \(fault): \(why)")
        if cause == .timing { retry(order) }
    }

    /// Whatever was ordered for the height of `block` has happened by now or never will.
    mutating func headMoved(to block: SealedBlock) {
        for part in stage?.parts ?? [] where part.order.custom?.editsBlock == true {
            orders.update(part.order) { $0.sealedRound = block.certificate.round }
        }
        for part in stage?.parts ?? [] where orders.isWaiting(part.order) && fork?.order != part.order {
            let (status, round): (InjectionRecord.Status, UInt64?) = outcome(of: part, sealed: block)
            if let round {
                contradict(block.hash, in: round, for: part.order)
                // A chosen signer signs even if a quorum was faster.
                if part.order.level == .sealed, part.cast?.isTooFew == false,
                    !block.certificate.signers.contains(address)
                {
                    vote(.commit(height: block.number, round: round, block: block.hash), to: nil)
                }
            }
            settle(part.order, status, at: round.map { (part.order.height, $0) })
        }
        for order in orders.ahead where order.slack > 0 && order.height <= node.tail.height {
            orders.replace(order, by: order.moved(to: node.tail.height + 1))
        }
        for order in orders.ahead where order.height > block.number && order.height <= block.block.lastHeight {
            settle(order, .missed("height \(order.height) is in a run of empty blocks, which nobody proposes", .timing))
        }
        orders.forget(through: block.block.lastHeight)
        if let height = laxHeight, block.number >= height + Self.hindsight { laxHeight = nil }
        reviewFork()
        setStage()
    }

    /// - Returns: The status, and for `applied` its round.
    private func outcome(of part: Stage.Part, sealed block: SealedBlock) -> (InjectionRecord.Status, round: UInt64?) {
        func missed(_ reason: String) -> (InjectionRecord.Status, UInt64?) { (.missed(reason, .timing), nil) }
        let (order, round) = (part.order, block.certificate.round)
        guard let cast = part.cast else {
            return missed("the committee of height \(order.height) has no validator that can cause this fault")
        }
        guard cast.liars.contains(address) else { return (.bystander, nil) }
        // Its block has lost, but this colluder has voted for it.
        if cast.isTooFew, orders.record(of: order)?.blocks.isEmpty == false, stage?.spoiled.isEmpty == false {
            return (.applied, order.round)
        }
        let isDone =
            switch order.fault {
            case .silentValidator: stage?.hasWithheldVote == true
            // Others were faster than this validator's own votes; what it signs now contradicts itself all the same.
            // A validator that is also told to be silent stays silent.
            case .doubleCommit, .amnesia: round >= order.round && !silentHeights.contains(order.height)
            default: order.level.needsQuorum && stage?.spoiled.contains(block.hash) == true
            }
        guard isDone else {
            // The sealed block was built later, so its timestamp should be the higher one.
            if let own = stage?.spoiledTimestamp,
                case let lead = own - min(own, block.block.extension.timestampMilliseconds),
                lead > node.rules.timestampDriftMilliseconds / 2
            {
                return missed("the timestamp of its block was \(lead.grouped) ms ahead of the next proposer's clock")
            }
            let other = round == order.round ? "" : ", not in round \(order.round),"
            return missed(
                "height \(order.height) was sealed in round \(round)\(other) without this node's participation")
        }
        return (.applied, round)
    }
}
