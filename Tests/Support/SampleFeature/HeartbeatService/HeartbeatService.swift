import ABI
import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import EthRPC
import HeartbeatAgents
import HeartbeatContracts
import JSON
import Logging
import NativeCalls
package import NodeHost
import RPCServer
import Validation
import Waiting

/// A client calls a method with `chain.request(HeartbeatAPI.count())`.
enum HeartbeatAPI {
    static let count: MethodDeclaration<Void, UInt64> = .init(
        MethodIdentity("heartbeat_count", MethodTraits(.read)), "Returns the number of beats.", result: "quantity",
        .quantity)
}

/// Every node of a chain with the feature answers `heartbeat_count`, and its rangers run the agent.
package func heartbeatService(_ node: NodeContext) throws -> NodeExtension {
    guard ChainFeature.heartbeat.isEnabled(node.chain.rules) else { return NodeExtension() }
    guard node.settings.role == .ranger, let wallet = node.settings.developmentAccounts else {
        return NodeExtension(methods: methods)
    }
    let key = try HDWallet(wallet.mnemonic).account(0)
    return NodeExtension(methods: methods, agents: [{ await run(Pacemaker(key: key), in: node) }])
}

private func methods(_ context: RPCContext) -> [RPCMethod] {
    [
        .reading(HeartbeatAPI.count) { _ throws(RPCError) in
            let status = HeartbeatABI.status
            let output = try context.ask(HeartbeatABI.address, status.data(), at: context.chain.headHeight)
            do throws(ABIError) { return try status.decode(output).0 } catch { throw .internalError("\(error)") }
        }
    ]
}

private func run(_ agent: Pacemaker, in node: NodeContext) async {
    var agent = agent
    let chain = ChainClient([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID)
    while !Task.isCancelled {
        do throws(ChainError) {
            for line in try await agent.step(on: chain) { node.log.info("heartbeat: \(line)") }
        } catch {
            node.log.warning("heartbeat: \(error)")
        }
        await pause(.milliseconds(100))
    }
}
