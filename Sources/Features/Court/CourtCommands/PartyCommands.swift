import ArgumentParser
import ChainAccess
import Commands
import CourtAgents
import CourtContracts
import CourtService
import Launcher
import Primitives

struct SolverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "solver",
        abstract: "Solve tasks from the task market, defend the claims and collect the rewards.",
        discussion: """
            It can be killed at any time, and resumes from the state of the chain when restarted. It loses its deposit \
            if a challenge is not answered within the task's challenge period.
            """)

    /// A step's number, or "middle".
    struct LieArgument: ExpressibleByArgument, CustomStringConvertible {
        private var step: UInt64?

        init() {}

        init?(argument: String) {
            step = UInt64(argument)
            guard argument == "middle" || step ?? 0 > 0 else { return nil }
        }

        var description: String { step?.description ?? "middle" }
        var choice: @Sendable (UInt64) -> UInt64 { { [step] steps in step ?? steps / 2 } }
    }

    @Option(
        name: .customLong("cheat"), defaultAsFlag: LieArgument(),
        help: ArgumentHelp(
            "Submit one false result for each task, with wrong machine states starting at this step.", valueName: "step"
        ))
    var lie: LieArgument?
    @Option(
        name: .customLong("min-reward"),
        help: ArgumentHelp("Skip tasks with a lower reward (default: the cost of the task's gas).", valueName: "KLAY"))
    var rewardMin: KLAYArgument?
    @OptionGroup var options: PartyOptions

    func run() async throws {
        try await options.work(
            as: lie == nil ? .solver : .liar,
            solving: CourtAgentSettings.Solving(rewardMin: rewardMin?.peb, lieAt: lie?.choice))
    }
}

struct ChallengerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "challenger", abstract: "Check every claim submitted to the court, and refute the false ones.",
        discussion: """
            It receives half of the deposit of each move that it defeats. It also defends correct claims whose solvers \
            are offline. It can be killed at any time, and resumes from the state of the chain when restarted.
            """)

    @Option(
        name: .customLong("bisect"),
        help: ArgumentHelp(
            "Play the full bisection game down to one step, splitting into this many parts per round (2 to 64).",
            valueName: "parts"))
    var game: UInt64?
    @OptionGroup var options: PartyOptions

    func validate() throws { try require(game, of: "bisect", in: CourtMove.partsAllowed) }

    func run() async throws { try await options.work(as: .challenger, parts: game) }
}

/// What solver and challenger have in common.
struct PartyOptions: ParsableArguments {
    @OptionGroup var limit: StepLimitOptions
    @OptionGroup var chain: CourtAccountOptions

    func work(
        as usual: CourtAccountOptions.UsualAccount, solving: CourtAgentSettings.Solving? = nil, parts: UInt64? = nil
    )
        async throws
    {
        let nodes = try await chain.place.nodes()
        var settings = CourtAgentSettings(key: try chain.payer(usual), solving: solving)
        (settings.parts, settings.stepsMax) = (parts, limit.stepsMax)
        let daemon = CourtDaemon(settings, nodes: nodes, log: { say($0) }, warn: { Console.complain("\($0)\n") })
        _ = try await interruptible { () throws(TestnetError) in
            try await onChain { () throws(ChainError) in try await daemon.run() }
        }
    }
}
