import FaultCatalog
import Incidents
import Primitives

// The expectations about signs, and about a detection of any kind. A sign counts only for its own step.
extension Comparison {
    /// Each honest observer has what the judge accepts as a detection of the step's fault.
    func detected(_ act: Observations.Act, from effect: Duration, within span: Duration) -> Answer {
        guard let judgment = seen.judgment(of: fault(before: act)) else {
            return late("no node has a record of an injection", from: effect, within: span)
        }
        let proofs: Set<Hash32> = Set(judgment.decisiveProofs.map(\.proof.id))
        let signs: Set<FaultSign> = Set(judgment.signs.map(\.sign))
        var used: [Hash32] = []
        var answer: Answer = awaited(by: .everyRanger, from: effect, within: span) { name in
            if let observed = seen.faults.first(where: { $0.report.holder == name && proofs.contains($0.report.id) }) {
                used.append(observed.report.id)
                return .at(observed.at)
            }
            let sign: Observations.Sign? = seen.signs.first { $0.node == name && signs.contains($0.sign) }
            return sign.map { .at($0.at) } ?? .notYet("\(name) did not detect it; the verdict is \(judgment.verdict)")
        }
        answer.proofIDs = used.distinct
        return answer
    }

    func noticed(
        _ notice: NoticeKind, by scope: Expectation.Scope, about subject: Expectation.Subject, _ act: Observations.Act,
        from effect: Duration, within span: Duration
    ) -> Answer {
        let subjects: [Address] = addresses(of: subject, act)
        // A node that has halted reports it once, and stays halted during later steps.
        let since: Duration = notice == .stoppedFollowing ? fault(before: act).at : act.at
        let turns: [InjectionOutcome]? = act.fault == nil ? nil : seen.outcome(of: act)?.turns ?? []
        func isOfThisStep(_ sign: FaultSign) -> Bool {
            sign.height == nil && sign.block == nil || turns?.contains { $0.concerns(sign) } != false
        }
        return awaited(by: scope, from: effect, within: span) { name in
            let lifetime: Observations.Lifetime = seen.lifetime(of: name, atStep: act.step)
            let said: Observations.Sign? = seen.signs.first {
                $0.node == name && $0.sign.notice == notice && $0.at >= since && lifetime.contains($0.at)
                    && (subject == .anybody || $0.sign.about.map(subjects.contains) == true) && isOfThisStep($0.sign)
            }
            return said.map { .at($0.at) } ?? .notYet("\(name) did not report \(notice.rawValue)")
        }
    }

    func scored(
        _ score: ScoreKind, _ subject: Expectation.Subject, _ least: UInt64, _ act: Observations.Act,
        from effect: Duration, within span: Duration
    ) -> Answer {
        let subjects: [Address] = addresses(of: subject, act)
        guard subject != .anybody else { return Answer(.failed("a score needs a specific node, not \"anybody\"")) }
        guard !subjects.isEmpty else { return late("no node confirmed that it took part", from: effect, within: span) }
        return awaited(by: .everyRanger, from: effect, within: span) { name in
            var latest: Duration = .zero
            for address in subjects {
                let misses: [(at: Duration, count: Int)] = misses(score, of: address, as: subject, at: name, act)
                guard let hit = misses.first(where: { $0.count >= least }) else {
                    return .notYet("\(name) counts \(misses.last?.count ?? 0) \(score.rawValue), expected \(least)")
                }
                latest = max(latest, hit.at)
            }
            return .at(latest)
        }
    }

    /// When the node has counted each miss that belongs to the step, with the total so far.
    private func misses(
        _ score: ScoreKind, of validator: Address, as subject: Expectation.Subject, at node: String,
        _ act: Observations.Act
    ) -> [(at: Duration, count: Int)] {
        let fault: Observations.Act = fault(before: act)
        let isCulprit: Bool =
            seen.name(of: validator).map(fault.culprits.contains) == true
            && (fault.step == act.step || subject == .culprits)
        func isInjected(_ height: Height) -> Bool {
            isCulprit && fault.height.map { lasts(fault) ? height >= $0 : height == $0 } == true
        }
        let head: Height = seen.highest(atStep: act.step, until: act.at)
        let taken: [Height] = seen.acts.filter { $0.step < act.step && !lasts($0) }.compactMap(\.height)
        func counts(_ height: Height) -> Bool {
            isInjected(height) || !(isCulprit && fault.step == act.step) && height > head && !taken.contains(height)
        }
        let lifetime: Observations.Lifetime = seen.lifetime(of: node, atStep: act.step)
        // A certificate needs only a quorum, so a missing seal counts if the validator was silent, or was told to misbehave.
        let kind: FaultSign.Kind = .score(score == .missingSeals ? .unheard : score)
        var found: [(at: Duration, height: Height, count: Int)] = seen.signs.compactMap {
            guard $0.node == node, $0.sign.kind == kind, $0.sign.about == validator, lifetime.contains($0.at),
                let height = $0.sign.height, counts(height)
            else { return nil }
            // The total of a report that began before the step includes earlier misses, so only its latest one counts.
            return ($0.at, height, counts($0.sign.since ?? height) ? $0.sign.count : 1)
        }
        if score == .missingSeals {
            found += view(of: act)[node].blocks.filter { isInjected($0.height) && !$0.sealers.contains(validator) }
                .map { ($0.at, $0.height, 1) }
        }
        var heights: Set<Height> = []
        return found.filter { $0.at >= act.at }.sorted { $0.at < $1.at }.map {
            heights.insert($0.height)
            return ($0.at, max(heights.count, $0.count))
        }
    }

    private func lasts(_ act: Observations.Act) -> Bool {
        scenario.steps[act.step].repeats || scenario.steps[act.step].censors != nil
    }
}
