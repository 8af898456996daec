internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Incidents
internal import JSON
internal import NodeAPI
internal import Primitives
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

    /// Whether a command that needs an empty block should request it, because no block time paces the chain.
    /// Manual mining is left to the user.
    package func minesOnRequest() async throws(TestnetError) -> Bool {
        let rhythm: ChainClock.Rhythm = try await onChain { () throws(ChainError) in
            try await chainClient().request(CouncilAPI.status()).clock.rhythm
        }
        return try rhythm == .configured ? hasIdlePeriod() : rhythm == .onDemand
    }

    /// Whether the configuration makes an empty block wait longer than one with transactions.
    private func hasIdlePeriod() throws(TestnetError) -> Bool {
        try skipsEmptyBlocks() ? blockIntervalMax() > record.blockTime : false
    }

    /// Without overrides, the request for a block would be a transaction.
    func canSkipIdlePeriod() throws(TestnetError) -> Bool { try hasIdlePeriod() ? rules().hasOverrides : false }

    /// Requests block `height` if it would otherwise come only after the idle period. The caller then waits for the
    /// block, and reports why it does not come.
    func requestBlock(_ height: Height, through node: NodeRecord) async throws(TestnetError) {
        guard try canSkipIdlePeriod() else { return }
        let chain: ChainClient = chainClient(of: node, timeout: min(try blockIntervalMax(), Self.miningTimeout))
        // A node that does not respond gets no request, and the caller's wait reports it.
        guard let status = try? await chain.request(CouncilAPI.status()), status.clock.rhythm == .configured,
            status.servedHeight < height
        else { return }
        _ = await chain.requestBlock()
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
