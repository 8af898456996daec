import ChainClient
import Configuration
import JSON
import Lab
import Launcher
import Primitives

extension Observations.Part {
    /// The finished injections in a node's response to `testnet_injections`.
    static func all(in response: JSONTree, of node: String) -> [Self] {
        (response.items ?? []).compactMap { order -> Self? in
            guard let fault = order["fault"]?.text, let height = order["height"]?.unsigned else { return nil }
            let outcome: Outcome
            switch order["status"]?.text {
            case "applied": outcome = .applied
            case "missed": outcome = .missed(order["reason"]?.text ?? "unknown reason")
            case "bystander": outcome = .bystander
            default: return nil
            }
            var part: Self = Self(
                node: node, fault: fault, height: height, actor: order["node"]?.address, outcome: outcome)
            part.hasProposed = order["proposed"] == true
            if case .object(let matches) = order["matches"] { part.matches = matches.compactMapValues(\.unsigned) }
            return part
        }
    }
}

extension Observations {
    /// Asks each accused node which faults it committed for other commands.
    ///
    /// Proofs are polled more often than injections. Without this request, a proof from the last polling interval would
    /// look like an accusation of an honest node.
    mutating func readOtherInjections(from nodes: [NodeRecord]) async {
        let accused: Set<Address> = Set(flags.flatMap(\.guilty))
        for node in nodes where accused.contains(node.address) {
            let client: RPCClient = RPCClient(node.rpc, timeout: LabWatch.patience)
            defer { client.close() }
            do throws(RPCClientError) {
                let response: JSONTree = try await client.call(.injections)
                for part in Part.all(in: response, of: node.name) where !acts.contains(where: { $0.isMeant(by: part) })
                {
                    tell(part)
                }
            } catch {
                trouble("cannot read the injections of \(node.name): \(error)")
            }
        }
    }
}
