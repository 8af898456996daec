import ArgumentParser
import Chain
import Commands
import Configuration
import DropInService
import ForkService
import JSON
import Launcher
import NodeHost
import Primitives
import StateFiles

struct ForkCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "fork", abstract: "Export the cache of a fork. To start one, use up --fork-url.",
        subcommands: [Export.self, Replace.self])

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

    /// The part of `anvil_reset` and `anvil_loadState` that only the launcher can do.
    struct Replace: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "replace", abstract: "Give all nodes another genesis.", shouldDisplay: false)

        @Option(help: ArgumentHelp("The node that asks, and restarts itself.", valueName: "node"))
        var besides: String
        @Flag(help: "Only check that nothing depends on the running chain.")
        var check: Bool = false
        @Flag(help: "Only write the next chain's files, from the node's requests.")
        var prepare: Bool = false
        @Flag(help: "Only wait until the nodes of the new chain are connected.")
        var wait: Bool = false
        @Option(help: ArgumentHelp("Return to this chain, which a loaded state has replaced.", valueName: "number"))
        var earlier: Int?
        @OptionGroup var options: FolderOptions

        func run() async throws {
            let network: LocalNetwork = try options.network()
            guard !wait else {
                try await network.barrier()
                return
            }
            let replacement: GenesisReplacement = .init(of: network, for: besides)
            try replacement.check()
            guard !check else { return }
            guard prepare else {
                // A node whose directory cannot be locked is killed and started again instead.
                let locks: [AdvisoryLock] = try network.runningNodes
                    .map { try AdvisoryLock(on: network.folder.directory(of: $0.name)) }.filter { $0.take() }
                return try await replacement.apply(returningTo: earlier, executable: ThisProgram.path()) {
                    for lock in locks { lock.release() }
                }
            }
            let request: ReplacementRequest = .init(in: network.folder.directory(of: besides))
            defer { for path in [request.origin, request.state, request.baseFeePath] { System.removeFile(path) } }
            let fork: ForkSettings? = System.exists(request.origin) ? try .init(file: request.origin) : nil
            let dump: AnvilDump? =
                System.exists(request.state)
                ? try .init(SettingsFile.read(request.state, bytesMax: AnvilDump.fileBytesMax)) : nil
            let baseFee: UInt256? = fork == nil && dump == nil ? try request.baseFee() : nil
            for warning in try await replacement.prepare(forking: fork, loading: dump, baseFee: baseFee) {
                say(warning)
            }
        }
    }
}
