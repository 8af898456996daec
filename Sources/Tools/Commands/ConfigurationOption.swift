import ArgumentParser
import Configuration
import Launcher
import Platform

/// Which node a command is about, by its configuration.
struct ConfigurationOption: ParsableArguments {
    /// Where containers say it once for all commands.
    private static let variable = "FIRETOWER_CONFIG"

    static var help: ArgumentHelp {
        ArgumentHelp("The node's JSON configuration file (default: $\(variable)).", valueName: "file")
    }
    static var fileFromEnvironment: String? { environmentValue(variable) }

    @Option(help: Self.help)
    var config: String?

    var file: String? { config ?? Self.fileFromEnvironment }

    func validate() throws {
        guard file != nil else { throw ValidationError("Missing expected argument '--config <file>'") }
    }

    func settings() throws -> NodeConfiguration {
        try ChainReplacement.recover(besideConfiguration: file ?? "")
        return try NodeConfiguration(file: file ?? "")
    }
}
