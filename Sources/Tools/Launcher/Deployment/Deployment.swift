internal import Chain
internal import Configuration
internal import JSON
internal import Primitives

/// Keeps the files that a supervisor needs in step with the members of a chain tree.
package struct Deployment: Sendable {
    /// What `prepare` was told about the file that it generates, so that later commands can write that again.
    private struct Recipe: JSONDocument {
        /// From the network's directory.
        var path: String = ""
        var image: String = "firetower"
        var layout: ClusterLayout = .init()
        /// By the genesis hash, for each chain whose council has changed.
        var budgets: [String: DisruptionBudget] = [:]

        static let format: JSONFormat<Self> = .object("DeploymentRecipe", blank: Self()) { fields in
            fields.required("path", \.path, .string)
            fields.required("image", \.image, .string)
            fields.defaulted("labelsVolumes", \.layout.labelsVolumes, .bool)
            fields.defaulted("replacesUnreadyPods", \.layout.replacesUnreadyPods, .bool)
            fields.sparse("budgets", \.budgets, .dictionary(.string, DisruptionBudget.format))
        }
    }

    package static let defaultNamespace: String = "firetower"

    private let folder: NetworkFolder

    /// - Parameter folder: Of any chain of the tree.
    package init(_ folder: NetworkFolder) { self.folder = folder.top }

    private var recipePath: String { "\(folder.path)/deployment.json" }

    private func recipe() throws(TestnetError) -> Recipe? {
        guard System.exists(recipePath) else { return nil }
        return try configured { () throws(ConfigurationError) in try Recipe.format.load(file: recipePath) }
    }

    /// Nil if no file was generated, if it was deleted or replaced, or if this process is in a container without it.
    private func generated() throws(TestnetError) -> (file: String, recipe: Recipe)? {
        guard let recipe = try recipe() else { return nil }
        let file: String = System.absolute("\(folder.path)/\(recipe.path)")
        if try folder.record().supervisor?.kind == .compose, try ComposeFile.isHandwritten(file) { return nil }
        return System.exists(file) ? (file, recipe) : nil
    }

    /// Many projects already have a compose.yaml of their own.
    package static func requireReplaceable(composeFile file: String) throws(TestnetError) {
        guard try ComposeFile.isHandwritten(file) else { return }
        throw .operation("cannot replace \(file)", reason: "`prepare` has not generated it; choose another file name")
    }

    /// Records a supervisor whose file the user maintains.
    package func record(_ supervisor: Supervisor) throws(TestnetError) {
        System.removeFile(recipePath)
        try write(supervisor, to: nil)
    }

    /// Records the supervisor, and writes its file. The image and the namespace default to those of the last time.
    ///
    /// - Parameter isNew: Whether the network has just been created, so that no cluster can have it yet.
    package func generate(_ file: String, for kind: Supervisor.Kind, image: String?, namespace: String?, isNew: Bool)
        throws(TestnetError)
    {
        var recipe: Recipe = try recipe() ?? Recipe(layout: isNew ? .current : ClusterLayout())
        (recipe.path, recipe.image) = (Self.path(of: file, from: folder.path), image ?? recipe.image)
        let last: Supervisor? = try folder.record().supervisor
        let space: String = namespace ?? last?.namespace ?? Self.defaultNamespace
        try write(Supervisor(kind, file: file, namespace: kind == .kubernetes ? space : nil), to: (file, recipe))
        try store(recipe)
    }

    /// Writes the Kubernetes file with the disruption budget for this council.
    ///
    /// - Returns: Whether the budget has changed.
    func follow(_ council: Council, of chain: LocalNetwork) throws(TestnetError) -> Bool {
        guard var recipe = try recipe() else { return false }
        let (old, new): (DisruptionBudget?, DisruptionBudget) = (
            try chain.disruptionBudget(among: recipe.budgets), try chain.disruptionBudget(for: council)
        )
        // `apply` deletes no object, so a budget that exists must follow the council down to zero.
        guard new != old, old != nil || new.tolerance > 0 else { return false }
        recipe.budgets[chain.record.genesisHash.hex] = new
        try store(recipe)
        try update()
        return true
    }

    private func store(_ recipe: Recipe) throws(TestnetError) {
        try configured { () throws(ConfigurationError) in
            try SettingsFile.write(recipe.json.json(pretty: true), to: recipePath)
        }
    }

    /// Writes the rosters and the generated file again, after the members have changed.
    package func update() throws(TestnetError) { try write(folder.record().supervisor, to: generated()) }

    private func write(_ supervisor: Supervisor?, to output: (file: String, recipe: Recipe)?) throws(TestnetError) {
        let root: LocalNetwork = try .init(folder)
        let workloads: [Workload] = try supervisor != nil || root.isForContainers ? root.workloads() : []
        if let output, let supervisor {
            let text: String =
                supervisor.kind == .compose
                ? try ComposeFile(root, image: output.recipe.image, path: output.file).yaml()
                : try Kubernetes(
                    root, image: output.recipe.image, supervisor: supervisor, layout: output.recipe.layout,
                    budgets: output.recipe.budgets
                ).yaml()
            try configured { () throws(ConfigurationError) in
                try SettingsFile.write(
                    Bytes(text.utf8), to: output.file, mode: supervisor.kind == .compose ? 0o644 : 0o600)
            }
        }
        let chains: [LocalNetwork] = try root.withDescendants()
        try configured { () throws(ConfigurationError) in
            for workload in workloads { try Self.storePorts(of: workload) }
            for chain in chains where chain.record.supervisor != supervisor {
                var record: NetworkRecord = chain.record
                record.supervisor = supervisor
                try record.write(to: chain.folder)
            }
        }
        try root.writeRosters()
    }

    private static func storePorts(of workload: Workload) throws(ConfigurationError) {
        guard case .service(var ports) = workload.kind else { return }
        let folder: NetworkFolder = workload.chain.folder
        ports.owner = ServicePorts.owner(configuredBy: folder.configPath(of: workload.member))
        ports.host = workload.chain.record.hosts == nil ? nil : workload.host
        try SettingsFile.write(ports.json.json(pretty: true), to: folder.portsPath(of: workload.member))
    }

    /// Refuses a new node or service that could not get a container.
    package func checkNew(_ member: String, in chain: NetworkFolder) throws(TestnetError) {
        try chain.checkWorkloadName(of: member, besides: LocalNetwork(folder).workloads().map(\.name))
    }

    /// A relative path, so that a project's directory can be moved or mounted as a whole.
    static func path(of target: String, from directory: String) -> String {
        let from: [Substring] = System.absolute(directory).split(separator: "/")
        let to: [Substring] = System.absolute(target).split(separator: "/")
        let shared: Int = zip(from, to).prefix { $0 == $1 }.count
        let upwards: [Substring] = shared == from.count ? ["."] : Array(repeating: "..", count: from.count - shared)
        return (upwards + to.dropFirst(shared)).joined(separator: "/")
    }

    // MARK: Advice

    /// The command that makes the supervisor run what the generated file lists. Nil without such a file.
    package func applyCommand() throws(TestnetError) -> String? {
        guard let path = try generated()?.file, let supervisor = try folder.record().supervisor else { return nil }
        let file: String = Invocation.quoted(supervisor.file.flatMap { System.absolute($0) == path ? $0 : nil } ?? path)
        return supervisor.kind == .compose
            ? "docker compose -f \(file) up --wait --remove-orphans"
            : "kubectl -n \(supervisor.namespace ?? Self.defaultNamespace) apply --server-side -f \(file)"
    }

    /// What makes running processes use changed settings, as a sentence.
    package func restartAdvice() throws(TestnetError) -> String {
        guard try applyCommand() != nil, let recipe = try recipe() else {
            let command: String? = NetworkLocation(of: folder).supervisorCommand("restart")
            return "running nodes and services keep their old settings until you restart them with the new files"
                + (command.map { ": \($0)" } ?? "")
        }
        guard try folder.record().supervisor?.kind == .kubernetes, !recipe.layout.replacesUnreadyPods else {
            return "that command restarts the nodes with their new settings"
        }
        return "that command restarts the ready pods with their new settings; delete any pod that is not ready"
    }

    /// How to start these nodes or services of a chain, as an imperative clause.
    package func advice(toStart members: [String], of chain: NetworkFolder) throws(TestnetError) -> String {
        if let command = try applyCommand() { return "run `\(command)`" }
        if try recipe() != nil, let kind = try folder.record().supervisor?.kind {
            let command: String = Invocation.testnet("prepare --\(kind.rawValue) FILE", in: folder.path)
            return "write the supervisor's file again with `\(command)`, and apply it"
        }
        let commands: [String] = try workloads(members, of: chain).map { workload in
            let words: [String] = workload.arguments(config: Invocation.quoted(chain.configPath(of: workload.member)))
            return "`\(Invocation.alone(words.joined(separator: " ")))` on \(workload.node?.rpc.host ?? workload.host)"
        }
        return "have the supervisor run \(commands.enumeration)"
    }

    /// The commands that make these services reachable from outside a cluster. Compose publishes their ports itself.
    package func forwardCommands(for members: [String], of chain: NetworkFolder) throws(TestnetError) -> [String] {
        guard let namespace = try folder.record().supervisor?.namespace else { return [] }
        return try workloads(members, of: chain).map {
            "kubectl -n \(namespace) port-forward service/\($0.host) \($0.ports[0].port)"
        }
    }

    private func workloads(_ members: [String], of chain: NetworkFolder) throws(TestnetError) -> [Workload] {
        try LocalNetwork(folder).workloads().filter { $0.chain.folder == chain && members.contains($0.member) }
    }
}

extension Supervisor {
    /// How to end a container for good, as an imperative clause. A later node of the same name must not get its volume.
    func advice(toDelete name: String) -> String {
        switch kind {
        case .compose: "run `docker compose \(file.map { "-f \(Invocation.quoted($0)) " } ?? "")rm -sf \(name)`"
        case .kubernetes:
            "run `kubectl -n \(namespace ?? Deployment.defaultNamespace) delete statefulset/\(name) service/\(name) "
                + "secret/\(name) pvc/data-\(name)-0`"
        case .launcher, .other: "stop its process"
        }
    }
}
