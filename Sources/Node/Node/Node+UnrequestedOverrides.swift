package import Chain
import Consensus
import Primitives
import Ranger

// Detects overrides that no client has requested (faults.md). The finding is part of the height's record, so it survives a
// restart, and ends when a rollback discards the height.

extension Node {
    /// The findings that are kept against one validator: the first, which a rollback discards last, and the latest.
    private static var unrequestedOverridesMax: Int { 16 }

    /// Checks a new block that this node has built, or that its proposer has sent without vouching for it.
    mutating func checkOverrides(proposedIn block: Block, by proposer: Address) {
        if !unknownOverrides(of: block).isEmpty { overrideReports.addUnvouched(block.hash, by: proposer) }
    }

    /// Only the proposer's own connection counts, because the statement is not signed and a relay could remove it.
    mutating func checkOverrides(of proposal: Proposal, from number: PeerNumber) {
        guard !proposal.vouchesForOverrides, proposal.prepares.isEmpty,
            table[number]?.address == proposal.vote.validator
        else { return }
        checkOverrides(proposedIn: proposal.block, by: proposal.vote.validator)
    }

    /// This validator's own proposal, as it is sent.
    func vouching(for proposal: Proposal) -> Proposal {
        var proposal: Proposal = proposal
        proposal.vouchesForOverrides = overrideReports.proposer(ofUnvouched: proposal.vote.vote.block) == nil
        return proposal
    }

    /// Call this before the pending overrides learn that the block is sealed.
    mutating func checkOverrides(sealedIn block: Block) {
        guard !isRanger, !isSettled(block.number), let entry = unknownOverrides(of: block).first,
            buffer.executedBlock(block.hash) != nil || buffer.proposal(of: block.hash) != nil
        else { return }
        send(.evidence(.unannouncedOverride(block: block.hash)), to: table.numbers)
        guard let proposer = overrideReports.proposer(ofUnvouched: block.hash) else { return }
        let finding: HeightRecord.UnrequestedOverride = .init(
            proposer: proposer, ids: unknownOverrides(of: block).map(\.id), text: entry.change.text)
        overrideReports.add(finding, at: block.number, by: address)
        send(.evidence(.unrequestedOverride(finding, height: block.number)), to: table.numbers)
    }

    /// A node that was away learns of the first finding against each validator in this way.
    mutating func repeatUnrequestedOverrides(to numbers: [PeerNumber]) {
        guard !isRanger, !runState.isRollingBack else { return }
        var named: Set<Address> = []
        for (key, finding) in standingUnrequestedOverrides where named.insert(finding.proposer).inserted {
            send(.evidence(.unrequestedOverride(finding, height: key.height)), to: numbers)
        }
    }

    private func unknownOverrides(of block: Block) -> [Override] {
        block.extension.cheats.overrides.filter { !$0.isMining && !overrides.contains($0) }
    }

    /// The overrides of a block that this node has refused, and that no client has requested.
    ///
    /// - Returns: Nil until a validator confirms that it had not received one either. This node may have been away.
    package func forgedOverrides(of block: Block) -> [Override]? {
        let unknown: [Override] = unknownOverrides(of: block)
        return unknown.isEmpty || overrideReports.isReported(block.hash) ? unknown : nil
    }

    mutating func recordUnrequestedOverrides() {
        guard overrideReports.hasClaims else { return }
        var reports: OverrideReports = overrideReports
        defer { overrideReports = reports }
        while let (height, finding) = reports.takeConfirmed(committee: { $0 <= tail.height ? committee(at: $0) : nil })
        {
            guard !hasUnrequestedOverride(at: height) else { continue }
            setUnrequestedOverride(finding, at: recordKey(at: height))
            note(.unrequestedOverride(height: height, finding.text))
            let keys: [HeightRecord.Key] = unrequestedOverrides.filter { $0.finding.proposer == finding.proposer }
                .map(\.key)
            if keys.count > Self.unrequestedOverridesMax {
                setUnrequestedOverride(nil, at: keys.first { $0 != recordKey(at: $0.height) } ?? keys[1])
            }
        }
    }

    func hasUnrequestedOverride(at height: Height) -> Bool {
        faultyHeights.records[recordKey(at: height)]?.unrequestedOverride != nil
    }

    /// Those of discarded heights too, oldest first.
    private var unrequestedOverrides: [(key: HeightRecord.Key, finding: HeightRecord.UnrequestedOverride)] {
        faultyHeights.records.values.compactMap { record in record.unrequestedOverride.map { (record.key, $0) } }
            .sorted { $0.key < $1.key }
    }

    /// Those of the present chain, oldest first.
    private var standingUnrequestedOverrides: [(key: HeightRecord.Key, finding: HeightRecord.UnrequestedOverride)] {
        unrequestedOverrides.filter { $0.key == recordKey(at: $0.key.height) }
    }

    /// No rollback may repeat these overrides in the blocks that replace theirs.
    package var unrequestedOverrideIDs: Set<UInt64> { Set(standingUnrequestedOverrides.flatMap(\.finding.ids)) }

    /// A proposer that has left the council gets a score too, because its overrides are still in effect.
    func addUnrequestedOverrides(to scores: inout [ValidatorScore]) {
        let standing: [(key: HeightRecord.Key, finding: HeightRecord.UnrequestedOverride)] =
            standingUnrequestedOverrides
        for proposer in standing.map(\.finding.proposer).distinct {
            var seen: ConductObservation = .init(.unrequestedOverride)
            for (key, finding) in standing where finding.proposer == proposer {
                seen.count(key.height)
                seen.reason = seen.reason ?? finding.text
            }
            let index: Int = scores.firstIndex { $0.validator == proposer } ?? scores.count
            if index == scores.count { scores.append(ValidatorScore(formerValidator: proposer)) }
            scores[index].observed.append(seen)
        }
    }
}
