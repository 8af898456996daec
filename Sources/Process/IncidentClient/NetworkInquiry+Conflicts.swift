package import ChainAccess
import ChainClient
package import Incidents
import JSON
import NodeAPI
import Primitives
import Ranger

extension NetworkInquiry {
    /// Limits on what is read of each branch.
    private static let branchBlocksMax: Int = 100_000
    private static let branchTransactionsMax: Int = 200_000

    /// Compares the branches of all nodes, during a partition or after they have halted.
    package func conflicts() async throws(ChainError) -> Conflicts {
        let diagnosis: Diagnosis = .init(await surveyor.ask(.blocks).survey)
        let nodes: [Survey.Node] = diagnosis.survey.nodes
        let readers: [BranchReader] = zip(nodes, surveyor.addresses).compactMap { node, address in
            guard diagnosis.isCurrent(node.name), let status = node.status else { return nil }
            return BranchReader(
                name: node.name, head: status.headHeight, eraID: status.eraID,
                client: RPCClient(address, timeout: surveyor.timeout))
        }
        defer { for reader in readers { reader.client.close() } }
        guard !readers.isEmpty else {
            throw .unavailable(reason: nodes.compactMap(\.failure).last ?? "no node is running")
        }
        let unchecked: [String] = diagnosis.uncomparedNodes.map(\.name)
        var conflicts: Conflicts = .init()
        if let fork = diagnosis.fork {
            guard fork.isExact else {
                throw .failed("cannot compare the branches", reason: "\(unchecked.enumeration) could not be read")
            }
            let proven: StopReport? = diagnosis.stop.flatMap { $0.report.cause == .fork ? $0.report : nil }
            conflicts = try await compare(fork, with: readers, convicted: proven?.signers ?? [], among: nodes)
        }
        conflicts.unchecked = unchecked
        return conflicts
    }

    private func compare(
        _ fork: ForkPoint, with readers: [BranchReader], convicted: [Address], among nodes: [Survey.Node]
    ) async throws(ChainError) -> Conflicts {
        let height: Height = fork.height
        let longest: [BranchReader] = fork.sides.compactMap { side in
            readers.filter { side.contains($0.name) }.max { $0.head < $1.head }
        }
        var branches: [Conflicts.Branch] = []
        for (side, reader) in zip(fork.sides, longest) {
            var (blocks, transactions): ([StoredBranch.Block], Int) = ([], 0)
            while case let next = blocks.last.map({ $0.last + 1 }) ?? height, next <= reader.head,
                blocks.count < Self.branchBlocksMax, transactions < Self.branchTransactionsMax
            {
                let page: [StoredBranch.Block] = try await reader.read(from: next, count: reader.head - next + 1).blocks
                blocks += page
                transactions += page.reduce(0) { $0 + $1.transactions.count }
            }
            branches.append(Conflicts.Branch(nodes: side, blocks: blocks, head: reader.head))
        }
        var conflicts: Conflicts = .init(at: height, between: branches, convicted: convicted, among: nodes)
        let accounts: [Address] = Array(conflicts.accounts.prefix(StoredBranch.accountsMax))
        var balances: [[UInt256]] = []
        for reader in conflicts.branches.flatMap({ branch in longest.filter { branch.nodes.contains($0.name) } }) {
            balances.append(try await reader.read(from: reader.head, count: 1, balancesOf: accounts).balances)
        }
        conflicts.balances = accounts.indices.map { index in (accounts[index], balances.map { $0[index] }) }
            .filter { $0.values.distinct.count > 1 }
        conflicts.isComplete =
            accounts.count == conflicts.accounts.count && branches.allSatisfy { $0.blocks.last?.last ?? 0 >= $0.head }
        return conflicts
    }
}

/// One node's branch up to the head that the survey has found.
private struct BranchReader: Sendable {
    let name: String
    let head: Height
    let eraID: Hash32
    let client: RPCClient

    /// - Returns: At least one block, and a balance for each account.
    func read(from first: Height, count: UInt64, balancesOf accounts: [Address] = []) async throws(ChainError)
        -> StoredBranch
    {
        let branch: StoredBranch = try await client.result(of: IncidentAPI.branch(first, count, accounts))
        guard branch.eraID == eraID, branch.blocks.last?.last ?? 0 >= first, !branch.blocks.isEmpty,
            branch.balances.count == accounts.count
        else { throw .failed("cannot compare the branches", reason: "the chain of \(name) has changed meanwhile") }
        return branch
    }
}
