import Incidents
import Primitives

// One expectation after the other.
extension Comparison {
    func findings(ofStep step: Int) -> [Finding] {
        scenario.steps[step].expectations.enumerated().map { finding($1, at: $0, ofStep: step) }
    }

    private func finding(_ expectation: Expectation, at index: Int, ofStep step: Int) -> Finding {
        var answer: Answer
        if let act = seen.act(of: step) {
            if let refusal = act.refusal {
                answer = Answer(.failed(refusal))
            } else if let effect = act.effect {
                answer = self.answer(expectation, at: index, act, from: effect)
                if case .failed(let why) = answer.outcome, act.mayBeRetried, seen.now < effect + Self.retryGrace {
                    answer.outcome = .open(why)
                }
            } else {
                answer = Answer(
                    act.missed == nil ? .open("the step had no effect") : .failed("the fault did not occur"))
            }
        } else {
            answer = Answer(.open("the step was not executed"))
        }
        return Finding(
            step: step, expectation: expectation, outcome: answer.outcome, detections: answer.detections,
            flags: answer.flags)
    }

    struct Answer {
        var outcome: Finding.Outcome
        var detections: [Finding.Detection] = []
        var flags: [Hash32] = []

        init(_ outcome: Finding.Outcome, _ detections: [Finding.Detection] = [], flags: [Hash32] = []) {
            (self.outcome, self.detections, self.flags) = (outcome, detections, flags)
        }
    }

    /// What one node shows of what is awaited.
    enum Sight {
        case at(Duration)
        /// Nothing yet, for this reason.
        case notYet(String)
        case wrong(String)
    }

    private func answer(_ expectation: Expectation, at index: Int, _ act: Observations.Act, from effect: Duration)
        -> Answer
    {
        let span = expectation.span
        switch expectation.what {
        case .flagged(let flagging): return flagged(flagging, act, from: effect, within: span)
        case .nothingFlagged: return nothingFlagged(act, from: effect, for: span)
        case .progress(let count, let scope):
            let goal = (act.height ?? highest(before: act)) + count
            return awaited(by: scope, from: effect, within: span) { name in
                let reached = view(of: act).blocks(of: name).first { $0.height >= goal && $0.at >= act.at }
                let head = view(of: act).blocks(of: name).map(\.height).max() ?? 0
                return reached.map { .at($0.at) } ?? .notYet("\(name) is at height \(head), expected \(goal)")
            }
        case .standstill(let scope): return standstill(by: scope, from: effect, for: span)
        case .fork:
            guard let fork = view(of: act).fork, fork.at <= effect + span else {
                return late("no fork was seen", from: effect, within: span)
            }
            return Answer(.met, [Finding.Detection(by: "lab", after: max(.zero, fork.at - effect))])
        case .reportRejected(let scope): return rejected(by: scope, act, from: effect, within: span)
        case .score(let score, let subject, let least):
            return scored(score, subject, least, act, from: effect, within: span)
        case .roundChange:
            return awaited(by: .everyRanger, from: effect, within: span) { name in
                let height = act.height ?? highest(before: act) + 1
                let changed = view(of: act).blocks(of: name).first { $0.height >= height && $0.round > 0 }
                return changed.map { .at($0.at) } ?? .notYet("\(name) saw no block sealed after a round change")
            }
        case .dropped, .refused: return turnedAway(expectation.what, act.step, from: effect, within: span)
        case .feature(_, let isHolding):
            let checks = seen.checks.filter {
                $0.step == act.step && $0.expectation == index && $0.time.lowerBound >= effect
            }
            return isHolding ? held(checks, from: effect, for: span) : reached(checks, from: effect, within: span)
        case .alive(let node, let growthMax): return alive(node, growthMax, act, from: effect, for: span)
        case .notice(let notice, let scope, let subject):
            let subjects = addresses(of: subject, act)
            // The blob of an earlier injection is no sign of this one.
            let ownBlocks: [Hash32]? = act.fault == nil ? nil : seen.outcome(of: act)?.blocks ?? []
            return awaited(by: scope, from: effect, within: span) { name in
                let lifetime = seen.lifetime(of: name, atStep: act.step)
                // A node that has stopped following reports it once, and stays stopped during later steps.
                let since = notice == .stoppedFollowing ? fault(before: act).at : act.at
                let said = seen.notices.first {
                    $0.node == name && $0.notice == notice && $0.at >= since && lifetime.contains($0.at)
                        && (subject == .anybody || $0.about.map(subjects.contains) ?? false)
                        && $0.block.flatMap { ownBlocks?.contains($0) } != false
                }
                return said.map { .at($0.at) } ?? .notYet("\(name) did not report \(notice.rawValue)")
            }
        }
    }

