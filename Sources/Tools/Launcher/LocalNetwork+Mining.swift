package import ChainAccess
package import ChainClient
internal import Configuration
internal import JSON
internal import Primitives
internal import Waiting

extension ChainClient {
    /// As `council_status` names it.
    fileprivate func miningMode() async throws(ChainError) -> String? {
        try await request(.liveness)["clock"]?["blocks"]?.text
    }

    /// With automine, a period that is counted in blocks would never end by itself.
    package func mineIfIdle() async throws(ChainError) {
        if try await miningMode() == "onDemand" { _ = try await requestOnce(.mine) }
    }
}

extension LocalNetwork {
    private static let miningInterval = Duration.milliseconds(100)

    /// As `council_status` names it.
    func miningMode() async throws(TestnetError) -> String? {
        try await onChain { () throws(ChainError) in try await chainClient().miningMode() }
    }

    /// Whether the chain makes no empty blocks, or hardly any.
    package func waitsForTransactions() async throws(TestnetError) -> Bool {
        if try await miningMode() == "onDemand" { return true }
        return try sealsOnlyTransactions()
    }

    /// Whether blocks come only with transactions or on request.
    package func needsMining() async throws(TestnetError) -> Bool {
        try await miningMode() == "byHand" ? true : waitsForTransactions()
    }

    /// Requests empty blocks for as long as they are needed, or until the task is cancelled.
    package func keepMining(every interval: Duration = .zero, while isNeeded: () -> Bool = { true }) async {
        // The interval is the rate of blocks, not a wait for something to happen.
        repeat {
            guard isNeeded() else { return }
            for node in (Links(self).groups.first ?? []).filter({ $0.role == .council }) {
                if await hasMined(at: node) { break }
            }
        } while await Poll(every: max(interval, Self.miningInterval)).next()
    }

    /// It fails while the chain has halted or stalled, which the caller of `keepMining` observes by itself.
    private func hasMined(at node: NodeRecord) async -> Bool {
        let client: RPCClient = client(node)
        defer { client.close() }
        do throws(ChainError) {
            // A node that has halted would hold the request until its timeout.
            guard try await client.cancellableResult(of: .liveness)["stopped"]?.nonNull == nil else { return false }
            _ = try await client.cancellableResult(of: .mine)
            return true
        } catch {
            return false
        }
    }
}
