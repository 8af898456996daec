import ArgumentParser
import Dispatch
import Incidents
import JSON
import Lab
import Launcher
import Primitives
import Simulator
import Studies
import Synchronization

// `simulate --scenario`
extension SimulateCommand {
    func verdict(ofScenario place: String) async throws -> Verdict {
        let study: Study = try options.study(of: place)
        guard options.isSweep else { return try verdict(of: study.combinations[0].scenario) }
        for combination in study.combinations { try Simulation.check(combination.scenario) }
        let runner: StudyOptions.Runner = .init(command: "simulate --scenario", isSimulated: true, jobs: jobs) {
            scenario, _ in
            await Self.outcome(of: scenario)
        }
        return try await options.sweep(study, of: place, with: runner)
    }

    private func verdict(of scenario: Scenario) throws -> Verdict {
        let (assessment, events) = try Simulation.run(scenario, keepsTrace: trace)
        for event in events { say(event) }
        for finding in assessment.findings { say(finding.summary) }
        for proof in assessment.proofs { say("proof \(proof.report.code), \(proof.byteCount.counted("byte"))") }
        if !assessment.convicted.isEmpty { say("convicted: \(assessment.convicted.joined(separator: ", "))") }
        for line in assessment.reasons + assessment.explanation { say(line) }
        say("\(scenario.name): \(assessment.isGreen ? "green" : "red")")
        return Verdict(assessment.isGreen ? .yes : assessment.isRefuted ? .no : .unknown, Self.fields(of: assessment))
    }

    private static func fields(of assessment: Assessment) -> [String: JSONValue] {
        [
            "scenario": .string(assessment.scenario.name), "reasons": .texts(assessment.reasons),
            "convicted": .texts(assessment.convicted), "explanation": .texts(assessment.explanation),
            "council": assessment.council.map(JSONValue.texts) ?? .null,
            "refusedSteps": .array(assessment.refusedSteps.map { .integer(Int64($0)) }),
        ]
    }

    private final class Cancellation: Sendable {
        let isSet: Atomic<Bool> = .init(false)
    }

    /// It runs outside the pool of Swift's tasks, which must stay free to notice Ctrl-C.
    private static func outcome(of scenario: Scenario) async -> Study.Outcome {
        let cancellation: Cancellation = .init()
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                DispatchQueue.global().async { continuation.resume(returning: outcome(of: scenario, cancellation)) }
            }
        } onCancel: {
            cancellation.isSet.store(true, ordering: .relaxed)
        }
    }

    private static func outcome(of scenario: Scenario, _ cancellation: Cancellation) -> Study.Outcome {
        do {
            let assessment: Assessment = try Simulation.run(scenario, keepsTrace: false) {
                cancellation.isSet.load(ordering: .relaxed)
            }.assessment
            return .init(assessment, reasons: assessment.reasons, document: .object(fields(of: assessment)))
        } catch {
            return .init(nil, reasons: [error.description], document: ["reasons": .texts([error.description])])
        }
    }
}
