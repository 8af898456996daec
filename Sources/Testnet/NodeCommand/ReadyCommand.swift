import ArgumentParser
import Client
import Configuration
import Testnet

/// `node ready --config FILE`: for whatever looks after containers and services, which knows a node by its command.
struct ReadyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ready", abstract: "Asks a running node whether it is ready for clients.",
        discussion: "Ends with 0 if it is, else with 1, and says why: as a container's health check.")

    @OptionGroup var configuration: ConfigurationOption

    func run() async throws {
        let settings = try configuration.settings()
        let client = RPCClient(settings.rpc)
        defer { client.close() }
        let hindrances = try await client.hindrances()
        for hindrance in hindrances { say(hindrance) }
        guard hindrances.isEmpty else { throw ExitCode.failure }
        say("\(settings.name) is ready")
    }
}
