import ArgumentParser
import Commands
import Configuration
import Launcher
import Primitives
import StateFiles

extension ForkCommand {
    /// Nodes of version 0.3.0 and earlier run this for `anvil_reset` and `anvil_loadState`, and find it after the program
    /// has been upgraded. They pass the next chain in files of their directory.
    struct Replace: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "replace", abstract: "Give all nodes another genesis.", shouldDisplay: false)

        @Option(help: ArgumentHelp("The node that asks, and restarts itself.", valueName: "node"))
        var besides: String
        @Flag(help: "Only check that nothing depends on the running chain.")
        var check: Bool = false
        @Flag(help: "Only check that the next chain can be made from the node's requests.")
        var prepare: Bool = false
        @Flag(help: "Only wait until the nodes of the new chain are connected.")
        var wait: Bool = false
        @Option(help: ArgumentHelp("Return to this chain, which a loaded state has replaced.", valueName: "number"))
        var earlier: Int?
        @OptionGroup var options: FolderOptions

        func run() async throws {
            let network: LocalNetwork = try options.network()
            if wait { return _ = try await network.barrier() }
            if check { return try GenesisReplacement.requireIndependence(of: network.folder) }
            let replacement: GenesisReplacement = try .init(
                of: network.folder, for: besides, keeping: { try ReplacedFaults.keep(in: $0) })
            defer { replacement.end() }
            if earlier != nil { return try await replacement.commit(returningTo: earlier) }
            let files: [String] = ["next-origin.json", "next-state.json", "next-origin.json.base-fee"]
                .map { "\(network.folder.directory(of: besides))/\($0)" }
            defer { if !prepare { files.forEach(System.removeFile) } }
            let fork: ForkSettings? = System.exists(files[0]) ? try .init(file: files[0]) : nil
            let dump: AnvilDump? =
                System.exists(files[1]) ? try .init(SettingsFile.read(files[1], bytesMax: AnvilDump.fileBytesMax)) : nil
            let fee: Bytes =
                fork == nil && dump == nil && System.exists(files[2]) ? try SettingsFile.read(files[2]) : []
            let warnings: [String] = try await replacement.prepare(
                forking: fork, loading: dump, baseFee: fee.count == 32 ? UInt256(bigEndian: fee[...]) : nil)
            if prepare { warnings.forEach(say) } else { try await replacement.commit(returningTo: nil) }
        }
    }
}
