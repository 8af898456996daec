import ArgumentParser
import Commands
import JSON
import PlasmaAgents
import Primitives

struct PlasmaInjectCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "inject",
        abstract: "Have a wallet pay a coin of 1 KLAY, and try to take it back with the operator's help.",
        discussion: """
            spent-exit: the thief exits the coin that it has spent.
            double-spend: the operator includes a second transfer of the thief, who exits with it.
            forged-history: the operator includes a transfer that the victim never signed.
            withheld-block: the operator submits a root and serves no proofs for it.
            overwritten-root: the operator submits another root for the payment's block.
            cancelled-exit: the thief tries to cancel a forged exit once it is challenged.

            With --wait, it exits with 0 if the victim keeps the coin or is paid for it, with 1 if the victim loses the coin \
            or a bond, and with 2 if there is no verdict.
            """)

    @Argument(help: "The fault.")
    var fault: PlasmaFault
    @Option(help: ArgumentHelp("The wallet that pays and cheats.", valueName: "wallet"))
    var thief = "alice"
    @Option(help: ArgumentHelp("The wallet that is paid.", valueName: "wallet"))
    var victim = "bob"
    @Option(
        defaultAsFlag: DurationArgument.longestWait, parsing: .next,
        help: ArgumentHelp(
            "Wait for the outcome, explain it, and have the operator release withheld blocks.", valueName: "time"))
    var wait: DurationArgument?
    @OptionGroup var options: ServiceOptions

    func verdict() async throws -> Verdict {
        var run = try await PlasmaFaultRun(fault, in: options.plasma(), thief: thief, victim: victim)
        let action = try await run.inject()
        if !options.json || wait == nil {
            options.print(["fault": .string(fault.rawValue), "coin": .string(run.coin.coinText)], or: action)
        }
        guard let wait else { return .yes }
        let outcome: PlasmaFaultOutcome = try await wait.limit { [run] in
            var run: PlasmaFaultRun = run
            return try await run.awaitOutcome()
        }
        options.print(outcome.json, or: outcome.lines.joined(separator: "\n"))
        return Verdict(isTrue: outcome.isStopped)
    }
}
