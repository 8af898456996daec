import ArgumentParser
import Configuration
import Platform

/// Which node a command is about, by its configuration.
struct ConfigurationOption: ParsableArguments {
    /// Where containers say it once for all commands.
    private static let variable = "FIRETOWER_CONFIG"

    @Option(
        help: ArgumentHelp(
            "The node's JSON configuration file (default: $\(Self.variable)).", valueName: "file"))
    var config: String?

    var file: String? { config ?? ProcessInfo.processInfo.environment[Self.variable] }

    func validate() throws {
        guard file != nil else { throw ValidationError("Missing expected argument '--config <file>'") }
    }

    func settings() throws(ConfigurationError) -> NodeConfiguration { try NodeConfiguration(file: file ?? "") }
}
