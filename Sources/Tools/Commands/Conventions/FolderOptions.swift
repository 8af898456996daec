package import ArgumentParser
import ChainClient
import Configuration
package import Launcher
import Platform
import Primitives

/// Where the network is.
package struct FolderOptions: ParsableArguments {
    @Option(
        name: .customLong("dir"),
        help: ArgumentHelp("The network's directory (default: .testnet).", valueName: "directory"),
        completion: .directory)
    package var givenDirectory: String?
    @Option(
        help: ArgumentHelp(
            "Use a child chain of the network, such as shop, or shop/till for a child of that chain.",
            valueName: "name"))
    package var child: String?

    package init() {}

    private var directory: String {
        givenDirectory ?? (anvils.count == 1 ? anvils[0].folder.path : Self.nearestDirectory)
    }

    /// Listed once, so that a command does not move on to another network if an anvil exits.
    private static let anvilsHere: [TemporaryNetwork.Found] = Feature.replacedTools.flatMap {
        TemporaryNetwork.startedHere(purpose: $0.command._commandName)
    }

    /// The anvils that were started in the working directory, unless a directory takes precedence.
    var anvils: [TemporaryNetwork.Found] {
        givenDirectory != nil || System.exists(Invocation.usualDirectory) ? [] : Self.anvilsHere
    }

    /// Throws if the user may mean another network than the one in `folder`.
    package func requireSelection() throws(TestnetError) {
        guard urlFromEnvironment == nil else {
            throw .operation(
                "this command needs the network's directory, but \(NetworkOptions.variable) selects a network by URL",
                reason: "pass --dir, or unset the variable")
        }
        guard anvils.count > 1 else { return }
        throw .operation("anvil is running \(anvils.count) times in this directory", reason: Self.anvilChoice)
    }

    private static var anvilChoice: String {
        let choices: [String] = anvilsHere.map { "--dir \(Invocation.quoted($0.folder.path))" }
        return "pass --rpc-url with its address, or " + choices.joined(separator: " or ")
    }

    /// Prints at its first use.
    private static let anvilNote: Void = Console.complain(
        "note: using \(Invocation.usualDirectory). For the anvil that runs in this directory, \(anvilChoice)\n")

    /// For commands that create, replace or delete a network. They never act on one in a parent directory.
    var withoutSearch: FolderOptions {
        var options: FolderOptions = self
        options.givenDirectory = givenDirectory ?? Invocation.usualDirectory
        return options
    }

    /// Tells the user about a network that other commands find, and this one does not.
    func noteSkippedNetwork() {
        guard givenDirectory == nil, directory != Invocation.usualDirectory else { return }
        Console.complain("note: this command acts on the network in \(directory) only with --dir \(directory)\n")
    }

    /// Searches upwards, as git does. It passes over another user's network, which may be in a shared directory.
    static var nearestDirectory: String {
        let name: String = Invocation.usualDirectory
        guard !System.exists(name) else { return name }
        let depth: Int = FileManager.default.currentDirectoryPath.split(separator: "/").count
        return (0..<depth).lazy.map { String(repeating: "../", count: $0 + 1) + name }.first { path in
            (try? FileManager.default.attributesOfItem(atPath: path))?[.ownerAccountID] as? UInt == UInt(geteuid())
        } ?? name
    }

    package func validate() throws {
        // As a shell leaves it of a variable that is not set.
        guard !directory.isEmpty else { throw ValidationError("--dir: expected a directory, found an empty string") }
        do {
            _ = try child.map(NetworkFolder(directory).child)
        } catch {
            throw ValidationError("--child: \(error.readableDescription)")
        }
    }

    package var folder: NetworkFolder {
        let own = NetworkFolder(directory)
        // It was read before, by `validate`.
        return child.flatMap { try? own.child($0) } ?? own
    }

    /// The network above the child; nil where none was asked for.
    package var above: NetworkFolder? {
        guard let child else { return nil }
        let names = child.split(separator: "/").dropLast()
        let own = NetworkFolder(directory)
        return names.isEmpty ? own : try? own.child(names.joined(separator: "/"))
    }

    /// JSON-RPC of a node of the network above the child; nil where none was asked for.
    ///
    /// - Throws: Where there is no such network, or none of its nodes runs.
    func parentNode() throws -> String? {
        guard let above else { return nil }
        let parent = try LocalNetwork(above)
        // Only a parent on this machine's loopback can reach the nodes that the launcher starts.
        let isNearby: Bool =
            parent.supervisor.kind == .other && parent.record.nodes.allSatisfy { $0.rpc.host.hasPrefix("127.") }
        if parent.launched == nil, !isNearby {
            guard try !folder.holdsNetwork() else {
                throw parent.location.refusal(to: "start the child chain", instead: "up")
            }
            throw TestnetError.operation(
                "cannot start a child chain, because a supervisor runs its parent chain",
                reason: "create it with `\(Invocation.testnet("prepare", in: folder.path))`, which says how to start it"
            )
        }
        let node: NodeRecord = try parent.requireReachableNodes()[0]
        return node.url
    }

    package func network() throws -> LocalNetwork {
        try requireSelection()
        if givenDirectory == nil, anvils.isEmpty, !Self.anvilsHere.isEmpty { Self.anvilNote }
        return try LocalNetwork(folder)
    }
}
