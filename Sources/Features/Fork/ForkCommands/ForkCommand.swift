import ArgumentParser
import Chain
import Commands
import Configuration
import ForkService
import JSON
import Launcher
import Primitives

struct ForkCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "fork", abstract: "Export the cache of a fork. To start one, use up --fork-url.",
        subcommands: [Export.self])

    struct Export: ResultCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "export", abstract: "Save what was fetched for this fork in one file.",
            discussion: "The file has no URL or key. To repeat a run from it, use --offline --fork-cache FILE.")

        @Argument(help: "The file. If it is an earlier export, the values are added to it.")
        var file: String
        @OptionGroup var options: FolderOptions
        @OptionGroup var format: FormatOptions

        func result() async throws -> JSONValue {
            let network: LocalNetwork = try options.network()
            guard let origin = try network.genesis().origin else {
                throw TestnetError.operation("cannot export the cache", reason: "the network is no fork")
            }
            let count: Int = try OriginCache.open(of: origin, network: network.folder.path)
                .export(of: origin, to: file, network: network.folder.path)
            say("saved \(count.counted("value")) of block \(origin.pin.number) in \(file)")
            return ["file": .string(file), "values": .integer(count), "number": .integer(origin.pin.number)]
        }
    }
}
