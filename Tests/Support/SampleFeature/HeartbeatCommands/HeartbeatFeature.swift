import ArgumentParser
import ChainAccess
package import Commands
import HeartbeatContracts
import HeartbeatService
import Launcher

extension Feature {
    /// A minimal feature to copy from: a native contract, a JSON-RPC method, an agent and a command.
    package static var heartbeat: Feature {
        var feature = Feature(
            chain: .heartbeat, node: heartbeatService,
            commands: [FeatureCommand(HeartbeatCommand.self, in: "Heartbeat")])
        feature.dashboardCommands = ["heartbeat"]
        return feature
    }
}

struct HeartbeatCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "heartbeat", abstract: "Print the number of beats.")

    @OptionGroup var options: FolderOptions

    func run() async throws {
        let chain = try options.network().chainClient()
        let (beats, _) = try await chain.read(HeartbeatABI.status, (), of: HeartbeatABI.address)
        Console.print("\(beats)")
    }
}
