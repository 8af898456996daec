import Chain
package import ChainAccess
package import ChainClient
package import ChildChainAgents
import JSON
import Primitives

extension ChainClient {
    /// Connects to the first of `addresses` that responds, and adds the other nodes of its network.
    package static func ofNetwork(at addresses: [RPCAddress], _ options: Options = Options()) async throws(ChainError)
        -> ChainClient
    {
        let client = try await ChainClient(addresses, options)
        try await client.discoverNodes()
        return client
    }

    /// Clients of all nodes of this chain's ancestors, from the root down, and this client last.
    ///
    /// Each node reports the parent node that it currently uses, so the search does not depend on any one node.
    ///
    /// - Parameter known: The result of an earlier call. Its nodes are tried if a reported one does not respond.
    package func withAncestors(
        known: [ChainClient] = [], _ options: Options = Options()
    ) async throws(ChainError) -> [ChainClient] {
        var chains = [self]
        while chains.count <= ParentTerms.lineMax + 1,
            let parent = try await chains[0].request(RPCRequest("council_parent")).nonNull
        {
            guard let url = parent["node"]?.text, let reported = try? RPCAddress(parsing: url) else {
                throw .failed(
                    "\(chains[0].address.endpoint) does not report the URL of its parent chain",
                    reason: "its configuration has no \"parentNode\"")
            }
            let id = try parent.field("chainId").uint64()
            let others = known.filter { $0.chainID == id }.flatMap(\.addresses).filter { $0 != reported }
            chains.insert(try await .ofNetwork(at: [reported] + others, options), at: 0)
        }
        return chains
    }
}

extension Relayer {
    private static let stepInterval = Duration.milliseconds(250)
    private static let pollInterval = Duration.milliseconds(50)

    /// Runs one step, and waits until the next is due: after a fixed interval, or as soon as a transaction has a
    /// result.
    ///
    /// - Parameter start: The same for all calls.
    package mutating func stepAndWait(
        on chains: ChainLineage<ChainClient>, since start: ContinuousClock.Instant, log: (String) -> Void
    ) async {
        await step(on: chains, at: .now - start).forEach(log)
        let (end, count) = (ContinuousClock.now + Self.stepInterval, pendingCount)
        guard count > 0 else { return await pause(Self.stepInterval) }
        while pendingCount == count, ContinuousClock.now < end, !Task.isCancelled {
            await pause(Self.pollInterval)
            await collectResults(on: chains, at: .now - start).forEach(log)
        }
    }
}
