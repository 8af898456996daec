import ChainClient
import Crypto
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// Drops pending transactions. Other nodes are asked by JSON-RPC, at the addresses in the roster.
struct HostPool: PoolService {
    let coordinator: Coordinator
    let token: Secret<String>?

    /// Gossip that is in flight during one pass arrives before the next, so passes repeat until one finds nothing. The
    /// limit ends this if a client keeps sending.
    private static let passesMax = 5

    func dropHere(_ selection: PoolSelection) async throws(RPCError) -> Int {
        try await coordinator.waitForTransactions()
        return await coordinator.host.drop(selection)
    }

    func dropEverywhere(_ selection: PoolSelection) async -> Result<Bool, FaultRefusal> {
        let others = await coordinator.otherRunningNodes()
        var wasPending = false
        var failures: [String: String] = [:]
        for _ in 0..<Self.passesMax {
            var count: Int
            do { count = try await dropHere(selection) } catch { return .failure(FaultRefusal(error.message)) }
            for node in others where failures[node.name] == nil {
                do {
                    count += try await node.call(CheatCodeAPI.dropTransactions(selection), token: token)
                } catch {
                    failures[node.name] = "\(node.name): \(error.readableDescription)"
                }
            }
            guard count > 0 else { break }
            wasPending = true
        }
        guard failures.isEmpty else {
            let reasons = failures.values.sorted().joined(separator: "; ")
            return .failure(FaultRefusal("some nodes may still have the transactions: \(reasons)"))
        }
        return .success(wasPending)
    }
}
