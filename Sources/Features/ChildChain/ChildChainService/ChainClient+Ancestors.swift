import Chain
package import ChainAccess
package import ChainClient
package import ChildChainAgents
import Coordination
import JSON
import NodeAPI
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
            let parent = try await chains[0].request(ChildChainAPI.parent())
        {
            guard let url = parent.nodeURL, let reported = try? RPCAddress(parsing: url) else {
                throw .failed(
                    "\(chains[0].address.endpoint) does not report the URL of its parent chain",
                    reason: "its configuration has no \"parentNode\"")
            }
            let others = known.filter { $0.chainID == parent.chainID }.flatMap(\.addresses).filter { $0 != reported }
            chains.insert(try await .ofNetwork(at: [route(toAncestor: reported)] + others, options), at: 0)
        }
        return chains
    }
}

extension Relayer {
    package static let stepSpacing: Duration = .milliseconds(100)
    private static let busyInterval: Duration = .milliseconds(500)
    /// A pending transaction may have to be sent again.
    private static let pendingInterval: Duration = .seconds(1.5)
    /// Checkpoints of empty blocks become due without an event.
    private static let idleInterval: Duration = .seconds(3)

    /// One step for a `ChainFollower`.
    ///
    /// - Parameter start: The same for all calls.
    package mutating func step(
        on chains: ChainLineage<ChainClient>, since start: ContinuousClock.Instant, log: (String) -> Void
    ) async -> StepOutcome {
        await step(on: chains, at: .now - start).forEach(log)
        if let outage = problems.first(where: \.isUnavailable) {
            return StepOutcome(outage, retryAfter: Self.busyInterval)
        }
        var outcome: StepOutcome = StepOutcome(wakingOn: .block, orAfter: Self.busyInterval)
        do throws(ChainError) {
            if !isBusy, try await !chains.hasMessagesInFlight() {
                outcome = StepOutcome(
                    wakingOn: .state, orAfter: pendingCount > 0 ? Self.pendingInterval : Self.idleInterval)
            }
        } catch { return StepOutcome(error, retryAfter: Self.busyInterval) }
        outcome.report.blocksAllowed = parentBlocksAllowed
        return outcome
    }
}
