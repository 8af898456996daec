public import FaultCatalog
import Incidents

/// Why a scenario makes no sense, found before anything is started.
public enum ScenarioProblem: Error, Sendable, Hashable, CustomStringConvertible {
    case unknownFault(String)
    case levelNotOfFault(level: FaultLevel, fault: String, known: [FaultLevel])
    case unknownNode(String, step: Int, known: [String])
    case outOfRange(what: String, expected: ClosedRange<Int>, found: Int)
    /// Nothing would be shown.
    case noExpectation
    /// The step with this index cannot follow the ones before it.
    case impossibleStep(Int, reason: String)

    /// The place in a scenario file that it is about.
    public var keyPath: String {
        switch self {
        case .unknownFault: "fault"
        case .levelNotOfFault: "level"
        case .unknownNode(_, let step, _), .impossibleStep(let step, _): "steps[\(step)]"
        case .outOfRange, .noExpectation: "steps"
        }
    }

    public var description: String {
        switch self {
        case .unknownFault(let name):
            "unknown fault \(name): expected one of \(Catalogue.faults.map(\.name).joined(separator: ", "))"
        case .levelNotOfFault(let level, let fault, let known):
            "\(fault) supports level \(known.map(\.rawValue).joined(separator: ", ")), not \(level.rawValue)"
        case .unknownNode(let name, let step, let known):
            "steps[\(step)]: unknown node \(name): expected one of \(known.joined(separator: ", "))"
        case .outOfRange(let what, let expected, let found):
            "\(what): expected \(expected.lowerBound) to \(expected.upperBound), found \(found)"
        case .noExpectation: "no step has an expectation: add \"expect\" to at least one step"
        case .impossibleStep(let index, let reason): "steps[\(index)]: \(reason)"
        }
    }
}

extension Scenario {
    /// What is wrong with it, or nil.
    public var problem: ScenarioProblem? {
        if let fault {
            guard let known = Catalogue.fault(named: fault) else { return .unknownFault(fault) }
            if let level, !known.levels.contains(level) {
                return .levelNotOfFault(level: level, fault: fault, known: known.levels)
            }
        }
        for (what, range, found) in [
            ("council", 1...Self.councilMax, councilNames.count), ("rangers", 1...Self.rangersMax, rangers),
            ("steps", 1...Self.stepsMax, steps.count),
            ("expectations", 0...Self.expectationsMax, steps.map(\.expectations.count).max() ?? 0),
        ] where !range.contains(found) {
            return .outOfRange(what: what, expected: range, found: found)
        }
        guard steps.contains(where: { !$0.expectations.isEmpty || $0.expectsRefusal }) else { return .noExpectation }
        let names = nodeNames
        for (index, step) in steps.enumerated() {
            let named = step.disruption.names + (step.colluders?.members ?? []) + step.expectations.flatMap(\.names)
            let twins: [String] =
                step.disruption.kind == .partition
                ? steps[..<index].filter { $0.disruption.kind == .twin }.flatMap(\.disruption.names).map(
                    Partition.twinName) : []
            if let stranger = named.first(where: { !names.contains($0) && !twins.contains($0) }) {
                return .unknownNode(stranger, step: index, known: names)
            }
        }
        for index in steps.indices {
            if let name = steps[index].disruption.motion?.node, !councilNames.contains(name) {
                return .impossibleStep(
                    index, reason: "\(name) is a ranger, and only validators join or leave the council")
            }
            if steps[index].expectsRefusal,
                !Disruption.Kind.refusable.contains(where: { $0 == steps[index].disruption.kind })
            {
                let actions: String = Disruption.Kind.refusable.map(\.rawValue).joined(separator: ", ")
                return .impossibleStep(index, reason: "only these actions can be refused: \(actions)")
            }
            if let reason = rollbackProblem(atStep: index) ?? problem(withColludersOf: steps[index]) {
                return .impossibleStep(index, reason: reason)
            }
        }
        return nil
    }

    private func problem(withColludersOf step: Step) -> String? {
        if let ranger = (step.disruption.colluders + (step.colluders?.members ?? [])).first(where: rangerNames.contains)
        {
            return "\(ranger) is a ranger, and only validators can be colluders"
        }
        guard case .partition(let sides, let colluders) = step.disruption else { return nil }
        return Partition(sides, colluders: colluders).problem
    }

    private func rollbackProblem(atStep index: Int) -> String? {
        let step: Step = steps[index]
        let earlier: [Step] = steps[..<index].filter { !$0.expectsRefusal }
        if step.disruption == .rewind(to: nil) {
            // A rollback to a given block may discard the block of the snapshot.
            let latest = earlier.map(\.disruption).last {
                $0 == .snapshot || ($0.kind == .rewind && $0 != step.disruption)
            }
            guard latest == .snapshot else {
                return "there is no snapshot to revert to: add a snapshot step, or set \"to\""
            }
        }
        if step.disruption.rollsBack, !step.expectsRefusal {
            let kinds = earlier.map(\.disruption.kind)
            let isPartitioned = kinds.last { $0 == .partition || $0 == .heal } == .partition
            guard isPartitioned || !stopped(afterStep: index).isEmpty else { return nil }
            return "a rollback needs every node running and connected: start, resume or heal first"
        }
        guard step.disruption.kind == .inject, let rollback = earlier.lastIndex(where: \.disruption.rollsBack)
        else { return nil }
        // Faults are told apart by their height.
        guard case .height(let height, _) = step.moment else { return nil }
        for before in earlier[..<rollback] where before.disruption.kind == .inject {
            guard case .height(let other, _) = before.moment else {
                return "a fault after a rollback cannot have a height, because an earlier fault has none"
            }
            guard other >= height else { continue }
            return "a fault after a rollback needs a height above \(other), where an earlier step injects one"
        }
        return nil
    }
}

extension Expectation {
    /// Every node that the expectation names.
    var names: [String] {
        func names(_ scope: Scope) -> [String] {
            if case .nodes(let names) = scope { names } else { [] }
        }
        func names(_ subject: Subject) -> [String] {
            if case .node(let name) = subject { [name] } else { [] }
        }
        return switch what {
        case .progress(_, let scope), .standstill(let scope): names(scope)
        case .score(_, let subject, _): names(subject)
        case .alive(let name, _): [name]
        case .notice(_, let scope, let subject): names(scope) + names(subject)
        case .flagged, .detected, .failed, .nothingFlagged, .fork, .roundChange, .dropped, .refused, .feature: []
        }
    }
}
