import ArgumentParser
import Primitives
import SystemContracts
import Testnet

struct SolverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "solver", abstract: "Solves tasks of the market, defends its claims, and collects the rewards.",
        discussion: """
            It may be killed at any time, and goes on from what the chain says. A challenge that nobody answers within the \
            task's window costs it the deposit.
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
        defaultAsFlag: LieArgument(),
        help: ArgumentHelp(
            "Claim a false result, once for each task, with false states from this step on.", valueName: "step"))
    var lie: LieArgument?
    @Option(help: ArgumentHelp("Leave tasks that pay less.", valueName: "KLAY"))
    var rewardMin = KLAYArgument(0)
    @OptionGroup var options: PartyOptions

    func run() async throws {
        try await options.work(
            as: lie == nil ? .solver : .liar, solving: CourtParty.Solving(rewardMin: rewardMin.peb, lieAt: lie?.choice))
    }
}

struct ChallengerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "challenger", abstract: "Checks every claim before the court, and brings down the false ones.",
        discussion: """
            It also defends true claims whose solvers are away. It gets half of each deposit that it wins. It may be killed \
            at any time, and goes on from what the chain says.
            """)

    @Option(
        help: ArgumentHelp(
            "Play the textbook game down to one step, with so many parts a round: 2 halves.", valueName: "parts"))
    var game: UInt64?
    @OptionGroup var options: PartyOptions

    func validate() throws { try require(game, of: "game", in: CourtMove.partsAllowed) }

    func run() async throws { try await options.work(as: .challenger, parts: game) }
}

/// What solver and challenger have in common.
struct PartyOptions: ParsableArguments {
    @OptionGroup var limit: StepLimitOptions
    @OptionGroup var chain: CourtAccountOptions

    func work(as usual: CourtAccountOptions.UsualAccount, solving: CourtParty.Solving? = nil, parts: UInt64? = nil)
        async throws
    {
        var party = CourtParty(
            try chain.place.nodes(), key: try chain.payer(usual), tell: { say($0) },
            complain: { Console.complain("\($0)\n") })
        (party.solving, party.parts, party.stepsMax) = (solving, parts, limit.stepsMax)
        try await interruptible { [party] () throws(TestnetError) in try await party.run() }
    }
}
