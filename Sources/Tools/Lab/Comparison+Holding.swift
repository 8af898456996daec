import FaultProofs
import Incidents
import Primitives

// What must hold for as long as the span, and proofs.
extension Comparison {
    func nothingFlagged(_ act: Observations.Act, from effect: Duration, for span: Duration) -> Answer {
        // Faults that an earlier step expected do not count, and neither do those that a later step injects.
        let isExpected: (ObservedFault) -> Bool = expectedFaults(beforeStep: act.step)
        let nextFault = seen.acts.first { $0.step > act.step && !$0.culprits.isEmpty }
        if let observed = seen.faults.first(where: { !isExpected($0) && $0.at <= nextFault?.at ?? $0.at }) {
            return Answer(.failed("\(observed.report.holder) flags \(observed.report.code)"))
        }
        let stopped = scenario.stopped(afterStep: act.step)
        let rangers = names(in: .everyRanger).filter { !stopped.contains($0) }
        guard !rangers.isEmpty else { return Answer(.failed("there is no honest ranger to observe")) }
        guard rangers.allSatisfy({ isRead(.faults, at: $0, since: effect + span) }) else {
            return Answer(.open("not observed for the full \(span.lab)"))
        }
        guard let gap = missingWitness(for: act, until: effect + span) else { return Answer(.met) }
        var answer: Answer = late(gap, from: effect, within: span + Self.readingGrace)
        answer.isChecked = false
        return answer
    }

    /// Tests whether a report belongs to a fault that met a `flagged` expectation of an earlier step.
    private func expectedFaults(beforeStep step: Int) -> (ObservedFault) -> Bool {
        var met: [(observed: ObservedFault, fault: Observations.Act)] = []
        for act in seen.acts where act.step < step {
            for expectation in scenario.steps[act.step].expectations {
                guard case .flagged(let flagging) = expectation.what, let effect = act.effect else { continue }
                let ids: [Hash32] = flagged(flagging, act, from: effect, within: expectation.span).proofIDs
                met += seen.faults.filter { ids.contains($0.report.id) }.map { ($0, fault(before: act)) }
            }
        }
        let turns: [Int: [InjectionOutcome]] = Dictionary(
            uniqueKeysWithValues: seen.acts.map { ($0.step, seen.outcome(of: $0)?.turns ?? []) })
        return { observed in
            let causes: [Int] = seen.acts.map(\.step).filter {
                turns[$0]?.contains { $0.covers(observed.report) } == true
            }
            return met.contains { known, fault in
                // The proof of a repetition can be read before the culprit's record of that turn.
                let isRepetition: Bool =
                    scenario.steps[fault.step].repeats && causes.isEmpty && known.report.kind == observed.report.kind
                return known.report.era == observed.report.era
                    && (known.report.height == observed.report.height || causes.contains(fault.step) || isRepetition)
            }
        }
    }

    func standstill(by scope: Expectation.Scope, from effect: Duration, for span: Duration) -> Answer {
        let names = names(in: scope)
        guard !names.isEmpty else { return Answer(.failed("there are no nodes to observe")) }
        // What was on its way may still arrive.
        let (begin, end) = (effect + scenario.blockTime, effect + scenario.blockTime + span)
        for name in names {
            if let block = blocks(of: name).first(where: { $0.at > begin && $0.at <= end }) {
                return Answer(.failed("\(name) received block \(block.height) after \((block.at - effect).lab)"))
            }
        }
        guard names.allSatisfy({ isRead(.blocks, at: $0, since: end) }) else {
            return Answer(.open("not observed for the full \(span.lab)"))
        }
        return Answer(.met)
    }

    /// In all eras.
    private func blocks(of node: String) -> some Sequence<Observations.Block> {
        (seen.places[node].map(seen.blockLog.tracks) ?? []).map(\.blocks).joined()
    }

    func alive(
        _ node: String, _ growthMax: UInt64, _ act: Observations.Act, from effect: Duration, for span: Duration
    ) -> Answer {
        let end = effect + span
        guard isRead(.memory, at: node, since: end), isRead(.blocks, at: node, since: end) else {
            let why = "\(node) was not queried after \(span.lab), or did not respond"
            // The reading of the end comes a little after the end.
            return Answer(seen.now < end + Self.readingGrace ? .open(why) : .failed(why))
        }
        let nextStep = seen.act(of: act.step + 1)
        let measured = seen.memory.filter { $0.node == node && $0.at <= nextStep?.at ?? $0.at }
        guard let before = measured.last(where: { $0.at <= effect }) else {
            return Answer(.failed("the memory of \(node) was not measured before the step"))
        }
        let peak = measured.map(\.bytes).max() ?? before.bytes
        guard peak <= before.bytes + growthMax else {
            return Answer(.failed("the memory of \(node) grew by \(((peak - before.bytes) >> 20).grouped) MiB"))
        }
        return Answer(.met)
    }