    /// The act whose fault the expectations of `act` are about: itself if it makes nodes misbehave or no earlier one did,
    /// and otherwise the latest that did.
    func fault(before act: Observations.Act) -> Observations.Act {
        guard act.fault == nil else { return act }
        return seen.acts.last { $0.step <= act.step && !$0.culprits.isEmpty } ?? act
    }

    // MARK: Whom

    func names(in scope: Expectation.Scope) -> [String] {
        switch scope {
        case .everyNode, .someone: seen.nodes.map(\.name)
        case .everyHonestNode: seen.nodes.map(\.name).filter { !culprits.contains($0) }
        case .everyRanger: observers.filter { !culprits.contains($0) }
        case .everyCouncilNode: seen.nodes.filter { !$0.isRanger }.map(\.name)
        case .nodes(let names): names
        }
    }

    func addresses(of subject: Expectation.Subject, _ act: Observations.Act) -> [Address] {
        switch subject {
        case .anybody: seen.nodes.map(\.address)
        case .culprits: fault(before: act).culprits.compactMap(seen.address)
        case .node(let name): [seen.address(of: name)].compactMap(\.self)
        }
    }

    // MARK: What comes about

    /// Not seen so far: it may still be, until the span is over.
    func late(_ why: String, from effect: Duration, within span: Duration) -> Answer {
        Answer(seen.now < effect + span ? .open(why) : .failed(why))
    }

    private func reached(_ checks: [Observations.Check], from effect: Duration, within span: Duration) -> Answer {
        let timely = checks.filter { $0.time.upperBound <= effect + span }
        guard !timely.contains(where: { $0.problem == nil }) else { return Answer(.met) }
        return late(timely.last?.problem ?? "no node responded in time", from: effect, within: span)
    }

    /// Each of `scope` (or one, for `.someone`) must show it within `span` of `effect`.
    func awaited(
        by scope: Expectation.Scope, from effect: Duration, within span: Duration, _ look: (String) -> Sight
    ) -> Answer {
        let names = names(in: scope)
        guard !names.isEmpty else { return Answer(.failed("there are no nodes to observe")) }
        var (detections, missing) = ([Finding.Detection](), [String]())
        var tooLate: String?
        for name in names {
            switch look(name) {
            case .at(let time) where time > effect + span:
                missing.append("\(name) was too late, after \((time - effect).lab)")
                tooLate = tooLate ?? missing.last
            case .at(let time): detections.append(Finding.Detection(by: name, after: max(.zero, time - effect)))
            case .notYet(let why): missing.append(why)
            case .wrong(let why): return Answer(.failed(why))
            }
        }
        if let tooLate, scope != .someone { return Answer(.failed(tooLate), detections) }
        let isMet = scope == .someone ? !detections.isEmpty : missing.isEmpty
        var answer = isMet ? Answer(.met) : late(missing[0], from: effect, within: span)
        answer.detections = detections
        return answer
    }

    private func highest(before act: Observations.Act) -> Height { seen.highest(atStep: act.step, until: act.at) }

