import JSON
import Launcher
import Primitives

// A savepoint has no copy of keys or databases, so it can delete what is newer, but cannot bring back what was deleted.
extension LocalNetwork {
    var childNames: [String] { descendantNames.filter { !$0.contains("/") }.sorted() }

    /// - Parameter members: The addresses of the nodes, by name.
    func keepOnly(members: JSONValue) async throws {
        let kept: [NodeRecord] = record.nodes.filter { members[$0.name]?.string == $0.address.hex }
        var membership: Membership = .init(
            self, executable: try ThisProgram.path(), hooks: Feature.installed.compactMap(\.membership)
        ) { say($0) }
        try requireNoneDeleted(of: (members.object?.members ?? []).map(\.name), present: kept.map(\.name))
        for node in record.nodes where !kept.contains(node) {
            try await membership.remove([node.name], after: ChainCopies.requireCopy)
        }
    }

    func keepOnly(children: [String]) async throws {
        try requireNoneDeleted(of: children, present: childNames)
        for name in childNames where !children.contains(name) {
            _ = try await folder.child(name).reset(includingSnapshots: false) { say($0) }
        }
    }

    private func requireNoneDeleted(of names: [String], present: [String]) throws(TestnetError) {
        let deleted: [String] = names.filter { !present.contains($0) }
        guard !deleted.isEmpty else { return }
        throw .operation(
            "the blocks are reverted, but a savepoint cannot bring back \(deleted.enumeration)",
            reason: "to undo `remove` or `reset --child`, use `snapshot save` and `snapshot restore`")
    }
}
