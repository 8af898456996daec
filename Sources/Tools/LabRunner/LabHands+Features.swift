internal import ChainClient
internal import Lab
internal import Launcher
internal import Waiting

// The actions and conditions that features add to scenarios.
extension LabHands {
    private static let checkInterval = Duration.milliseconds(100)

    func perform(
        _ term: FeatureTerm, _ act: inout Observations.Act, _ background: inout TaskGroup<Void>
    ) async throws(TestnetError) {
        guard let action = term.body as? any ScenarioAction else {
            throw .operation("cannot run \(term.name)", reason: "it is not an action")
        }
        if let error = await error(of: { try await action.perform(on: shared) }) {
            throw .operation("\(term.name) did not succeed", reason: error.readableDescription)
        }
        let effects = shared.takeEffects()
        act.culprits = effects.culprits
        for agent in effects.agents {
            background.addTask {
                do { try await agent() } catch {
                    guard !Task.isCancelled else { return }
                    notebook.tell { $0.trouble("\(term.summary): \(error.readableDescription)") }
                }
            }
        }
    }

    /// Checks each condition of a step in the background, until its expectation is decided.
    func startChecks(ofStep step: Int, _ background: inout TaskGroup<Void>) {
        for (index, expectation) in scenario.steps[step].expectations.enumerated() {
            guard case .feature(let term, _) = expectation.what else { continue }
            background.addTask {
                while !Task.isCancelled, findings(ofStep: step, of: scenario, notebook.observations)[index].isOpen {
                    let begin = notebook.now
                    let problem = await problem(with: term)
                    guard !Task.isCancelled else { return }
                    notebook.tell { seen in
                        seen.tell(
                            Observations.Check(step: step, expectation: index, time: begin...seen.now, problem: problem)
                        )
                    }
                    guard await Poll(every: Self.checkInterval).next() else { return }
                }
            }
        }
    }

    private func problem(with term: FeatureTerm) async -> String? {
        guard let condition = term.body as? any ScenarioCondition else { return "\(term.name) is not a condition" }
        do { return try await condition.problem(on: shared) } catch { return error.readableDescription }
    }
}
