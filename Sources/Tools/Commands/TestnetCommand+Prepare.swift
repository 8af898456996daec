import ArgumentParser
import Configuration
import JSON
import Launcher
import Primitives

struct PrepareCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "prepare",
        abstract: "Create a network's directory without starting it, for containers and process supervisors.",
        discussion: """
            Start each node with `\(Invocation.alone("run --config DIR/NAME/config.json"))`.

            If each node runs on its own machine, set "hosts" in the manifest: either {"cn1": "192.0.2.1", …} or a \
            pattern for all nodes, such as "{node}.example.org".
            """)

    @Option(help: ArgumentHelp("The number of validators (default: 4).", valueName: "number"))
    var validators: Int?
    @Option(help: ArgumentHelp("The number of rangers (default: 2).", valueName: "number"))
    var rangers: Int?
    @Option(help: ArgumentHelp("A JSON file with the network's settings.", valueName: "file"))
    var manifest: String?
    @Flag(help: "Configure each node for its own container, with the node's name, such as cn1, as its host name.")
    var containers = false
    @Option(help: ArgumentHelp("Also create this many shards, and their router.", valueName: "number"))
    var shards: Int?
    @Option(
        help: ArgumentHelp(
            "Also write Kubernetes objects for `kubectl apply --server-side -f` to this file.", valueName: "file"))
    var kubernetes: String?
    @Option(help: ArgumentHelp("The container image that Kubernetes runs (default: firetower).", valueName: "name"))
    var image: String?
    /// For scripts/references.py, with `--json`.
    @Flag(help: .private)
    var describeSettings: Bool = false
    @OptionGroup var genesis: GenesisOptions
    @OptionGroup var place: FolderOptions
    @OptionGroup var format: FormatOptions

    private var options: FolderOptions { place.withoutSearch }

    func validate() throws {
        try checkOption(validators, 1...TestnetManifest.councilMax, "validators")
        try checkOption(rangers, 0...TestnetManifest.rangersMax, "rangers")
        try checkShardCount(shards)
        guard image == nil || kubernetes != nil else { throw ValidationError("--image requires --kubernetes") }
    }

    func result() async throws -> JSONValue {
        if describeSettings { return SettingTable.reference }
        genesis.warnOfHardfork()
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: $0) }
        wishes.options = try genesis.values()
        (wishes.council, wishes.rangers) = (validators, rangers)
        wishes.shards = shards.map { UInt8($0) }
        if containers || (kubernetes != nil && wishes.merged.shards != nil) {
            (wishes.hosts, wishes.rpcHost) = (.byName, Container.rpcHost)
        }
        let up = Up(options.folder, executable: try ThisProgram.path(), deadline: .zero)
        let network = try up.prepare(wishes) { say($0) }
        try network.writeRosters()
        for line in Reports.nodes(network) { say(line) }
        guard let kubernetes else { return try network.overview() }
        let text = try Kubernetes(network, image: image ?? "firetower").yaml()
        try SettingsFile.write(Bytes(text.utf8), to: kubernetes, mode: 0o600)
        say("\nto start it in a cluster: kubectl apply --server-side -f \(Invocation.quoted(kubernetes))")
        say("\(kubernetes) contains the nodes' private keys: do not share it")
        return try network.overview()
    }
}
