import Calls
import Chain
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// debug_accountInfoAt: an account in the middle of a block.
func debugAccountMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.debug_accountInfoAt,
            "Returns an account's balance, nonce and code after a transaction of a block.",
            [.required("block", .looseBlock), .required("index", .count), .required("address", .address)],
            result: "object: balance, nonce, code",
            .reading { arguments, writer throws(RPCError) in
                let (index, address) = (try arguments.read(1, countArgument), try arguments.address(2))
                let block: LoadedBlock = try context.tracedBlock(arguments.looseBlock(0), as: context.tool(arguments))
                var replay = try context.replay(before: block.transaction(at: index, inArgument: 1))
                let (account, code) = try tracing { () throws(CallError) in
                    try replay.stage.run(replay.message(index))
                    return try replay.stage.account(address)
                }
                writer.value([
                    "balance": .string(account.balance.quantity), "nonce": .string(account.nonce.quantity),
                    "code": .string(code.hex),
                ])
            })
    ]
}
