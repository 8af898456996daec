import Chain
import ChainAccess
import ChainClient
import Configuration
import JSON
package import NodeHost
import OffChain
import PlasmaAgents
import Primitives
import RPCServer
import ServiceHost
import Validation

/// What a chain node does for the Plasma nodes that run beside it.
package func plasmaMonitor(in node: NodeContext) -> NodeExtension {
    let chainID: UInt64 = node.chain.rules.chainID
    return ServiceMonitor.nodeExtension(
        for: .plasma, checkName: "plasma", in: node, methods: { [historyMethod(in: $0)] },
        terms: { folder in
            let contract = try PlasmaNodeConfiguration(of: folder).contract(chainID: chainID)
            return RollbackGuard.Terms(contract: contract.address) { logs throws(ChainError) in
                try commitments(in: logs, operator: contract.operatorAccount)
            }
        })
}

private func commitments(in logs: [ChainLog], operator account: Address) throws(ChainError) -> [ChainCommitment] {
    var found: [ChainCommitment] = []
    for log in logs {
        switch try PlasmaLog(log) {
        case .deposited(_, let owner, _, _): found.append(ChainCommitment(log.topics, level: 1, sender: owner))
        case .submitted: found.append(ChainCommitment(log.topics, level: 1, sender: account))
        // Later owners of the coin have not been given the entries before the checkpoint.
        case .checkpointed: found.append(ChainCommitment(log.topics, level: 0, sender: account))
        default: break
        }
    }
    return found
}

private func historyMethod(in network: String) -> RPCMethod {
    RPCMethod(
        "plasma_history", "Returns a coin of a Plasma wallet, with its owners since the checkpoint.",
        [.required("wallet", .text), .required("coin", .data)], result: "object",
        .asking { arguments, writer throws(RPCError) in
            let (name, coin) = (try arguments.read(0, textArgument), try arguments.data(1))
            do {
                guard let folder = try ServiceKind.plasma.folders(in: network).first(where: { $0.name == name }) else {
                    throw RPCError.invalidArgument(0, "there is no such wallet")
                }
                guard coin.count == 8 else { throw RPCError.invalidArgument(1, "expected 8 bytes") }
                writer.value(
                    JSONValue(try await ServiceClient(folder, timeout: .seconds(5)).request("/v1/coins/\(coin.hex)")))
            } catch {
                throw error as? RPCError ?? .server(error.readableDescription)
            }
        })
}
