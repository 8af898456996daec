import Chain
import DebugRPC
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import StateFiles
import ToolProfiles

/// The cheat codes that change an account. The `evm_setAccount` names are Ganache's, which returns true.
func stateCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    func setter(
        _ method: CheatCodeMethod, _ summary: String, _ parameters: [Parameter], trueFor: [String] = [],
        _ change: @escaping @Sendable (Address, Arguments) throws(RPCError) -> Override.Change
    ) -> [RPCMethod] {
        let ganache: [String] = method.declaredTraits.aliases.filter { $0.hasPrefix("evm_") }
        return context.cheatCode(
            method.withAliases, summary, [.required("address", .address)] + parameters,
            trueFor: trueFor + (context.cheatCodes.tool.confirmsGanacheNames ? ganache : [])
        ) { arguments throws(RPCError) in try await context.apply(change(arguments.address(0), arguments)) }
    }
    var table = setter(
        .anvil_setBalance, "Sets the balance of an account, in peb.", [.required("balance", .wideQuantity)]
    ) {
        address, arguments throws(RPCError) in
        let balance = try arguments.read(1, looseWideQuantity)
        if context.cheatCodes.overrides != nil, SystemAddress.nativeRange.contains(address),
            try context.account(address, at: context.chain.headHeight)?.balance ?? 0 > balance
        {
            throw .server(
                "the balance of a system contract cannot be lowered, because it owes those stakes and deposits")
        }
        return .balance(address, balance)
    }
    table += setter(.anvil_setNonce, "Sets the nonce of an account.", [.required("nonce", .count)]) {
        address, arguments throws(RPCError) in .nonce(address, try arguments.read(1, looseQuantity))
    }
    table += setter(.anvil_setCode, "Sets the code of an account.", [.required("code", .data)]) {
        address, arguments throws(RPCError) in .code(address, try arguments.data(1))
    }
    table += setter(
        .anvil_setStorageAt, "Sets the value of a storage slot of a contract.",
        [.required("slot", .storageKey), .required("value", .storageKey)], trueFor: ["anvil_setStorageAt"]
    ) { address, arguments throws(RPCError) in
        .storage(address, slot: try arguments.read(1, looseWord), value: try arguments.read(2, looseWord))
    }
    table += context.cheatCode(CheatCodeAPI.addBalance) { address, amount throws(RPCError) in
        let room: UInt256 = try .max - (context.account(address, at: context.chain.headHeight)?.balance ?? 0)
        guard amount <= room || context.cheatCodes.tool.saturatesBalances else {
            throw .server("that is more than an account can have")
        }
        try await context.apply(.addedBalance(address, min(amount, room)))
    }
    return table
}
