import Calls
import Chain
import DebugRPC
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that send from an account without its private key.
func impersonationCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    let address: [Parameter] = [.required("address", .address)]
    var table = context.cheatCode(
        CheatCodeMethod.anvil_impersonateAccount.withAliases,
        "Lets eth_sendTransaction send from an account without its private key.", address
    ) { arguments throws(RPCError) in try context.sending.impersonation.begin(arguments.address(0)) }
    table += CheatCodeMethod.anvil_stopImpersonatingAccount.withAliases.map { method in
        let isHardhat = context.dialect(of: method.name).confirmsWithTrue
        return RPCMethod(
            method, "Stops impersonating an account.", address, result: isHardhat ? "true or false" : "null",
            .asking { arguments, writer throws(RPCError) in
                let wasImpersonated = try context.sending.impersonation.end(arguments.address(0))
                if isHardhat { writer.bool(wasImpersonated) } else { writer.null() }
            })
    }
    table += context.cheatCode(
        CheatCodeMethod.anvil_autoImpersonateAccount.withAliases, "Turns impersonation of all accounts on or off.",
        [.required("enabled", .flag)]
    ) { arguments throws(RPCError) in try context.sending.impersonation.setAll(arguments.read(0, booleanArgument)) }
    let unsigned = RPCMethod(
        AccountMethod.eth_sendUnsignedTransaction, "Fills in missing fields and sends a transaction from any account.",
        [.required("transaction", .call)], result: "transaction hash",
        .asking { arguments, writer throws(RPCError) in
            let argument = try context.sending.transactionArgument(arguments)
            if context.tool(arguments).tool == .anvil, arguments[0]?["from"]?.isNull != false {
                throw .server("the transaction has no sender", cause: .unknownAccount)
            }
            let sender = try arguments.read(0) { value throws(JSONMismatch) in
                try JSONReader(value).required("from", .addressArgument)
            }
            let hash = try await context.sending.sendInTurn(
                as: argument.tool, sidecar: context.sending.verifiedSidecar(of: argument)
            ) {
                () throws(RPCError) in
                SentTransaction(.claimed(try await context.sending.filled(argument), from: sender), from: sender)
            }
            writer.hex(hash)
        })
    table += context.cheatCode(
        CheatCodeMethod.anvil_impersonateSignature.withAliases,
        "Makes ecrecover and EIP-7702 take a signature for an account's. It needs --like anvil.",
        [.required("signature", .data)] + address
    ) { arguments throws(RPCError) in try await context.assign(arguments.data(0), to: arguments.address(1)) }
    return table + [unsigned]
}

extension DevelopmentChain {
    fileprivate func assign(_ signature: Bytes, to account: Address) async throws(RPCError) {
        guard profile.natives.impersonatesSignatures else {
            throw .server("this chain cannot impersonate signatures; create a new network with --like anvil")
        }
        guard signature.count == ImpersonatedSignatures.signatureBytes else {
            throw .invalidArgument(
                0, "expected the \(ImpersonatedSignatures.signatureBytes) bytes of r, s and v, found \(signature.count)"
            )
        }
        let slot: UInt256 = ImpersonatedSignatures.slot(of: signature)
        try await apply(.storage(ImpersonatedSignatures.address, slot: slot, value: UInt256(account)))
    }
}
