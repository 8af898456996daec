package import ChainAccess
package import ChainClient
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

    /// Orders empty blocks until the task is canceled.
    package func keepMining() async {
        let chain = chainClient()
        repeat {
            // It fails once the chain has halted or stalled, which the caller observes by itself.
            _ = try? await chain.requestOnce(.mine)
        } while await Poll(every: Self.miningInterval).next()
    }
}
