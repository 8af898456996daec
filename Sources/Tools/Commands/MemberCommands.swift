import ArgumentParser
import Chain
import Configuration
import Incidents
import JSON
import Launcher
import Primitives

struct AddCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add validators or rangers to a running network.",
        discussion: """
            A new validator first syncs the chain. The council then votes it in, and it seals blocks from the next \
            block on. `add validator rn1` votes in an existing node.
            """)

    enum Role: String, ExpressibleByArgument, CaseIterable {
        case council, validator, ranger

        static let allValueStrings: [String] = ["validator", "ranger"]
        static let allValueDescriptions: [String: String] = [:]
    }

    @Argument(help: "The role of the node.")
    var role: Role
    @Argument(help: ArgumentHelp("Existing nodes to add to the council, such as rangers.", valueName: "node"))
    var nodes: [String] = []
    @Option(help: "The number of nodes to add.")
    var count = 1
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: FolderOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard (1...TestnetManifest.councilMax).contains(count) else {
            throw ValidationError("--count: expected 1 to \(TestnetManifest.councilMax), found \(count)")
        }
        guard nodes.isEmpty || (role != .ranger && count == 1) else {
            throw ValidationError(
                "a node name is allowed only with `add validator`, and without --count")
        }
    }

    func result() async throws -> JSONValue {
        let hooks = Feature.installed.compactMap(\.membership)
        let membership = Membership(try options.network(), executable: try program.path(), hooks: hooks) { say($0) }
        // A misspelled name must not leave the council half changed.
        for name in nodes.dropFirst() { _ = try options.network().record.node(name) }
        return try await interruptible { () throws(TestnetError) -> JSONValue in
            var (membership, all): (Membership, [JSONValue]) = (membership, [])
            let names: [String?] = nodes.isEmpty ? Array(repeating: nil, count: count) : nodes.distinct.map { $0 }
            for node in names {
                let added: NodeRecord =
                    if let node { try await membership.join(node) } else { try await membership.add(NodeRole(role)) }
                try await LocalNetwork(options.folder).barrier(through: added)
                say(added.place)
                all.append(added.json)
            }
            return ["added": .array(all)]
        }
    }
}

struct RemoveCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove nodes from a running network. Validators are voted out first.",
        discussion: "The nodes are stopped, and their directories are deleted, including keys, data and logs.")

    @Argument(
        help: "Node names, such as cn4 or rn2, or the address of a validator that runs outside this network.",
        completion: .processes)
    var nodes: [String]
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: FolderOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let hooks = Feature.installed.compactMap(\.membership)
        let membership = Membership(try options.network(), executable: try program.path(), hooks: hooks) { say($0) }
        let before: String? = try options.network().record.nodes.first?.url
        try await interruptible { () throws(TestnetError) in
            var membership = membership
            // Before the first is gone.
            try membership.check(nodes)
            for node in nodes { try await membership.remove(node) }
        }
        if let before, let first = try options.network().record.nodes.first, first.url != before {
            say("no node serves \(before) any more; \(first.place)")
        }
        return ["removed": .texts(nodes)]
    }
}

extension NodeRole {
    fileprivate init(_ role: AddCommand.Role) {
        self = role == .ranger ? .ranger : .council
    }
}

extension NodeRecord {
    fileprivate var place: String { "\(name) is listening at \(url)" }
}
