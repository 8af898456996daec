import Calls
import Chain
import DebugRPC
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// Setters for values that the chain's rules determine. Frameworks call them on connecting, mostly with the value that
/// the chain already has, so that call succeeds.
func fixedSettingCheatCodes(_ context: any ChainQueries) -> [RPCMethod] {
    func confirming(
        _ names: [MethodIdentity], _ what: String, _ parameter: String, option: String, trueFor: [String] = [],
        _ current: @escaping @Sendable () throws(RPCError) -> UInt256
    ) -> [RPCMethod] {
        context.cheatCode(
            names, "Succeeds only if the \(what) already has this value.", [.required(parameter, .count)],
            trueFor: trueFor
        ) { arguments throws(RPCError) in
            let (wanted, found) = (try arguments.read(0, looseWideQuantity), try current())
            guard wanted == found else {
                throw .server(
                    "a cheat code cannot change the \(what) from \(found) to \(wanted), because all nodes verify it: "
                        + "set \"\(option)\" in the manifest of a new network")
            }
        }
    }
    var table = confirming(CheatCodeMethod.anvil_setChainId.withAliases, "chain id", "chainId", option: "chainId") {
        () throws(RPCError) in UInt256(context.profile.chainID)
    }
    guard context.cheatCodes.overrides == nil else { return table }
    let gasLimit = CheatCodeMethod.anvil_setBlockGasLimit.withAliases
    table += confirming(gasLimit, "block gas limit", "gasLimit", option: "gasLimit", trueFor: gasLimit.map(\.name)) {
        () throws(RPCError) in UInt256(try context.head().header.gasLimit)
    }
    table += confirming(
        CheatCodeMethod.anvil_setNextBlockBaseFeePerGas.withAliases, "next base fee", "baseFee", option: "baseFeePerGas"
    ) {
        () throws(RPCError) in try context.nextBaseFee(after: context.head().header)
    }
    return table
}
