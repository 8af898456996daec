import ArgumentParser
import Chain
import Configuration
import Incidents
import JSON
import Launcher
import Primitives

struct AddCommand: ActionCommand, ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add validators or rangers to a running network.",
        discussion: """
            A new validator first syncs the chain. The council then votes it in, and it seals blocks from the next \
            block on. `add validator rn1` votes in an existing node.

            Under Compose, Kubernetes or another supervisor, `prepare` with a higher --validators or --rangers creates \
            the node. Once it runs, `add validator cn5` votes it in, and `add ranger rn3` funds its accounts.
            """)

    enum Role: String, ExpressibleByArgument, CaseIterable {
        case validator, ranger
    }

    @Argument(help: "The role of the node.")
    var role: Role
    @Argument(help: ArgumentHelp("Existing nodes, such as rangers that are to join the council.", valueName: "node"))
    var nodes: [String] = []
    @Option(help: "The number of nodes to add.")
    var count = 1
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard (1...TestnetManifest.councilMax).contains(count) else {
            throw ValidationError("--count: expected 1 to \(TestnetManifest.councilMax), found \(count)")
        }
        guard nodes.isEmpty || count == 1 else { throw ValidationError("a node name is allowed only without --count") }
    }

    func result() async throws -> JSONValue {
        let (opened, executable): (any NetworkView, String) = (try await options.open(), try program.path())
        let network: any NetworkView = try await CouncilVoting(opened, hooks: []) { say($0) }.awaitRoster(
            listing: nodes)
        try check(network)
        let progress: Task<Void, Never> = network.showSyncProgress()
        defer { progress.cancel() }
        return try await interruptible { () throws(TestnetError) -> JSONValue in
            var all: [JSONValue] = []
            let names: [String?] = nodes.isEmpty ? Array(repeating: nil, count: count) : nodes.distinct.map { $0 }
            for name in names {
                let added: NodeRecord = try await add(name, to: network, executable: executable)
                try await network.chain(at: network.location.child).barrier(through: added)
                say(added.place)
                all.append(added.json)
            }
            await network.updateDisruptionBudget { say($0) }
            return ["added": .array(all)]
        }
    }

    /// A misspelled name must not leave the council half changed.
    private func check(_ network: any NetworkView) throws {
        let record: NetworkRecord = network.local?.record ?? network.record
        let isSupervised: Bool = network.supervisor.kind != .launcher
        guard nodes.isEmpty || role != .ranger || isSupervised else {
            throw ValidationError(
                "a node name is allowed only with `add validator`, unless a supervisor runs the nodes")
        }
        for name in nodes where try record.node(name).role != .ranger && role == .ranger {
            throw ValidationError("\(name) is not a ranger")
        }
        guard nodes.isEmpty, isSupervised else { return }
        let word: String = role == .ranger ? "ranger" : "validator"
        let prepare: String = "prepare --\(word)s \(record.nodes.count { $0.role == NodeRole(role) } + count)"
        throw TestnetError.operation(
            "cannot start a node, because a supervisor runs this network",
            reason: "create it with `\(Invocation.testnet(prepare, in: network.local?.folder.path ?? "DIR"))`, which "
                + "prints the remaining steps")
    }

    private func add(_ name: String?, to network: any NetworkView, executable: String) async throws(TestnetError)
        -> NodeRecord
    {
        let hooks: [MembershipHooks] = Feature.installed.compactMap(\.membership)
        guard let name else {
            let local: LocalNetwork = try network.requireLauncher(to: "start a node", instead: "add \(role.rawValue)")
            var membership: Membership = .init(local, executable: executable, hooks: hooks) { say($0) }
            return try await membership.add(NodeRole(role))
        }
        if role != .ranger, let local = network.local {
            var membership: Membership = .init(local, executable: executable, hooks: hooks) { say($0) }
            return try await membership.join(name)
        }
        let node: NodeRecord = try (network.local?.record ?? network.record).node(name)
        let change: CouncilVoting = .init(network, hooks: hooks) { say($0) }
        if role == .ranger {
            try await change.waitUntilSynced(node, to: 0)
            try await change.equip(node)
        } else {
            try await change.voteIn(node)
        }
        return node
    }
}

extension NodeRole {
    fileprivate init(_ role: AddCommand.Role) {
        self = role == .ranger ? .ranger : .council
    }
}

extension NodeRecord {
    var place: String { "\(name) is listening at \(url)" }
}