    private func rejected(
        by scope: Expectation.Scope, _ act: Observations.Act, from effect: Duration, within span: Duration
    ) -> Answer {
        awaited(by: scope, from: effect, within: span) { name in
            let lifetime = seen.lifetime(of: name, atStep: act.step, spansRollbacks: true)
            let all = seen.rejections.filter { $0.node == name && lifetime.contains($0.at) }
            let before = all.last { $0.at < act.at }
            let after = all.first {
                $0.at >= act.at && $0.reports > before?.reports ?? 0 && $0.peers > before?.peers ?? 0
            }
            return after.map { .at($0.at) } ?? .notYet("\(name) did not reject a report and penalise its sender")
        }
    }

    private func scored(
        _ score: Expectation.Score, _ subject: Expectation.Subject, _ least: UInt64, _ act: Observations.Act,
        from effect: Duration, within span: Duration
    ) -> Answer {
        let subjects = addresses(of: subject, act)
        guard subject != .anybody else { return Answer(.failed("a score needs a specific node, not \"anybody\"")) }
        // Whoever has no name yet may still say that it took part.
        guard !subjects.isEmpty else { return late("no node confirmed that it took part", from: effect, within: span) }
        return awaited(by: .everyRanger, from: effect, within: span) { name in
            var latest = Duration.zero
            let lifetime = seen.lifetime(of: name, atStep: act.step)
            for address in subjects {
                let all = seen.scores.filter {
                    $0.node == name && $0.score == score && $0.about == address && lifetime.contains($0.at)
                }
                // A restarted node computes some scores from its stored blocks, so it does not start at 0.
                let before = all.last { $0.at < act.at } ?? (lifetime.start == nil ? nil : all.first)
                let rises = Self.rises(all.filter { $0.at >= act.at }, since: before, faultHeight: act.height)
                guard let hit = rises.first(where: { $0.count >= least }) else {
                    return .notYet("\(name) counts \(rises.last?.count ?? 0) \(score.rawValue), expected \(least)")
                }
                latest = max(latest, hit.at)
            }
            return .at(latest)
        }
    }

    /// For each reading, a lower bound of the misses since `before`.
    ///
    /// The count alone is not enough: an old miss can leave the node's window while a new one enters it.
    private static func rises(
        _ readings: [Observations.Score], since before: Observations.Score?, faultHeight: Height?
    ) -> [(at: Duration, count: UInt64)] {
        let (baseline, first) = (before?.count ?? 0, faultHeight ?? before?.last.map { $0 + 1 } ?? 0)
        var missed: [Height] = []
        return readings.map { reading in
            let growth = reading.count - min(reading.count, baseline)
            guard let last = reading.last else { return (reading.at, growth) }
            // A node takes a miss back if the vote arrives late.
            while let newest = missed.last, newest >= last { missed.removeLast() }
            guard last >= first else { return (reading.at, 0) }
            missed.append(last)
            return (reading.at, max(growth, UInt64(missed.count)))
        }
    }

    private func turnedAway(
        _ what: Expectation.What, _ step: Int, from effect: Duration, within span: Duration
    ) -> Answer {
        guard let clients = seen.clients.first(where: { $0.step == step }) else {
            return late("no client reported a result", from: effect, within: span)
        }
        let problem: String?
        if case .refused(let codes) = what {
            let missing = codes.filter { !clients.refusals.contains($0) }.map { "\($0)" }.joined(separator: ", ")
            problem = missing.isEmpty ? nil : "no request was rejected with code \(missing)"
        } else if clients.connections == 0 {
            problem = "no client could connect"
        } else {
            problem =
                clients.ended < clients.connections
                ? "the node closed \(clients.ended.grouped) of \(clients.connections.counted("connection"))" : nil
        }
        if let problem { return late(problem, from: effect, within: span) }
        let node = scenario.steps[step].disruption.names.first ?? "node"
        return Answer(.met, [Finding.Detection(by: node, after: max(.zero, clients.at - effect))])
    }
}
