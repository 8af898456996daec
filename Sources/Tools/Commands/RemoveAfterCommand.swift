import ArgumentParser
import Launcher

/// The watchdog of a temporary network.
struct RemoveAfterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: Watchdog.command, abstract: "End a network as soon as a process has ended.",
        shouldDisplay: false)

    @Argument(help: "The id of the process.") var process: Int32
    @Argument(help: "The start time of the process.") var started: String
    @Argument(help: "What becomes of the network.") var ending: TemporaryNetwork.Ending
    @Argument(help: "The network's directory.") var directory: String

    func run() async throws {
        try await Watchdog.run(after: ProcessIdentity(id: process, started: started), ending, NetworkFolder(directory))
    }
}

extension TemporaryNetwork.Ending: ExpressibleByArgument {}
