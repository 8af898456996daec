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

private typealias AccountChange = @Sendable (Address, Arguments) throws(RPCError) -> Override.Change

/// The cheat codes that change an account. The `evm_setAccount` names are Ganache's, which returns true.
func stateCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    func setter(
        _ method: CheatCodeMethod, _ summary: String, _ parameters: [Parameter], trueFor: [String] = [],
        _ change: @escaping AccountChange
    ) -> [RPCMethod] {
        let ganache: [String] = method.declaredTraits.aliases.filter { $0.hasPrefix("evm_") }
        return context.confirming(
            method.withAliases, summary, [.required("address", .address)] + parameters,
            trueFor: trueFor + (context.cheatCodes.tool.confirmsGanacheNames ? ganache : [])
        ) { confirmation in
            .together { calls in await context.set(calls, change).map { $0.map { confirmation } } }
        }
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

extension DevelopmentChain {
    /// Applies neighboring calls of a batch in one step, so that the other nodes are awaited only once.
    fileprivate func set(_ calls: [Arguments], _ change: AccountChange) async -> [Result<Void, RPCError>] {
        // A change of a system contract can be refused because of the change before it.
        let areIndependent: Bool = calls.allSatisfy { (try? $0.address(0)).map(SystemAddress.builtIn.contains) != true }
        if areIndependent, cheatCodes.overrides != nil { return await setAtOnce(calls, change) }
        var results: [Result<Void, RPCError>] = []
        for call in calls { results += Task.isCancelled ? [.failure(.timeout)] : await setAtOnce([call], change) }
        return results
    }

    /// An invalid call fails alone. The valid ones succeed or fail together.
    private func setAtOnce(_ calls: [Arguments], _ change: AccountChange) async -> [Result<Void, RPCError>] {
        let changes: [Result<Override.Change, RPCError>] = calls.map { call in
            Result { () throws(RPCError) in
                let one: Override.Change = try change(call.address(0), call)
                if cheatCodes.overrides != nil { try check([one]) }
                return one
            }
        }
        let valid: [Override.Change] = changes.compactMap { try? $0.get() }
        var applied: Result<Void, RPCError> = .success(())
        do { if !valid.isEmpty { try await apply(valid) } } catch { applied = .failure(error) }
        return changes.map { $0.flatMap { _ in applied } }
    }
}
