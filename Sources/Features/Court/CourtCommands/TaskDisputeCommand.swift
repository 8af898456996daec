import ArgumentParser
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtContracts
import JSON
import Launcher
import Primitives

struct TaskDisputeCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "dispute", abstract: "Play a bisection game about a sample task on the running network.",
        discussion: """
            Posts a task without state hashes. A cheating solver submits a false result, a challenger bisects it down \
            to one step, and an honest solver then takes over. Exits with 0 if the task ends with the correct result, \
            with 1 if it does not, and with 2 if the task could not be posted or monitored.
            """)

    @Option(help: ArgumentHelp("The number of parts per round (2 to 64).", valueName: "parts"))
    var bisect: UInt64 = 16
    @OptionGroup var chain: CourtAccountOptions
    @OptionGroup var format: FormatOptions

    func validate() throws { try require(bisect, of: "bisect", in: CourtMove.partsAllowed) }

    func result() async throws -> JSONValue {
        let problem: String? = try await answering { try await play() }
        if let problem { Console.complain("\(problem)\n") }
        return try verdict(problem == nil, ["reason": problem.map(JSONValue.string) ?? .null])
    }

    /// - Returns: Why the task has not ended with the correct result; nil if it has.
    private func play() async throws -> String? {
        var terms = TaskTerms()
        terms.stride = terms.stepsMax
        let (question, market) = (try TaskQuestion.dogecoinHeader(), try await chain.market())
        let workers = try await TaskWorkers(
            for: terms, on: market, wallet: chain.wallet(), cheats: true, bisecting: bisect)
        let posted = try await market.post(question, terms)
        say(posted.summary())
        let timeout: Duration = TaskWorkers.defaultTimeout + .seconds(terms.window)
        let (task, problem) = try await workers.run(on: posted, at: chain.place, timeout: timeout, format: .hex) {
            say($0.summary())
        }
        try await ChainClient.requireSoundChain(at: chain.place.nodes())
        guard let result = task.result else {
            return "\(problem ?? "no result within \(timeout.text)"): \(task.summary())"
        }
        let isCorrect: Bool = result == question.answer(stepsMax: terms.stepsMax)?.ending
        return isCorrect ? nil : "the court has upheld a false result: \(task.summary())"
    }
}
