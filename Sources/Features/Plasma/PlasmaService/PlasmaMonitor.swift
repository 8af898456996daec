import Chain
import ChainAccess
import ChainClient
import JSON
import NodeAPI
package import NodeHost
import OffChain
import PlasmaAgents
import Primitives
import RPCServer
import ServiceHost
import Validation

/// What a chain node does for the Plasma nodes that run beside it.
package func plasmaMonitor(in node: NodeContext) -> NodeExtension {
    let chainID: UInt64 = node.chain.rules.contractChainID
    return ServiceMonitor.nodeExtension(
        for: .plasma, checkName: "plasma", listing: .plasma_nodes, in: node, methods: { [historyMethod(in: $0)] },
        terms: { folder in
            let contract = try PlasmaNodeConfiguration(of: folder).contract(chainID: chainID)
            return RollbackGuard.Terms(contracts: [contract.address]) { logs throws(ChainError) in
                try commitments(in: logs, operator: contract.operatorAccount)
            }
        })
}

private func commitments(in logs: [ChainLog], operator account: Address) throws(ChainError) -> [ChainCommitment] {
    var (found, started): ([ChainCommitment], Set<CoinID>) = ([], [])
    for log in logs {
        let progress = ChainCommitment.progress(subject: log.topics, level: 1)
        switch try PlasmaLog(log) {
        case .deposited(_, let owner, let amount, _): found += [.duty(of: owner), .deposit(owner, amount), progress]
        case .submitted: found += [.duty(of: account), progress]
        // Later owners of the coin have not been given the entries before the checkpoint.
        case .checkpointed: found.append(.duty(of: account))
        case .started(let coin, _): started.insert(coin)
        // If the start of the exit is kept, it is open again and must be challenged again.
        case .refuted(let coin, _, _), .challenged(let coin, _), .dismissed(let coin, _):
            if !started.contains(coin) { found += [.duty(of: nil), progress] }
        case .revealed, .paid: break
        }
    }
    return found
}

/// The methods of the `plasma_` namespace, besides the list of nodes that every kind of service has.
enum PlasmaAPI {
    static let history: MethodDeclaration<(String, Bytes), CoinLookup> = .init(
        NetworkMethod.plasma_history, "Returns a coin of a Plasma wallet, with its owners since the proven one.",
        .required("wallet", .textArgument), .required("coin", .dataArgument), result: "object", CoinLookup.format)
}

private func historyMethod(in network: String) -> RPCMethod {
    .asking(PlasmaAPI.history) { parameters throws(RPCError) in
        let (name, coin): (String, Bytes) = parameters
        do {
            guard let folder = try ServiceKind.plasma.folders(in: network).first(where: { $0.name == name }) else {
                throw RPCError.invalidArgument(0, "there is no such wallet")
            }
            guard coin.count == 8 else { throw RPCError.invalidArgument(1, "expected 8 bytes") }
            return try await ServiceClient(folder, timeout: .seconds(5)).request(
                WalletAPI.coin(CoinID(keyBytes: coin[...])))
        } catch {
            throw error as? RPCError ?? .server(error.readableDescription)
        }
    }
}
