import Chain
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that send from an account without its private key.
func impersonationCheatCodes(_ context: RPCContext) -> [RPCMethod] {
    let address: [Parameter] = [.required("address", .address)]
    var table = context.cheatCode(
        bothTools("impersonateAccount"),
        "Lets eth_sendTransaction send from an account without its private key.", address
    ) { arguments throws(RPCError) in try context.impersonation.begin(arguments.address(0)) }
    table += bothTools("stopImpersonatingAccount").map { name in
        let isHardhat = context.dialect(of: name).confirmsWithTrue
        return RPCMethod(
            name, "Stops impersonating an account.", address, result: isHardhat ? "true or false" : "null",
            .asking { arguments, writer throws(RPCError) in
                let wasImpersonated = try context.impersonation.end(arguments.address(0))
                if isHardhat { writer.bool(wasImpersonated) } else { writer.null() }
            })
    }
    table += context.cheatCode(
        bothTools("autoImpersonateAccount"), "Turns impersonation of all accounts on or off.",
        [.required("enabled", .flag)]
    ) { arguments throws(RPCError) in try context.impersonation.setAll(arguments.read(0, booleanArgument)) }
    let unsigned = RPCMethod(
        "eth_sendUnsignedTransaction", "Fills in missing fields and sends a transaction from any account.",
        [.required("transaction", .call)], result: "transaction hash",
        .asking { arguments, writer throws(RPCError) in
            let argument = try context.transactionArgument(arguments)
            let sender = try arguments.read(0) { value throws(JSONMismatch) in
                try JSONReader(value).required("from", .addressArgument)
            }
            let hash = try await context.sendInTurn(as: context.tool(arguments)) { () throws(RPCError) in
                SentTransaction(.claimed(try await context.filled(argument), from: sender), from: sender)
            }
            writer.hex(hash)
        })
    return table + [unsigned]
}
