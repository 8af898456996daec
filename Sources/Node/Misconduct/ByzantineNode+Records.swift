import Chain
import Consensus
import FaultCatalog
public import Incidents
import Node
import Primitives

// What a node records about its part in each injection.
extension ByzantineNode {
    /// The block hashes in one record. A culprit signs one or two in each round.
    private static var recordedBlocksMax: Int { 32 }

    var era: UInt64 { node.eras.latest?.era ?? 0 }

    /// Changes whenever the host must store `injectionRecords` and `durableInjections` before it performs the actions.
    public var injectionRevision: UInt64 { orders.revision }

    public var injectionRecords: [InjectionRecord] {
        orders.reports.map { report in
            let injection: Injection = report.injection
            let status: InjectionRecord.Status =
                switch report.status {
                case .waiting: .waiting
                case .bystander: .bystander
                case .applied: .applied
                // A client must not take it for the final result.
                case .missed where missedTurns.contains(injection): .waiting
                case .missed(let reason): .missed(reason, report.missCause)
                }
            var record: InjectionRecord = InjectionRecord(
                node: address, fault: injection.fault.rawValue, height: injection.height, status: status)
            (record.id, record.level, record.era) = (injection.id, injection.level, report.era)
            (record.round, record.actor, record.repeats) = (injection.round, injection.actor, injection.repeats)
            (record.culprits, record.blocks, record.isHarmless) = (report.culprits, report.blocks, report.isHarmless)
            (record.hasProposed, record.matches) = (report.hasProposed, report.matches.mapValues { UInt64($0) })
            (record.forgesHeights, record.expectedRule) = (
                injection.custom?.forgesHeights == true, injection.custom?.expectedRule
            )
            (record.name, record.silenced, record.sealedRound) = (
                injection.custom?.name, report.silenced, report.sealedRound
            )
            record.needed = report.needed
            (record.account, record.censors) = (injection.censorship?.account, injection.censorship?.censors ?? [])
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
            + (staged + named + ruled).map { ActiveDisturbance(.fault, fault: $0.custom?.name ?? $0.fault.rawValue) }
            .distinct
    }

    mutating func recordSending(_ message: Message) {
        guard let signed = message.signedVote, signed.validator == address, signed.vote.block != .zero else { return }
        for report in orders.reports where report.injection.height == signed.vote.height {
            guard report.culprits?.contains(address) == true, !report.blocks.contains(signed.vote.block),
                report.blocks.count < Self.recordedBlocksMax, report.missCause != .cancelled,
                report.injection.includes(signed.vote)
            else { continue }
            orders.update(report.injection) { $0.blocks.append(signed.vote.block) }
        }
    }

    /// Has the host validate an edited block as an honest node would, because an edit may change nothing.
    mutating func examineOwn(_ proposal: Proposal) {
        guard stage?.spoiled.contains(proposal.block.hash) == true, ownProposals[proposal.vote] == nil,
            let injection = blockEdit(in: proposal.vote.vote.round), injection.id != 0, !injection.fault.withholdsBlob,
            // A valid block is the point of a file that only invents an override.
            injection.custom.map({ $0.hasOverrides && $0.expectedRule ?? "none" == "none" || $0.forgesMessages })
                != true,
            node.objection(to: proposal.block) == nil, (try? Block(rlp: proposal.block.rlp)) != nil
        else { return }
        ownProposals[proposal.vote] = injection
        perform(.examine(node.examination(of: proposal, isKnown: false)))
    }

    /// Returns false if the honest node has asked for this result.
    mutating func finishExaminingOwn(_ proposal: Proposal, _ result: ExaminationResult) -> Bool {
        guard let injection = ownProposals.removeValue(forKey: proposal.vote) else { return false }
        if case .valid = result { orders.update(injection) { $0.isHarmless = true } }
        return true
    }
}

extension Injection {
    /// Whether a culprit's vote at its height is part of the fault. An invalid block belongs to one round.
    fileprivate func includes(_ vote: Vote) -> Bool {
        guard level == .proposal || level.needsQuorum, custom?.messages.isEmpty != false else { return true }
        return vote.round == round && (level.needsQuorum || vote.kind == .proposal)
    }
}
