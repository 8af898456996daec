import ArgumentParser
import Configuration
import JSON
import Launcher

struct SnapshotCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Save, list, restore and delete snapshots of a whole network.",
        subcommands: [
            SaveSnapshotCommand.self, ListSnapshotsCommand.self, RestoreSnapshotCommand.self,
            DeleteSnapshotCommand.self,
        ])
}

struct SaveSnapshotCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "save", abstract: "Copy the network to its snapshots directory, without stopping it.")

    @Argument(help: "The name of the snapshot.")
    var name: String
    @OptionGroup var options: FolderOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let network: LocalNetwork = try options.network()
        if try await !network.isStoppedComposeProject() {
            // Nodes that were started by hand in this directory can be copied like the launcher's.
            guard network.supervisor.kind == .launcher else {
                throw network.location.refusal(to: "save a snapshot", instead: "snapshot")
            }
            try Snapshots.requireRoot(options.folder)
            try await network.requireNoOpenFork(to: "save a snapshot")
        }
        let entry: Snapshots.Entry = try await options.folder.whileShardsAreLocked {
            try Snapshots(options.folder).save(name)
        }
        say("saved \(name) at block \(entry.height)")
        return entry.json
    }
}

struct ListSnapshotsCommand: ResultCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "List the snapshots, oldest first.")

    @OptionGroup var options: FolderOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        try options.requireSelection()
        // `reset` keeps the snapshots.
        if Snapshots(options.folder).names().isEmpty { _ = try options.network() }
        let entries = try Snapshots(options.folder).list()
        for line in Reports.snapshots(entries.map { ($0.name, $0.height, $0.savedAt) }) { say(line) }
        return .array(entries.map(\.json))
    }
}

struct DeleteSnapshotCommand: ResultCommand {
    static let configuration: CommandConfiguration = .init(commandName: "delete", abstract: "Delete a snapshot.")

    @Argument(help: "The name of the snapshot.")
    var name: String
    @OptionGroup var place: FolderOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        try place.requireSelection()
        let snapshots: Snapshots = .init(place.folder)
        let hasRemains: Bool = try snapshots.delete(name)
        say("deleted snapshot \(name)" + (hasRemains ? ", and kept your files in \(try snapshots.path(of: name))" : ""))
        return ["name": .string(name), "state": "deleted"]
    }
}

struct RestoreSnapshotCommand: ResultCommand, AnyReleaseCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a snapshot, replacing the network or as a second network.",
        discussion: "All blocks after the snapshot are lost, unless --to names another directory.")

    @Argument(help: "The name of the snapshot, or the path of a snapshot directory, such as ./before-upgrade.")
    var name: String
    @Option(help: ArgumentHelp("Restore as a second network in this directory.", valueName: "directory"))
    var to: String?
    @Option(
        help: ArgumentHelp(
            "The JSON-RPC port of the first node; 0 picks free ports (default with --to).", valueName: "port"))
    var basePort: Int?
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var place: FolderOptions
    @OptionGroup var format: FormatOptions

    private var options: FolderOptions { place.withoutSearch }

    func validate() throws {
        if let basePort, basePort != 0, !(1_024...TestnetManifest.basePortMax).contains(basePort) {
            throw ValidationError("--base-port: expected 1024 to \(TestnetManifest.basePortMax), found \(basePort)")
        }
        guard to != "" else { throw ValidationError("--to: expected a directory, found an empty string") }
        guard to.map({ NetworkFolder($0) }) != options.folder else {
            throw ValidationError(
                "--to: this is the network's own directory; omit --to to replace the network with the snapshot")
        }
    }

    func result() async throws -> JSONValue {
        try place.requireSelection()
        place.noteSkippedNetwork()
        let target = to.map { NetworkFolder($0) } ?? options.folder
        let (height, changed) = try await Snapshots(options.folder).restore(name, to: target)
        if to == nil, !changed.isEmpty { say("changed to the snapshot's values: \(changed.joined(separator: ", "))") }
        var wishes = Up.Wishes()
        wishes.basePort = basePort ?? (to == nil ? nil : 0)
        if wishes.basePort == 0 {
            wishes.basePort = try target.freeBasePort(nodes: target.record().nodes.count)
        }
        let (up, wanted) = (Up(target, executable: try program.path()), wishes)
        let network: LocalNetwork
        do {
            network = try await interruptible { () throws(TestnetError) in
                try await up.run(wanted) { Console.complain("\($0)\n") }.network
            }
        } catch {
            // Where no node has started there is nothing to look at: the next try finds room.
            if to != nil { try await Snapshots(options.folder).forgetUnstarted(target) }
            throw error
        }
        for hook in Feature.installed.compactMap(\.afterUp) { try await hook(network, false) }
        try await ChildStarter(executable: try program.path(), movesPorts: to != nil).start(below: network, report: say)
        say("restored \(name) at block \(height): \(network.record.nodes.first?.url ?? "")")
        for line in Reports.token(network) { say(line) }
        return [
            "name": .string(name), "height": .integer(height), "changedSettings": .texts(to == nil ? changed : []),
            "network": try network.overview(),
        ]
    }
}
