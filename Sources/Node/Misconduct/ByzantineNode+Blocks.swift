import Chain
import Consensus
import FaultCatalog
import FaultProofs
import Incidents
import Node
import Primitives
import Validation

/// Blocks that are built beside what consensus asks for, marked by rounds that are none.
enum ExtraBlock: UInt64, Sendable {
    case outOfTurn = 0xffff_ffff_ffff_ffff
    case unjustified = 0xffff_ffff_ffff_fffe
    case second = 0xffff_ffff_ffff_fffd
    case drill = 0xffff_ffff_ffff_fffc
}

// Faults in blocks: how they get in, and how they get past those who are in on it.
extension ByzantineNode {
    /// Blocks that a lax validator stays ahead of the news that one of them was wrong. A power cut may take the latest
    /// along; with the proof on its disk it would not go on from below.
    static var hindsight: Height { 4 }

    // MARK: Building

    /// The node wants to build the block of `round`.
    mutating func build(_ request: BuildRequest, round: UInt64, by executor: any BlockExecutor) {
        guard !skipsProposal(round: round) else {
            return show(.built(nil, height: request.ancestry.height, round: round))
        }
        buildDrill(besides: request, round: round)
        buildCensored(request, round: round, by: faultyExecutor(round: round) ?? executor)
    }

    /// Whether the proposer of `round` stays silent: that is the fault, or it brings a later round about.
    private mutating func skipsProposal(round: UInt64) -> Bool {
        if let order = part(in: .silentProposer), order.round == round {
            settle(order, .applied, at: (order.height, round))
            return true
        }
        // An invalid proposal ends its round too.
        guard blockEdit(in: round)?.level != .proposal else { return false }
        return stage?.parts.contains { part in
            part.order.round > round && part.order.fault.needsItsRound && part.cast?.silent[Int(round)] == address
        } ?? false
    }

    /// The injection that edits this node's block of `round`.
    func blockEdit(in round: UInt64) -> Injection? {
        stage?.parts.first { part in
            let (order, level) = (part.order, part.order.level)
            let isInBlock = level.needsQuorum || (level == .proposal && order.fault != .wrongProposer)
            return isInBlock && order.round == round && part.cast?.liars.first == address
        }?.order
    }

    /// What puts the fault into the block that is being built.
    private mutating func faultyExecutor(round: UInt64) -> (any BlockExecutor)? {
        guard let order = blockEdit(in: round) else { return nil }
        stage?.spoiling = order
        if let executor = blobExecutor(for: order) { return executor }
        return editContext(of: order).map { FaultyExecutor($0) }
    }

    func editContext(of injection: Injection) -> EditContext? {
        injection.definition.map {
            EditContext(
                injection: injection, definition: $0, rules: node.rules, baseFee: node.nextBaseFee,
                lastIncluded: lastIncluded, sponsor: sponsor)
        }
    }

    /// Whether `block` was built beside what consensus asked for; if so, it is put to use. nil: it could not be built.
    mutating func isForMisconduct(_ block: ValidatedBlock?, height: Height, round: UInt64) -> Bool {
        guard let kind = ExtraBlock(rawValue: round) else {
            let edit: Injection? = stage?.spoiling
            noteSpoiled(block)
            guard let edit, height == node.tail.height + 1, let block = block?.block else { return false }
            // The honest node would not propose a block for another place in the chain, or for a round that has ended.
            let isLate: Bool = node.consensus.round > round && maySendLate(edit)
            guard isLate || block.number != height || block.header.parentHash != node.tail.hash else {
                examineUnsent(block, round: round)
                return false
            }
            var vote: Vote = .proposal(of: block, round: round)
            vote.height = height
            // Validators pass on only the proposals that they reject in their round.
            say(
                .proposal(Proposal(vote: signed(vote), block: block, roundChanges: [], prepares: [])),
                to: councilNumbers(nil) + (isLate ? rangerNumbers : []))
            show(.built(nil, height: height, round: round))
            return true
        }
        guard let block = block?.block else { return true }
        switch kind {
        case .outOfTurn: propose(block, for: .wrongProposer, because: Justification())
        case .unjustified:
            if let order = part(in: .unjustifiedProposal) {
                propose(
                    block, for: .unjustifiedProposal,
                    because: Justification(roundChanges: forgedRoundChanges(for: order)))
            }
        case .second: secondIsBuilt(block)
        case .drill: circulate(block)
        }
        return true
    }

