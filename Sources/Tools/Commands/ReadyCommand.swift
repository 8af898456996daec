import ArgumentParser
import ChainClient
import Configuration
import JSON
import Launcher

/// `node ready --config FILE`: for whatever looks after containers and services, which knows a node by its command.
struct ReadyCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "ready", abstract: "Check whether a running node is ready to serve clients.",
        discussion:
            "Exits with 0 if the node is ready. Otherwise prints the reasons and exits with 1. Use it as a container "
            + "health check.")

    @OptionGroup var configuration: ConfigurationOption
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let settings = try configuration.settings()
        let client = RPCClient(settings.rpc)
        defer { client.close() }
        let hindrances = try await client.hindrances()
        for hindrance in hindrances { say(hindrance) }
        if hindrances.isEmpty { say("\(settings.name) is ready") }
        return try verdict(hindrances.isEmpty, ["reasons": .texts(hindrances)])
    }
}
