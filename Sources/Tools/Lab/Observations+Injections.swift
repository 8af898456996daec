import FaultProofs
public import Incidents
public import Primitives

// Runners report the nodes' records and the chain's progress. Where an injection occurred, and by whom, follows from those.
extension Observations {
    struct Sighting: Sendable, Hashable {
        let height: Height
        let round: UInt64
        let at: Duration
    }

    /// Takes all records that a node has. Finished ones are kept if the node forgets them.
    public mutating func tell(_ new: [InjectionRecord], of node: Address) {
        records.removeAll { old in
            old.node == node
                && (old.status == .waiting || new.contains { $0.height == old.height && $0.id == old.id })
        }
        for record in new { add(record, to: \.records) }
        followInjections()
    }

    /// A node has begun this round, or has the sealed block if `round` is nil.
    public mutating func tellProgress(to height: Height, round: UInt64?) {
        let sighting: Sighting = Sighting(height: height, round: round ?? .max, at: now)
        for (index, act) in acts.enumerated() where act.isUnplaced && height >= act.earliest {
            if let last = act.sightings.last, (last.height, last.round) >= (height, sighting.round) { continue }
            if act.sightings.count < Self.entriesMax { acts[index].sightings.append(sighting) }
            followInjections()
        }
    }

    public func outcome(of act: Act) -> InjectionOutcome? { InjectionOutcome(records.filter(act.isMeant)) }

    mutating func followInjections() {
        revision += 1
        for (index, var act) in acts.enumerated() where act.fault != nil {
            guard let outcome = outcome(of: act) else { continue }
            let height: Height = outcome.injection.height
            // Deadlines count from the next attempt.
            if outcome.missedAttempts.contains(where: { $0.injection.height == act.height }) {
                (act.height, act.effect, act.missed) = (height, nil, nil)
                acts[index] = act
            }
            guard outcome.isPlaced else { continue }
            (act.height, act.culprits, act.isConfirmed) = (
                height, outcome.culprits.compactMap(name), outcome.hasOccurred || judgment(of: act)?.hasOccurred == true
            )
            act.missed = act.isConfirmed ? nil : outcome.miss.map { naming("\($0.node.short): \($0.reason)") }
            act.effect = act.effect ?? act.sightings.first { ($0.height, $0.round) >= (height, act.round ?? 0) }?.at
            // An automatic recovery can be faster than the runner.
            if outcome.hasOccurred, outcome.isDiscarded { act.effect = act.effect ?? now }
            acts[index] = act
        }
    }

    private func naming(_ text: String) -> String {
        nodes.reduce(text) { $0.replacing($1.address.short, with: $1.name) }
    }

    /// The message rules of an injection that have matched nothing, each with its node.
    func unmatchedRules(of act: Act) -> [String] { judgment(of: act)?.unmatchedRules ?? [] }

    /// The faults whose proofs the runner has checked and found valid.
    package var verifiedFaults: [ObservedFault] {
        let valid: Set<Hash32> = Set(proofs.filter { $0.refusal == nil }.map(\.id))
        return faults.filter { valid.contains($0.report.id) }
    }

    /// The sorted names of the validators that the faults accuse.
    package func guilty(in faults: [ObservedFault]) -> [String] {
        faults.flatMap(\.report.guilty).distinct.map { name(of: $0) ?? "\($0)" }.sorted()
    }

    /// Each validator that a report accuses, although no order of this run or of another command explains that.
    public var unexplainedAccusations: [(observed: ObservedFault, accused: Address)] {
        let culprits: [Address] = acts.flatMap(\.culprits).compactMap(address)
        let others: [(observed: ObservedFault, accused: Address)] = faults.flatMap { observed in
            observed.report.guilty.filter { !culprits.contains($0) }.map { (observed, $0) }
        }
        let orders: [InjectionOutcome] = others.isEmpty ? [] : InjectionOutcome.all(in: records)
        return others.filter { observed, accused in !orders.contains { $0.excuses(accused, for: observed.report) } }
    }
}

extension Observations.Act {
    /// Makes it the act of an injection that nodes have accepted.
    public mutating func arm(
        _ fault: String, id: UInt64, height: Height, round: UInt64, actor: Address?, isFlexible: Bool = false
    ) {
        (self.fault, injectionID, self.actor, isConfirmed) = (fault, id, actor, false)
        (earliest, self.height, self.round, self.isFlexible) = (height, height, round, isFlexible)
    }

    /// Whether nodes have not yet said what came of its turn, and may try it again.
    var mayBeRetried: Bool { isFlexible && !isConfirmed && missed == nil }

    /// Whether it is an injection whose turn may still be ahead.
    public var isUnplaced: Bool { fault != nil && (effect == nil || mayBeRetried) }

    /// An attempt that came too late has the same id, and a lower height.
    public func isMeant(by record: InjectionRecord) -> Bool {
        record.id == injectionID && record.fault == fault && record.height >= earliest
    }
}
