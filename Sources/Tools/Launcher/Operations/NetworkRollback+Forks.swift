internal import ChainAccess
internal import ChainClient
internal import IncidentClient
package import Incidents
internal import JSON
internal import NodeAPI
package import Primitives

// What a recovery from a fork needs to know about the branches.
extension NetworkRollback {
    package func conflicts() async throws(TestnetError) -> Conflicts {
        let inquiry: NetworkInquiry = try FaultLab(network).inquiry()
        return try await onChain { () throws(ChainError) in try await inquiry.conflicts() }
    }
}

extension Diagnosis {
    /// The number of the latest rollback that a responding node has followed.
    package var era: UInt64 { survey.nodes.compactMap(\.status?.era).max() ?? 0 }

    /// For each responding node, the others that have all the blocks that a rollback would discard on it.
    func standIns(in fork: Conflicts?) -> [String: [String]] {
        var standIns: [String: [String]] = [:]
        for node in current {
            guard let own = node.status else { continue }
            let branch: [String]? = fork?.branches.first { $0.nodes.contains(node.name) }?.nodes
            standIns[node.name] = current.filter { other in
                guard let status = other.status, other.name != node.name else { return false }
                // The signers of an invalid block continue, and a node that has halted only follows them.
                guard fork != nil else { return own.stopped != nil || status.stopped == nil }
                return branch.map { $0.contains(other.name) && status.headHeight >= own.headHeight } ?? true
            }.map(\.name)
        }
        return standIns
    }
}

extension Conflicts {
    /// The transactions that lose if the blocks of this node up to `height` stay.
    package func losers(preferring node: String, through height: Height) -> [Hash32] {
        let blocks: [StoredBranch.Block] = branches.first { $0.nodes.contains(node) }?.blocks ?? []
        let kept: Set<Hash32> = Set(blocks.filter { $0.height <= height }.flatMap(\.transactions).map(\.hash))
        return doubleSpends.map { $0.transactions.compactMap(\.?.hash).distinct }
            .filter { $0.contains(where: kept.contains) }.flatMap { $0.filter { !kept.contains($0) } }
    }
}
