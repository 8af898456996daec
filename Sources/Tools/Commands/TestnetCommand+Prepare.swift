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

            For an existing network, a higher --validators or --rangers adds nodes, and --child adds a child chain to \
            a running one. The Compose or Kubernetes file is then written again.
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
    @Option(
        help: ArgumentHelp(
            "The Kubernetes namespace, for qualified host names (default: firetower).", valueName: "name"))
    var namespace: String?
    @Option(help: ArgumentHelp("Also write a Docker Compose file. This implies --containers.", valueName: "file"))
    var compose: String?
    @Option(
        help: ArgumentHelp(
            "A Compose file of your own that runs the nodes, for the advice of other commands.", valueName: "file"))
    var managedBy: String?
    @Option(
        help: ArgumentHelp(
            "The container image that Compose or Kubernetes runs (default: firetower).", valueName: "name"))
    var image: String?
    /// For scripts/references.py, with `--json`.
    @Flag(help: .private)
    var describeSettings: Bool = false
    @OptionGroup var genesis: GenesisOptions
    @OptionGroup var place: FolderOptions
    @OptionGroup var format: FormatOptions

    private static let namespaceLengthMax: Int = 63

    private var options: FolderOptions { place.withoutSearch }

    func validate() throws {
        try checkOption(validators, 1...TestnetManifest.councilMax, "validators")
        try checkOption(rangers, 0...TestnetManifest.rangersMax, "rangers")
        try checkShardCount(shards)
        let files: [String] = [kubernetes, compose, managedBy].compactMap(\.self)
        guard files.count <= 1 else {
            throw ValidationError("use only one of --kubernetes, --compose and --managed-by")
        }
        guard !files.contains("") else { throw ValidationError("expected a file name, found an empty string") }
        guard image == nil || kubernetes ?? compose != nil else {
            throw ValidationError("--image requires --kubernetes or --compose")
        }
        if let image, image.isEmpty || image.contains(where: \.isWhitespace) {
            throw ValidationError("--image: expected the name of an image, found \(image.debugDescription)")
        }
        guard place.child == nil || compose == nil else {
            throw ValidationError("--compose writes all chains of a network, so leave out --child")
        }
        guard let namespace else { return }
        guard kubernetes != nil else { throw ValidationError("--namespace requires --kubernetes") }
        guard (1...Self.namespaceLengthMax).contains(namespace.count), namespace.first != "-", namespace.last != "-",
            namespace.allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") })
        else {
            throw ValidationError(
                "--namespace: expected up to \(Self.namespaceLengthMax) lower-case letters, digits and inner hyphens, "
                    + "found \(namespace.debugDescription)")
        }
    }

    func result() async throws -> JSONValue {
        if describeSettings { return SettingTable.reference }
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: $0) }
        wishes.options = try genesis.values()
        (wishes.council, wishes.rangers) = (validators, rangers)
        wishes.shards = shards.map { UInt8($0) }
        (wishes.addsNodes, wishes.isForCluster) = (true, kubernetes != nil)
        if let file = compose ?? kubernetes { try Deployment(options.folder).requireReplaceable(file) }
        let folder: NetworkFolder = options.folder
        let before: LocalNetwork? = try folder.holdsNetwork() ? LocalNetwork(folder) : nil
        let (oldSettings, oldToken): ([String: JSONValue], Secret<String>?) = (
            try before?.startSettings() ?? [:], folder.rpcToken
        )
        let inContainers: Bool =
            containers || compose != nil || (kubernetes != nil && wishes.merged.shards != nil)
            || (before?.record.supervisor != nil && before?.record.hosts == .byName)
        if inContainers || kubernetes != nil {
            guard wishes.merged.fork == nil else { throw TestnetError.forkInContainers }
            try before?.requireFitForContainers()
        }
        if inContainers {
            try before?.requireStoppedTree()
            wishes.useContainers(in: folder)
        }
        let child: SupervisedChild? = try SupervisedChild(options, wishes)
        let up = Up(folder, executable: try ThisProgram.path(), deadline: .zero)
        let network: LocalNetwork = try await child?.prepare(with: up) ?? up.prepare(wishes) { say($0) }
        if inContainers || kubernetes != nil || network.isForContainers || folder.rpcToken != oldToken {
            try network.updateChildren(inContainers: inContainers)
        }
        try writeDeployment(isNew: before == nil && options.child == nil)
        if before?.record.supervisor?.kind == .kubernetes {
            // The next steps name the command that applies it.
            try await LocalNetwork(folder).observed().updateDisruptionBudget { _ in }
        }
        try await child?.connect(network)
        for line in Reports.nodes(network) { say(line) }
        let needsRestart: Bool = try network.startSettings().contains {
            oldSettings[$0.key, default: $0.value] != $0.value
        }
        try showNextSteps(for: LocalNetwork(folder), after: before?.record, needsRestart: needsRestart)
        return try network.overview()
    }

    private func writeDeployment(isNew: Bool) throws(TestnetError) {
        let deployment: Deployment = .init(options.folder)
        if let file = compose ?? kubernetes {
            try deployment.generate(
                file, for: compose == nil ? .kubernetes : .compose, image: image, namespace: namespace, isNew: isNew)
        } else if let managedBy {
            try deployment.record(Supervisor(.compose, file: managedBy))
        } else {
            try deployment.update()
        }
    }

    private func showNextSteps(for network: LocalNetwork, after before: NetworkRecord?, needsRestart: Bool) throws {
        let (folder, deployment): (NetworkFolder, Deployment) = (network.folder, .init(network.folder))
        let isCluster: Bool = network.record.supervisor?.kind == .kubernetes
        let added: [NodeRecord] = network.record.nodes.filter { !(before?.nodes ?? []).map(\.name).contains($0.name) }
        if let command = try deployment.applyCommand() {
            say("\nto start it\(isCluster ? " in a cluster" : ""): \(command)")
        } else if !added.isEmpty, before != nil || options.child != nil {
            say("\nto start the new nodes, \(try deployment.advice(toStart: added.map(\.name), of: folder))")
        }
        if needsRestart { say(try deployment.restartAdvice()) }
        for node in added where before != nil {
            let words: String = "add \(node.role == .council ? "validator" : "ranger") \(node.name)"
            say("once \(node.name) runs: \(Invocation.testnet(words, in: folder.path))")
        }
        if let kubernetes {
            say("\(kubernetes) contains the network's secrets, so only you can read it, and Git ignores it")
            if network.hasChainData {
                Console.complain("warning: the pods start at the genesis block, without the data in \(folder.path)\n")
            }
        }
        for line in Reports.token(network) { say(line) }
    }
}