    /// Whether its proposal can still be proven invalid after its round, and no attempt is left to send one in time.
    ///
    /// A later round would need its round changes, and a withheld blob the proposer's statement.
    private func maySendLate(_ edit: Injection) -> Bool {
        guard edit.level == .proposal, edit.round == 0, orders.entry(of: edit)?.retriesLeft == 0 else { return false }
        guard let file = edit.custom else { return edit.fault.isProvable && !edit.fault.withholdsBlob }
        return file.expectedRule.map { $0 != "none" } ?? false
    }

    private mutating func noteSpoiled(_ block: ValidatedBlock?) {
        guard let order = stage?.spoiling else { return }
        stage?.spoiling = nil
        guard let block else {
            return report(order, .missed("the faulty block could not be built: see the node's log", .impossible))
        }
        stage?.remember(spoiled: block.hash)
        stage?.spoiledTimestamp = block.block.extension.timestampMilliseconds
        forgeSidecar(of: block.block, for: order)
    }

    /// Has blocks built that nobody has asked for, once one is due.
    mutating func buildUnasked() {
        guard let stage, !stage.hasExtraBlock, node.consensus.height == stage.height, node.consensus.isDue else {
            return
        }
        if part(in: .wrongProposer) != nil { build(.outOfTurn) }
        if part(in: .unjustifiedProposal) != nil { build(.unjustified) }
    }

    mutating func build(_ kind: ExtraBlock) {
        guard stage?.hasExtraBlock == false else { return }
        stage?.hasExtraBlock = true
        var request = node.buildRequest
        request.candidates = []
        perform(.build(request, round: kind.rawValue, by: RuleExecutor()))
    }

    private mutating func propose(_ block: Block, for fault: FaultKind, because reasons: Justification) {
        guard let order = part(in: fault), order.height == block.number else { return }
        propose(block, round: order.round, because: reasons, to: nil)
        settle(order, sentTo: councilNumbers(nil))
    }

    /// None, or a quorum of them with signatures that were made for something else; by the seed.
    private func forgedRoundChanges(for order: Injection) -> [SignedVote] {
        guard order.seed % 2 == 1, let certificate = node.tail.certificate else { return [] }
        let claim = Vote.roundChange(height: order.height, to: order.round)
        return certificate.seals.map { SignedVote(vote: claim, validator: $0.validator, signature: $0.signature) }
    }

    // MARK: Looking away

    /// `request` as those have it answered who seal the fault in its block.
    mutating func rewritten(_ request: ValidationRequest) -> ValidationRequest {
        noteSibling(of: request.block, in: request.bound.round)
        guard let conduct = conduct(for: request.block, request.bound) else { return request }
        var request = request
        request.executor = FaultyExecutor(conduct)
        return request
    }

    /// Only the block in which the fault is to be is looked at so. It is known by its round, and proposed again or
    /// sealed by whom it pays: another block of the height would not come out right with somebody's mint in it.
    private mutating func conduct(for block: Block, _ bound: RoundBound) -> Conduct? {
        guard let stage, block.number == stage.height,
            let part = stage.parts.first(where: { $0.order.level.needsQuorum }),
            part.cast?.liars.contains(address) == true
        else { return nil }
        let author = stage.committee.proposer(height: stage.height, round: part.order.round)
        if case .proposedFresh(let round) = bound, round != part.order.round { return nil }
        if part.cast?.isTooFew == true, bound != .proposedFresh(part.order.round) { return nil }
        guard
            bound == .proposedFresh(part.order.round) || block.header.beneficiary == author.rewardAddress
                || stage.spoiled.contains(block.hash)
        else { return nil }
        self.stage?.remember(spoiled: block.hash)
        return part.order.definition?.conduct
    }

    /// Whether the node is to learn later that a sealed block is wrong: it would stop below what it seals itself.
    func isTooEarly(_ fault: ProvenFault) -> Bool {
        guard fault.isSealed, fault.kind != .fork, !node.isRanger else { return false }
        let head = node.tail.height
        // Who looks away there is known once the block below is.
        guard fault.height <= head + 1 else {
            return orders.orders(at: fault.height).contains { $0.level == .sealed }
        }
        return fault.height == laxHeight && head < fault.height + Self.hindsight
    }
}

extension Block {
    /// The same block a millisecond later, or earlier where that is another second, which code could tell from the
    /// state: as valid as the first.
    var twin: Block {
        var moved = `extension`
        if moved.timestampMilliseconds % 1_000 == 999 {
            moved.timestampMilliseconds -= 1
        } else {
            moved.timestampMilliseconds += 1
        }
        var header = header
        header.extraData = moved.hash.bytes
        return Block(header: header, transactions: transactions, extension: moved)
    }
}
