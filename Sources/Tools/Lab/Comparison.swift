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
            proofIDs: answer.proofIDs, isChecked: answer.isChecked)
    }

    struct Answer {
        var outcome: Finding.Outcome
        var detections: [Finding.Detection] = []
        var proofIDs: [Hash32] = []
        var isChecked: Bool = true

        init(_ outcome: Finding.Outcome, _ detections: [Finding.Detection] = [], proofIDs: [Hash32] = []) {
            self.outcome = outcome
            self.detections = detections
            self.proofIDs = proofIDs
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
            let view: StepView = view(of: act)
            return awaited(by: scope, from: effect, within: span) { name in
                let track: BlockLog.Track = view[name]
                let reached = track.blocks(from: goal).first { $0.height >= goal && $0.at >= act.at }
                return reached.map { .at($0.at) }
                    ?? .notYet("\(name) is at height \(track.head ?? 0), expected \(goal)")
            }
        case .standstill(let scope): return standstill(by: scope, from: effect, for: span)
        case .fork:
            guard let fork = view(of: act).fork, fork.at <= effect + span else {
                return late("no fork was seen", from: effect, within: span)
            }
            return Answer(.met, [Finding.Detection(by: "lab", after: max(.zero, fork.at - effect))])
        case .detected: return detected(act, from: effect, within: span)
        case .failed:
            let verdict: InjectionVerdict? = seen.judgment(of: fault(before: act))?.verdict
            let reason: String = verdict.map { "the verdict is \($0)" } ?? "no node has a record of an injection"
            return verdict == .failed ? Answer(.met) : late(reason, from: effect, within: span)
        case .score(let score, let subject, let least):
            return scored(score, subject, least, act, from: effect, within: span)
        case .roundChange:
            return awaited(by: .everyRanger, from: effect, within: span) { name in
                let height = act.height ?? highest(before: act) + 1
                let changed = view(of: act)[name].blocks(from: height).first { $0.height >= height && $0.round > 0 }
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
            return noticed(notice, by: scope, about: subject, act, from: effect, within: span)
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
