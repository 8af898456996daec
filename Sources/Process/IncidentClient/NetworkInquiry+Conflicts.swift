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
        let diagnosis: Diagnosis = .init(await surveyor.ask(.status).survey)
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
        let proven: StopReport? = diagnosis.stop.flatMap { $0.report.cause == .fork ? $0.report : nil }
        var conflicts: Conflicts = .init()
        if let height = [try await readers.firstDifference(), proven?.height].compactMap(\.self).min() {
            conflicts = try await compare(
                readers.sides(at: height), at: height, convicted: proven?.signers ?? [], among: nodes)
        }
        conflicts.unchecked = nodes.map(\.name).filter { !diagnosis.isCurrent($0) }
        return conflicts
    }

    private func compare(_ sides: [[BranchReader]], at height: Height, convicted: [Address], among nodes: [Survey.Node])
        async throws(ChainError) -> Conflicts
    {
        let longest: [BranchReader] = sides.compactMap { $0.max { $0.head < $1.head } }
        var branches: [Conflicts.Branch] = []
        for (side, reader) in zip(sides, longest) {
            var (blocks, transactions): ([StoredBranch.Block], Int) = ([], 0)
            while case let next = blocks.last.map({ $0.last + 1 }) ?? height, next <= reader.head,
                blocks.count < Self.branchBlocksMax, transactions < Self.branchTransactionsMax
            {
                let page: [StoredBranch.Block] = try await reader.read(from: next, count: reader.head - next + 1).blocks
                blocks += page
                transactions += page.reduce(0) { $0 + $1.transactions.count }
            }
            branches.append(Conflicts.Branch(nodes: side.map(\.name), blocks: blocks, head: reader.head))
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

extension [BranchReader] {
    /// The nodes that have this height, grouped by their block.
    fileprivate func sides(at height: Height) async throws(ChainError) -> [[BranchReader]] {
        var blocks: [(reader: BranchReader, hash: Hash32)] = []
        for reader in self where reader.head >= height {
            blocks.append((reader, try await reader.read(from: height, count: 1).blocks[0].hash))
        }
        return blocks.map(\.hash).distinct.map { hash in blocks.filter { $0.hash == hash }.map(\.reader) }
    }

    /// The lowest height at which two nodes have different blocks.
    fileprivate func firstDifference() async throws(ChainError) -> Height? {
        var common: Height = 0
        for head in map(\.head).distinct.sorted() {
            let rivals: [BranchReader] = try await sides(at: head).map { $0[0] }
            guard rivals.count > 1 else {
                common = head
                continue
            }
            var differing: Height = head
            while differing - common > 1 {
                let middle: Height = common + (differing - common) / 2
                if try await rivals.sides(at: middle).count > 1 { differing = middle } else { common = middle }
            }
            return differing
        }
        return nil
    }
}
