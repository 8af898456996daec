import EthRPC
import JSON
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
    let local = RPCMethod(
        "testnet_dropTransactions",
        "Removes transactions from this node's pool only, and returns how many: {hash}, {from}, or {} for all.",
        [.required("filter", Parameter.Kind("object: hash or from"))], result: "number",
        .asking { arguments, writer throws(RPCError) in
            writer.number(try await pool.dropHere(arguments.read(0, poolSelection)))
        })
    return table + [local]
}

private func poolSelection(_ value: JSONValue) throws(JSONMismatch) -> PoolSelection {
    let object = try objectArgument(value)
    if object.members.isEmpty { return .all }
    if object.members.count == 1 {
        if let hash = try member(object, "hash", hashArgument) { return .transaction(hash) }
        if let sender = try member(object, "from", addressArgument) { return .sender(sender) }
    }
    throw JSONMismatch("expected {hash}, {from} or {}")
}
