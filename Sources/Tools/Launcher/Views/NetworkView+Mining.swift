internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Waiting

extension NetworkView {
    private static var miningInterval: Duration { .milliseconds(100) }
    /// A step may cut off the node that holds the request.
    private static var miningTimeout: Duration { .seconds(5) }

    func miningMode() async throws(TestnetError) -> MiningMode {
        try await onChain { () throws(ChainError) in try await chainClient().miningMode() }
    }

    /// Whether the chain makes no empty blocks, or hardly any.
    package func waitsForTransactions() async throws(TestnetError) -> Bool {
        if try await miningMode() == .automine { return true }
        return try sealsOnlyTransactions()
    }

    /// Whether blocks come only with transactions or on request.
    package func needsMining() async throws(TestnetError) -> Bool {
        try await miningMode() == .manual ? true : waitsForTransactions()
    }

    /// Requests empty blocks for as long as they are needed, or until the task is cancelled. For the lab, whose steps
    /// change which nodes can be reached.
    package func keepMining(every interval: Duration = .zero, while isNeeded: () -> Bool = { true }) async {
        var options: ChainClient.Options = ChainClient.Options()
        options.timeout = Self.miningTimeout
        // The interval is the rate of blocks, not a wait for something to happen.
        repeat {
            guard isNeeded() else { return }
            let nodes: [RPCAddress] = (Links(self).groups.first ?? []).filter { $0.role == .council }.map {
                address(of: $0)
            }
            // It fails while the chain has halted or stalled, which the caller observes by itself.
            if !nodes.isEmpty { _ = await ChainClient(nodes, chainID: record.chainID, options).requestBlock() }
        } while await Poll(every: max(interval, Self.miningInterval)).next()
    }
}
