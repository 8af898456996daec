import ArgumentParser
import Chain
import Configuration
import JSON
import Launcher
import Primitives

struct RemoveCommand: ActionCommand, ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove nodes from a running network. Validators are voted out first.",
        discussion: """
            The nodes are stopped, and their directories are deleted, including keys, data and logs. Under a \
            supervisor, a node is deleted only once you have stopped it. With --rpc-url, validators are only voted out.
            """)

    @Argument(
        help: "Node names, such as cn4 or rn2, or the address of a validator that runs outside this network.",
        completion: .processes)
    var nodes: [String]
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let hooks = Feature.installed.compactMap(\.membership)
        let network: any NetworkView = try await options.open()
        // Before the first is gone.
        for name in nodes { _ = try (network.local?.record ?? network.record).member(name) }
        guard let local = network.local else {
            if let ranger = network.record.rangers.first(where: { nodes.contains($0.name) }) {
                throw TestnetError.operation("cannot remove the ranger \(ranger.name) by URL", reason: "use --dir")
            }
            try await interruptible { () throws(TestnetError) in
                let voting: CouncilVoting = .init(network, hooks: hooks) { say($0) }
                try await voting.checkRemoval(of: nodes)
                for name in nodes { try await voting.voteOut(name) }
            }
            say("no node was stopped or deleted, because that needs --dir")
            return ["removed": .texts(nodes)]
        }
        let membership = Membership(local, executable: try program.path(), hooks: hooks) { say($0) }
        try await interruptible { () throws(TestnetError) in
            var membership = membership
            try await membership.remove(nodes, after: ChainCopies.requireCopy)
        }
        if let before = local.record.nodes.first?.url, let first = try local.folder.record().nodes.first,
            first.url != before
        {
            say("no node serves \(before) any more; \(first.place)")
        }
        return ["removed": .texts(nodes)]
    }
}
