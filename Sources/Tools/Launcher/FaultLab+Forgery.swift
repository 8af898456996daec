import ChainClient
import Configuration
import FaultProofs
package import Forgery
import JSON
import NodeAPI
package import Primitives

extension FaultLab {
    /// A node gives the signers two seconds.
    package static let forgeryTimeout: Duration = .seconds(5)

    /// What the signers of a sealed invalid block have forged, according to the nodes that have not signed it.
    ///
    /// - Returns: The best result, and a node that has it. Nil for other faults, and if no such node can tell in time.
    package func forgery(behind proof: Hash32, signedBy signers: [Address], within timeout: Duration = forgeryTimeout)
        async
        -> (node: NodeRecord, state: ForgedState)?
    {
        let honest: [NodeRecord] = network.reachableNodes.filter { !signers.contains($0.address) }
        return await withTaskGroup(of: (node: NodeRecord, state: ForgedState?).self) { group in
            // The first one leads a recovery.
            for node in honest.prefix(1) + honest.dropFirst().suffix(Self.witnessesMax - 1) {
                group.addTask {
                    let client: RPCClient = network.client(node, timeout: timeout)
                    defer { client.close() }
                    // A node may be slow. The proof holds without its answer.
                    return (node, try? await client.cancellableResult(of: RangerAPI.forgery(proof)))
                }
            }
            defer { group.cancelAll() }
            var best: (node: NodeRecord, state: ForgedState)?
            for await case (let node, let state?) in group where best.map({ $0.state.outcome < state.outcome }) ?? true
            {
                best = (node, state)
                if state.outcome == .confirmed { break }
            }
            return best
        }
    }

    /// Each executes the block again. Rangers come last in the list of nodes.
    private static let witnessesMax: Int = 3
}
