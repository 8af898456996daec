import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that drop pending transactions.
func poolCheatCodes(_ context: RPCContext, _ pool: any PoolService) -> [RPCMethod] {
    @Sendable func drop(_ selection: PoolSelection) async throws(RPCError) -> Bool {
        try await pool.dropEverywhere(selection).orRPCError()
    }
    var table = bothTools("dropTransaction").map { name in
        let isHardhat = context.dialect(of: name).confirmsWithTrue
        return RPCMethod(
            name, "Removes a pending transaction from the pools of all running nodes.", [.required("hash", .hash)],
            result: isHardhat ? "true or false" : "transaction hash or null",
            .asking { arguments, writer throws(RPCError) in
                let hash = try arguments.hash(0)
                let wasPending = try await drop(.transaction(hash))
                if isHardhat { return writer.bool(wasPending) }
                if wasPending { writer.hex(hash) } else { writer.null() }
            })
    }
    table += context.cheatCode(
        bothTools("dropAllTransactions") + ["debug_clearTxpool"], "Empties the pools of all running nodes."
    ) { _ throws(RPCError) in _ = try await drop(.all)
    }
    table += context.cheatCode(
        ["anvil_removePoolTransactions"], "Removes a sender's transactions from the pools of all running nodes.",
        [.required("address", .address)]
    ) { arguments throws(RPCError) in _ = try await drop(.sender(arguments.address(0))) }
    let local: RPCMethod = .asking(CheatCodeAPI.dropTransactions) { selection throws(RPCError) in
        try await pool.dropHere(selection)
    }
    return table + [local]
}
