import ArgumentParser
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtContracts
import JSON
import Launcher
import Primitives

struct TaskDisputeCommand: CheckCommand, FormattedCommand, ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "dispute", abstract: "Play a bisection game about a sample task on the running network.",
        discussion: """
            Posts a task without state hashes. A cheating solver submits a false result, a challenger bisects it down \
            to one step, and an honest solver then takes over. Exits with 0 if the task ends with the correct result, \
            with 1 if it does not, and with 2 if it has not ended in time, or could not be posted or monitored.
            """)

    @Option(help: ArgumentHelp("The number of parts per round (2 to 64).", valueName: "parts"))
    var bisect: UInt64 = 16
    @OptionGroup var chain: CourtAccountOptions
    @OptionGroup var format: FormatOptions

    func validate() throws { try require(bisect, of: "bisect", in: CourtMove.partsAllowed) }

    func verdict() async throws -> Verdict {
        var terms = TaskTerms()
        terms.stride = terms.stepsMax
        let (question, market) = (try TaskQuestion.dogecoinHeader(), try await chain.market())
        let workers = try await TaskWorkers(
            for: terms, on: market, wallet: chain.wallet(), cheats: true, bisecting: bisect)
        let posted = try await market.post(question, terms)
        posted.labelSubmissions(at: chain.place)
        say(posted.summary())
        let timeout: Duration = TaskWorkers.defaultTimeout + .seconds(terms.window)
        let (task, problem) = try await workers.run(on: posted, at: chain.place, timeout: timeout, format: .hex) {
            say($0.summary())
        }
        guard let result = task.result else {
            return failure(
                task.hasExpired ? .no : .unknown, "\(problem ?? "no result within \(timeout.text)"): \(task.summary())")
        }
        guard result == question.answer(stepsMax: terms.stepsMax)?.ending else {
            return failure(.no, "the court has upheld a false result: \(task.summary())")
        }
        return Verdict(.yes, ["reason": .null])
    }

    private func failure(_ kind: Verdict.Kind, _ reason: String) -> Verdict {
        Console.complain("\(reason)\n")
        return Verdict(kind, ["reason": .string(reason)])
    }
}
