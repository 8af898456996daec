internal import ChainAccess
internal import ChainClient
internal import JSON
internal import NodeAPI
package import Primitives
internal import Storage
internal import Waiting

/// What has become of the transactions that the latest rollback has discarded, according to all nodes.
package struct ReplayAccount: Sendable {
    package fileprivate(set) var discarded: Int = 0
    /// In the order of the replay.
    package fileprivate(set) var dropped: [(hash: Hash32, reason: String)] = []
    package fileprivate(set) var undecided: Int = 0
    /// Whether the undecided ones wait only for a request to mine.
    package fileprivate(set) var waitsForMining: Bool = false
    /// The nodes that do not respond, and may have discarded transactions that no other node has.
    package internal(set) var silent: [String] = []

    package var included: Int { discarded - dropped.count - undecided }
    package var isComplete: Bool { silent.isEmpty && (undecided == 0 || waitsForMining) }
}

extension NetworkRollback {
    /// The wait for a replay ends when no transaction has been decided for so long.
    private static var replayPoll: Poll { Poll(every: .milliseconds(500), atMost: .seconds(30)) }

    private typealias Queue = (node: NodeRecord, status: ReplayStatus)

    /// Waits for as long as the nodes make progress with their queues.
    ///
    /// - Parameter standIns: For each node that has responded before the rollback, the nodes that had all of its blocks.
    ///   Such a node is awaited if it has failed since, and none of those responds.
    package func awaitReplay(standIns: [String: [String]] = [:]) async throws(TestnetError) -> ReplayAccount {
        var before: UInt64 = .max
        var poll: Poll = Self.replayPoll
        var hasWaited: Bool = false
        while true {
            let (queues, failed) = try await latestQueues()
            let silent: [String] = network.record.nodes.filter {
                // Without its database or a stand-in, nothing shows what a node that has failed to answer holds.
                isMissed($0, beside: queues, standIns)
                    || network.local == nil && standIns.isEmpty && failed.contains($0)
            }.map(\.name)
            let undecided: UInt64 = queues.filter { !$0.status.waitsForMining }.reduce(0) { $0 + $1.status.undecided }
            if undecided < before { poll = Self.replayPoll }
            before = undecided
            // The nodes have no event for the end of a replay that outlasts their barrier.
            if undecided > 0 || silent.contains(where: standIns.keys.contains), await poll.next() {
                if !hasWaited { Console.complain("the nodes are still replaying the discarded transactions\n") }
                hasWaited = true
                continue
            }
            // A node may not have seen the last blocks of another one's replay yet.
            if hasWaited, undecided == 0 { try await network.barrier(includingServices: true) }
            var account: ReplayAccount = try await onChain { () throws(ChainError) in try await self.account(of: queues)
            }
            account.silent = silent
            return account
        }
    }

    /// Of the nodes that respond and have followed the latest rollback, and the running ones that do not respond.
    private func latestQueues() async throws(TestnetError) -> (queues: [Queue], failed: [NodeRecord]) {
        try await network.refresh()
        let nodes: [NodeRecord] = surveyedNodes
        let answers: [ReplayStatus?] = try await together(nodes) { [network] node in
            // The caller accounts for a node that fails here.
            try? await network.chainClient(of: node).request(ReplayAPI.status())
        }
        guard let era = answers.compactMap(\.?.era).max() else { throw network.unavailable() }
        let queues: [Queue] = zip(nodes, answers).compactMap { node, status in
            status.flatMap { $0.era == era ? (node, $0) : nil }
        }
        return (queues, zip(nodes, answers).filter { $1 == nil }.map(\.0))
    }

    /// Whether the node is not among `queues`, and may have undecided transactions that none of those has.
    private func isMissed(_ node: NodeRecord, beside queues: [Queue], _ standIns: [String: [String]]) -> Bool {
        guard !queues.contains(where: { $0.node == node }) else { return false }
        if let others = standIns[node.name], queues.contains(where: { others.contains($0.node.name) }) { return false }
        guard let totals = network.local?.replayTotals(inDatabaseOf: node, inEra: queues[0].status.era) else {
            return standIns[node.name] != nil
        }
        return totals.discarded > 0 && !queues.contains { $0.status.digest == totals.digest }
            && (totals.undecided > 0 || standIns[node.name] != nil)
    }

    /// The queues differ if the nodes were on different branches, or if some were behind.
    private func account(of queues: [Queue]) async throws(ChainError) -> ReplayAccount {
        var different: [Queue] = []
        for queue in queues.sorted(by: { $0.status.undecided < $1.status.undecided })
        where queue.status.discarded > 0 && !different.contains(where: { $0.status.digest == queue.status.digest }) {
            different.append(queue)
        }
        var order: [Hash32] = []
        var outcomes: [Hash32: ReplayPage.Transaction] = [:]
        for queue in different {
            for transaction in try await transactions(of: queue, withIncluded: different.count > 1) {
                let other: ReplayPage.Transaction? = outcomes[transaction.hash]
                if other == nil { order.append(transaction.hash) }
                // A node may still include what another one has dropped.
                if other?.status != .included, other == nil || transaction.status != .dropped {
                    outcomes[transaction.hash] = transaction
                }
            }
        }
        var account: ReplayAccount = .init()
        account.discarded = different.count == 1 ? Int(different[0].status.discarded) : order.count
        account.dropped = order.compactMap { hash in outcomes[hash]?.reason.map { (hash, $0) } }
        account.undecided = outcomes.values.count { $0.status == .undecided }
        account.waitsForMining = different.allSatisfy { $0.status.undecided == 0 || $0.status.waitsForMining }
        return account
    }

    private func transactions(of queue: Queue, withIncluded: Bool) async throws(ChainError) -> [ReplayPage.Transaction]
    {
        let chain: ChainClient = network.chainClient(of: queue.node)
        var found: [ReplayPage.Transaction] = []
        var next: UInt64? = 0
        while let position = next {
            let page: ReplayPage = try await chain.request(ReplayAPI.transactions(position, withIncluded))
            guard page.era == queue.status.era, page.next ?? .max > position else {
                throw .failed(
                    "cannot list the discarded transactions", reason: "\(queue.node.name) has rolled back again")
            }
            found += page.transactions
            next = page.next
        }
        return found
    }
}
