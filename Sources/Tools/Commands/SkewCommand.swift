import ArgumentParser
import JSON
import Launcher
import Misconduct
import Primitives

struct SkewCommand: ResultCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "skew", abstract: "Set a node's clock ahead or behind.",
        discussion: """
            Example: skew cn2 --ahead 10s

            The skew lasts until `\(Invocation.testnet("inject --cancel"))`, a skew of 0, or a restart of the node.
            """)

    @Argument(help: "The name of the node.", completion: .processes)
    var node: String
    @Option(help: ArgumentHelp("How far the clock is ahead, such as 10s.", valueName: "time"))
    var ahead: DurationArgument?
    @Option(help: ArgumentHelp("How far the clock is behind.", valueName: "time"))
    var behind: DurationArgument?
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard ahead == nil || behind == nil, let amount = ahead ?? behind, amount.duration <= Injection.clockSkewMax
        else {
            throw ValidationError("expected either --ahead or --behind, of at most one day")
        }
    }

    func result() async throws -> JSONValue {
        let skew: Duration = (ahead?.duration ?? .zero) - (behind?.duration ?? .zero)
        try await FaultLab(options.open()).skewClock(of: node, by: skew)
        let state: String? = ahead.map { "\($0) ahead" } ?? behind.map { "\($0) behind" }
        say("the clock of \(node) is \(skew == .zero ? "correct" : state ?? "correct")")
        return ["node": .string(node), "skewMilliseconds": .integer(skew.milliseconds)]
    }
}
