import Chain
import Consensus
import FaultCatalog
public import Incidents
import Node
public import Primitives

// What a node records about its part in each injection.
extension ByzantineNode {
    /// The block hashes in one record. A culprit signs one or two in each round.
    private static var recordedBlocksMax: Int { 32 }

    public var era: UInt64 { node.eras.latest?.era ?? 0 }

    /// Changes whenever the host must store `injectionRecords` and `durableInjections` before it performs the actions.
    public var injectionRevision: UInt64 { orders.revision }

    /// Each injection with this node's record of it, oldest first. See `OrderBook.settledMax` for how many are kept.
    public var injections: [(injection: Injection, record: InjectionRecord)] {
        orders.entries.map { ($0.injection, $0.record) }
    }

    /// The records to store and to judge by. A miss that will be tried again is not a result, so it counts as waiting.
    public var injectionRecords: [InjectionRecord] {
        orders.entries.map { entry in
            var record: InjectionRecord = entry.record
            if record.miss != nil, missedTurns.contains(entry.injection) { record.status = .waiting }
            return record
        }
    }

    /// The skew of its clock, and the faults in which this node has a part at the next height.
    public func disturbances(skew: Duration) -> [ActiveDisturbance] {
        let staged: [Injection] = stage?.parts.filter { $0.cast?.liars.contains(address) == true }.map(\.order) ?? []
        let named: [Injection] =
            orders.ahead.filter { $0.repeats && $0.actor == address } + censorship.injections.map(\.injection)
        let ruled: [Injection] = activeRules.map(\.injection).filter { $0.height > node.tail.height }
        return (skew == .zero ? [] : [ActiveDisturbance(.skew, amount: skew.milliseconds)])
            + (staged + named + ruled).map { ActiveDisturbance(.fault, fault: $0.name) }
            .distinct
    }

    mutating func recordSending(_ message: Message) {
        guard let signed = message.signedVote, signed.validator == address, signed.vote.block != .zero else { return }
        for entry in orders.entries where entry.injection.height == signed.vote.height {
            let record: InjectionRecord = entry.record
            guard record.culprits?.contains(address) == true, !record.blocks.contains(signed.vote.block),
                record.blocks.count < Self.recordedBlocksMax, record.miss?.cause != .cancelled,
                entry.injection.includes(signed.vote)
            else { continue }
            orders.update(entry.injection) { $0.blocks.append(signed.vote.block) }
        }
    }

    /// Has the host validate an edited block as an honest node would, because an edit may change nothing.
    mutating func examineOwn(_ proposal: Proposal) {
        guard stage?.spoiled.contains(proposal.block.hash) == true, ownProposals[proposal.vote] == nil,
            let injection = blockEdit(in: proposal.vote.vote.round), !injection.isPlanted,
            !injection.fault.withholdsBlob,
            // A valid block is the point of a file that only invents an override.
            injection.custom.map({ $0.hasOverrides && $0.expectedRule ?? "none" == "none" || $0.forgesMessages })
                != true,
            node.objection(to: proposal.block) == nil, (try? Block(rlp: proposal.block.rlp)) != nil
        else { return }
        ownProposals[proposal.vote] = injection
        perform(.examine(node.examination(of: proposal, isKnown: false)))
    }

    /// A sole validator sends its proposal to nobody, so its block is examined as soon as it is built.
    mutating func examineUnsent(_ block: Block, round: UInt64) {
        guard stage?.committee.count == 1, councilNumbers(nil).isEmpty else { return }
        let vote: SignedVote = signed(.proposal(of: block, round: round))
        examineOwn(Proposal(vote: vote, block: block, roundChanges: [], prepares: []))
    }

    /// Returns false if the honest node has asked for this result.
    mutating func finishExaminingOwn(_ proposal: Proposal, _ result: ExaminationResult) -> Bool {
        guard let injection = ownProposals.removeValue(forKey: proposal.vote) else { return false }
        if case .valid = result { orders.update(injection) { $0.isHarmless = true } }
        return true
    }
}

extension Injection {
    /// The record with which a node begins.
    public func record(at node: Address, in era: UInt64) -> InjectionRecord {
        var record: InjectionRecord = .init(node: node, fault: fault.rawValue, height: height, status: .waiting)
        record.id = id
        record.name = custom?.name
        record.level = level
        record.era = era
        record.round = round
        record.seed = seed
        record.actor = actor
        record.repeats = repeats
        record.account = censorship?.account
        record.censors = censorship?.censors ?? []
        record.forgesHeights = custom?.forgesHeights == true
        record.expectedRule = custom?.expectedRule
        return record
    }

    /// Whether a culprit's vote at its height is part of the fault. An invalid block belongs to one round.
    fileprivate func includes(_ vote: Vote) -> Bool {
        guard level == .proposal || level.needsQuorum, custom?.messages.isEmpty != false else { return true }
        return vote.round == round && (level.needsQuorum || vote.kind == .proposal)
    }
}
