import DebugRPC
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that drop pending transactions.
func poolCheatCodes(_ context: any ChainQueries, _ pool: any PoolService) -> [RPCMethod] {
    /// Returns those that are dropped. A block may have included others meanwhile.
    @Sendable func drop(_ selection: PoolSelection) async throws(RPCError) -> [Hash32] {
        func unmined(_ hashes: [Hash32]) throws(RPCError) -> [Hash32] {
            var left: [Hash32] = []
            for hash in hashes where try context.sealed(hash) == nil { left.append(hash) }
            return left
        }
        let pending: [Hash32] = try await unmined(pool.selectEverywhere(selection))
        if case .sequence(let first) = selection, !pending.contains(first) { return [] }
        guard !pending.isEmpty else { return [] }
        try await pool.drop(pending)
        return try unmined(pending)
    }
    var table = CheatCodeMethod.anvil_dropTransaction.withAliases.map { method in
        let isHardhat = context.dialect(of: method.name).confirmsWithTrue
        return RPCMethod(
            method, "Removes a pending transaction from the pools of all nodes.", [.required("hash", .hash)],
            result: isHardhat ? "true or false" : "transaction hash or null",
            .asking { arguments, writer throws(RPCError) in
                let hash = try arguments.hash(0)
                let dropped: [Hash32] = try await drop(
                    context.tool(arguments).dropsSuccessors ? .sequence(from: hash) : .transaction(hash))
                let wasPending: Bool = dropped.contains(hash)
                guard wasPending || dropped.isEmpty else {
                    throw .server("transaction \(hash.hex) was mined during the call; its successors are dropped")
                }
                if !wasPending, isHardhat, context.tool(arguments).tool == .hardhat, try context.sealed(hash) != nil {
                    throw .invalidParameters("Transaction \(hash.hex) cannot be dropped because it's already mined")
                }
                if isHardhat { return writer.bool(wasPending) }
                if wasPending { writer.hex(hash) } else { writer.null() }
            })
    }
    table += context.cheatCode(
        CheatCodeMethod.anvil_dropAllTransactions.withAliases, "Empties the pools of all nodes."
    ) { _ throws(RPCError) in _ = try await drop(.all)
    }
    table += context.cheatCode(
        CheatCodeMethod.anvil_removePoolTransactions.withAliases,
        "Removes a sender's transactions from the pools of all nodes.",
        [.required("address", .address)]
    ) { arguments throws(RPCError) in _ = try await drop(.sender(arguments.address(0))) }
    let local: RPCMethod = .asking(CheatCodeAPI.selectTransactions) { selection throws(RPCError) in
        await pool.selectHere(selection)
    }
    return table + [local] + gasPriceCheatCodes(context)
}

/// From London on, the base fee decides the price, and these methods are absent.
private func gasPriceCheatCodes(_ context: any ChainQueries) -> [RPCMethod] {
    guard context.isBeforeLondon, let store = context.cheatCodes.changedGasPrice else { return [] }
    return context.cheatCode(
        CheatCodeMethod.anvil_setMinGasPrice.withAliases, "Sets the gas price that all nodes suggest and fill in.",
        [.required("gasPrice", .wideQuantity)]
    ) { arguments throws(RPCError) in try store.set(arguments.read(0, looseWideQuantity)) }
}