    func held(_ checks: [Observations.Check], from effect: Duration, for span: Duration) -> Answer {
        for check in checks {
            if let problem = check.problem { return Answer(.failed(problem)) }
            if check.time.lowerBound >= effect + span { return Answer(.met) }
        }
        return Answer(.open("not observed for the full \(span.lab)"))
    }

    /// A node has so long to answer after what must hold has held.
    static let readingGrace = Duration.seconds(5)
    /// A fault can be detected before the faulty nodes confirm it. They have this long to do so.
    static let confirmationGrace = Duration.seconds(1)
    /// After the start of its turn, an injection has this long to be missed and tried again. Colluders wait 3 seconds.
    static let retryGrace: Duration = .seconds(6)

    // MARK: Proofs

    func flagged(
        _ flagging: Expectation.Flagging, _ act: Observations.Act, from effect: Duration, within span: Duration
    ) -> Answer {
        var origin = effect
        if flagging.isSinceFork {
            guard let fork = view(of: act).fork else { return late("no fork was seen", from: effect, within: span) }
            origin = fork.at
        }
        var used: [Hash32] = []
        var answer = awaited(by: .everyRanger, from: origin, within: span) { name in
            let (sight, ids) = sight(of: flagging, act, by: name)
            used += ids
            return sight
        }
        answer.proofIDs = used.distinct
        // Keeping a proof from an earlier step is not a detection, and has no detection time.
        answer.detections.removeAll { detection in
            seen.faults.contains {
                $0.report.holder == detection.by && used.contains($0.report.id) && $0.at <= act.at
                    && fault(before: act).step < act.step
            }
        }
        return answer
    }

    private func sight(
        of flagging: Expectation.Flagging, _ act: Observations.Act, by name: String
    ) -> (Sight, [Hash32]) {
        let (fault, lifetime) = (fault(before: act), seen.lifetime(of: name, atStep: act.step))
        // Several steps can inject into one height, and the last one can expect the proofs of all.
        let outcomes: [InjectionOutcome] = seen.acts.filter { act.fault != nil && $0.height == act.height }.compactMap(
            seen.outcome)
        let matching = seen.faults.filter {
            $0.report.holder == name && flagging.kinds.contains($0.report.kind.name)
                && (flagging.rules.isEmpty || flagging.rules.contains($0.report.rule))
                && (act.isAtAnyHeight || $0.report.height == act.height ?? $0.report.height) && lifetime.contains($0.at)
                && ($0.at >= act.at || ($0.at >= fault.at && $0.report.height == fault.height ?? $0.report.height))
        }.filter { observed in outcomes.isEmpty || outcomes.contains { $0.covers(observed.report) } }
        let wanted = flagging.kinds.joined(separator: " or ")
        guard let first = matching.first else { return (.notYet("\(name) flagged no \(wanted)"), []) }
        if let most = flagging.bytesMax {
            for observed in matching {
                guard let proof = seen.proofs.first(where: { $0.id == observed.report.id }) else { continue }
                guard proof.byteCount > most else { continue }
                return (
                    .wrong("a proof is \(proof.byteCount.grouped) bytes long, expected at most \(most.grouped)"), []
                )
            }
        }
        if case .together(let count) = flagging.guilty {
            var (guilty, ids) = ([Address](), [Hash32]())
            for observed in matching {
                guilty += observed.report.guilty
                ids.append(observed.report.id)
                if guilty.distinct.count >= count { return (.at(observed.at), ids) }
            }
            return (.notYet("\(name) convicts \(guilty.distinct.count.counted("validator")), expected \(count)"), ids)
        }
        // Whoever is accused wrongly is found by the oracle that is always on.
        if let right = matching.first(where: { isRight($0, flagging.guilty, fault) }) {
            return (.at(right.at), [right.report.id])
        }
        let named = first.report.guilty.map { seen.name(of: $0) ?? "\($0)" }.joined(separator: ", ")
        return (.notYet("\(name) accuses \(named) for \(wanted), expected \(flagging.guilty)"), [])
    }

    private func isRight(
        _ observed: ObservedFault, _ guilty: Expectation.Guilty, _ act: Observations.Act
    ) -> Bool {
        let found = observed.report.guilty.distinct.sorted()
        let culprits = act.culprits.compactMap(seen.address)
        return switch guilty {
        case .culprits: found == culprits.distinct.sorted() && !found.isEmpty
        case .proposer: culprits.first.map { found == [$0] } ?? false
        // Certificates of one block may hold different seals: it must be those of one that somebody has.
        case .sealers:
            seen.nodes.contains { node in
                blocks(of: node.name).contains {
                    $0.hash == observed.report.block && !$0.sealers.isEmpty && $0.sealers.sorted() == found
                }
            }
        case .atLeast(let count): found.count >= count && found.allSatisfy(culprits.contains)
        case .together: false
        }
    }
}
