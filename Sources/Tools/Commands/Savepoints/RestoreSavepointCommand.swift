import ArgumentParser
import JSON
import Launcher

struct RestoreSavepointCommand: ResultCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "restore-savepoint", abstract: "Return all chains and their run-time settings to a savepoint.")

    @Argument(help: "The result of testnet_savepoint. It can be restored once.")
    var id: String
    @OptionGroup var options: FolderOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let root: LocalNetwork = try options.network().requireLauncher(to: "restore a savepoint", instead: "snapshot")
        try await interruptible { [id] in try await Savepoints(root: root).restore(id) }
        say("restored savepoint \(id)")
        return ["id": .string(id), "state": "restored"]
    }
}
