package import Chain
internal import Configuration
package import Lab
package import Launcher
internal import Platform
internal import Primitives
internal import Scenarios
internal import Synchronization

/// Runs scenarios one after the other, until all are assessed or Ctrl-C.
package struct LabSession: Sendable {
    private var scenarios: [Scenario]
    private var inapplicable: [LabReport.Inapplicable] = []
    let executable: String
    let keeps: Bool
    let hooks: ScenarioHooks
    /// Nil to start a new network for each scenario.
    package var network: (any NetworkView)?

    /// - Parameters:
    ///   - executable: The program that nodes run.
    ///   - keeps: Whether the networks' folders stay, for a look at logs and databases.
    package init(
        _ scenarios: [Scenario], executable: String, keeps: Bool, hooks: ScenarioHooks
    ) {
        (self.scenarios, self.executable, self.keeps) = (scenarios, executable, keeps)
        self.hooks = hooks
    }

    /// Moves all scenarios to chains with this hardfork, and sets aside those that such a chain cannot run.
    ///
    /// - Throws: If a scenario's network is invalid under its own hardfork too.
    package mutating func apply(_ hardfork: Hardfork) throws {
        var applicable: [Scenario] = []
        for scenario in scenarios {
            let changed: Scenario = try scenario.under(hardfork)
            var reason: String? = try scenario.refusalOfFaults(under: hardfork)
            for step in scenario.steps where !step.expectsRefusal {
                guard case .feature(let term) = step.disruption else { continue }
                if (term.body as? any ScenarioAction)?.createsChild == true {
                    reason = reason ?? hardfork.childrenProblem
                }
            }
            let folder: NetworkFolder = NetworkFolder(Self.directory(of: scenario, nil))
            let provision: Provision = try Provision(changed.manifest(), in: folder)
            do throws(TestnetError) { try provision.checkGenesis() } catch {
                try Provision(scenario.manifest(), in: folder).checkGenesis()
                reason = error.description
            }
            if let reason {
                inapplicable.append(.init(scenario: scenario, reason: reason))
            } else {
                applicable.append(changed)
            }
        }
        scenarios = applicable
    }

    /// - Parameter report: Is given lines of progress as they come.
    /// - Returns: What came of every scenario that was begun; all processes have ended.
    package func run(report: @Sendable @escaping (String) -> Void) async -> LabReport {
        let results = Results()
        results.report.withLock { $0.inapplicable = inapplicable }
        await untilInterrupted {
            for (index, scenario) in scenarios.enumerated() {
                guard !Task.isCancelled else { break }
                let place = "[\(index + 1)/\(scenarios.count)] \(scenario.name)"
                let row = await self.row(of: scenario) { report("\(place): \($0)") }
                report("\(place): \(Self.line(row))")
                for reason in row.isGreen ? [] : row.reasons + (row.assessment?.explanation ?? []) {
                    report("    \(reason)")
                }
                results.report.withLock { $0.add(row) }
            }
            if Task.isCancelled { results.report.withLock { $0.isInterrupted = true } }
        }
        return results.report.withLock { $0 }
    }

    private final class Results: Sendable {
        let report = Mutex(LabReport())
    }

    /// - Parameter number: That of the run in a sweep.
    package func row(
        of scenario: Scenario, number: Int? = nil, _ report: @Sendable @escaping (String) -> Void
    ) async -> LabReport.Row {
        let directory = Self.directory(of: scenario, number)
        let begin = ContinuousClock.now
        do throws(TestnetError) {
            let runner = ScenarioRunner(
                scenario, executable: executable, directory: directory, hooks: hooks)
            let outcome: ScenarioRunner.Outcome =
                if let network { try await runner.run(on: network, keeps: keeps, report: report) } else {
                    try await runner.run(keeps: keeps, report: report)
                }
            if keeps, network == nil { report("kept the network in \(directory)") }
            return LabReport.Row(scenario, assessment: outcome.assessment, failure: nil, took: outcome.took)
        } catch {
            return LabReport.Row(
                scenario, assessment: nil, failure: error.description, took: ContinuousClock.now - begin)
        }
    }

    private static func line(_ row: LabReport.Row) -> String {
        let took = "\(row.took.seconds(digits: 1)) s"
        guard row.isGreen, let assessment = row.assessment else { return "RED, \(took)" }
        let noticed = assessment.all.map {
            ", detected by \(assessment.detectors.joined(separator: ", ")) within \($0.milliseconds.grouped) ms"
        }
        return "green, \(took)\(noticed ?? "")"
    }

    /// A folder of its own in the system's place for such things.
    package static func directory(of scenario: Scenario, _ number: Int?) -> String {
        let place = URL.temporaryDirectory.path
        let name: String = String(
            scenario.name.prefix(64).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
        return "\(place)/firetower-lab-\(System.processID)-\(name)\(number.map { "-\($0)" } ?? "")"
    }
}
