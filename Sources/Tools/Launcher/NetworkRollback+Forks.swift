internal import ChainAccess
internal import ChainClient
internal import FaultProofs
internal import IncidentClient
package import Incidents
internal import JSON
internal import NodeAPI
package import Primitives
internal import Ranger

// What a recovery from a fork needs to know about the branches.
extension NetworkRollback {
    package func conflicts() async throws(TestnetError) -> Conflicts {
        let inquiry: NetworkInquiry = try FaultLab(network).inquiry()
        return try await onChain { () throws(ChainError) in try await inquiry.conflicts() }
    }

    /// The proofs against sealed blocks of the present era. The report of a fork names only those who sealed both branches.
    func invalidBlocks() async throws(TestnetError) -> [FaultLab.Flag] {
        try await FaultLab(network).flags().filter {
            $0.fault.isSealed == true && !$0.isDiscarded && ![.fork, .pair].contains($0.fault.kind)
        }
    }

    /// The last block that stays if this node's branch is preferred.
    package func head(ofBranchAt node: NodeRecord, in diagnosis: Diagnosis) async throws(TestnetError) -> Height {
        let failure: String = "cannot prefer \(node.name)"
        guard let stop = diagnosis.stop?.report, stop.cause == .fork else {
            throw .operation(failure, reason: "the chain has no proven fork")
        }
        if let name = network.local?.follower {
            throw .operation(failure, reason: "\(name) may have acted on the other branch, so recover without --prefer")
        }
        try network.requireReachable(node)
        let inquiry: NetworkInquiry = try FaultLab(network).inquiry()
        let objection: String? = try await onChain { () throws(ChainError) in
            try await inquiry.objectionToKeepingBranch()
        }
        if let objection { throw .operation(failure, reason: objection) }
        guard let status = diagnosis.current.first(where: { $0.name == node.name })?.status, status.stopped != nil
        else {
            throw .operation(failure, reason: "it has not halted at the fork; see \(network.command("status"))")
        }
        guard status.headHeight >= stop.height else {
            throw .operation(failure, reason: "it has no block of either branch; see \(network.command("conflicts"))")
        }
        return status.headHeight
    }

    /// How many of these transactions are pending or included at some node. Each node keeps those of its own branch.
    func countKnown(_ hashes: [Hash32], among nodes: [NodeRecord]) async throws(ChainError) -> Int {
        var unknown: [Hash32] = hashes
        for node in nodes where !unknown.isEmpty {
            let found: [JSONValue] = try await network.chainClient(of: node).request(
                unknown.map { EthAPI.transaction($0).raw })
            unknown = zip(unknown, found).filter(\.1.isNull).map(\.0)
        }
        return hashes.count - unknown.count
    }
}

extension Conflicts {
    /// The transactions of all branches, but for those in the blocks of the preferred node up to `height`.
    func transactions(notThrough height: Height, of preferred: String?) -> [Hash32] {
        let kept: Set<Hash32> = transactions(through: height, of: preferred)
        return branches.flatMap(\.blocks).flatMap(\.transactions).map(\.hash).filter { !kept.contains($0) }
    }

    private func transactions(through height: Height, of node: String?) -> Set<Hash32> {
        let blocks: [StoredBranch.Block] = branches.first { $0.nodes.contains { $0 == node } }?.blocks ?? []
        return Set(blocks.filter { $0.height <= height }.flatMap(\.transactions).map(\.hash))
    }

    /// The transactions that lose if the blocks of this node up to `height` stay.
    package func losers(preferring node: String, through height: Height) -> [Hash32] {
        doubleSpends.losers(to: transactions(through: height, of: node))
    }
}

extension [Conflicts.DoubleSpend] {
    /// A double spend without an included transaction has no loser yet.
    fileprivate func losers(to included: Set<Hash32>) -> [Hash32] {
        map { $0.transactions.compactMap(\.?.hash).distinct }.filter { $0.contains(where: included.contains) }
            .flatMap { $0.filter { !included.contains($0) } }
    }
}

extension ChainClient {
    func losers(of spends: [Conflicts.DoubleSpend]) async throws(ChainError) -> [Hash32] {
        let hashes: [Hash32] = spends.flatMap(\.transactions).compactMap(\.?.hash)
        let receipts: [JSONValue] = try await request(hashes.map { EthAPI.receipt($0).raw })
        return spends.losers(to: Set(zip(hashes, receipts).filter { !$1.isNull }.map(\.0)))
    }
}
