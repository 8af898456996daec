import Calls
import Chain
import DebugRPC
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The cheat codes that set a balance or an allowance in the storage of an ERC-20 token.
func tokenCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    let rest: [Parameter] = [.required("token", .address), .required("amount", .wideQuantity)]
    let balance = context.cheatCode(
        CheatCodeMethod.anvil_dealERC20.withAliases, "Sets the balance of an account in an ERC-20 token.",
        [.required("address", .address)] + rest
    ) { arguments throws(RPCError) in
        let getter = TokenGetter(
            token: try arguments.address(1), name: "balanceOf", selector: [0x70, 0xa0, 0x82, 0x31],
            accounts: [try arguments.address(0)])
        try await context.set(getter, to: arguments.read(2, looseWideQuantity))
    }
    let allowance = context.cheatCode(
        CheatCodeMethod.anvil_setERC20Allowance.withAliases, "Sets the allowance of a spender in an ERC-20 token.",
        [.required("owner", .address), .required("spender", .address)] + rest
    ) { arguments throws(RPCError) in
        let getter = TokenGetter(
            token: try arguments.address(2), name: "allowance", selector: [0xdd, 0x62, 0xed, 0x3e],
            accounts: [try arguments.address(0), try arguments.address(1)])
        try await context.set(getter, to: arguments.read(3, looseWideQuantity))
    }
    return balance + allowance
}

/// A call of a token that returns one number.
private struct TokenGetter {
    let token: Address
    let name: String
    let selector: Bytes
    let accounts: [Address]

    var request: CallRequest {
        CallRequest(to: token, data: selector + accounts.flatMap { Bytes(repeating: 0, count: 12) + $0.bytes })
    }
}

extension DevelopmentChain {
    /// The slots that are tried, of those that the getter reads.
    private static var tokenSlotsMax: Int { 64 }

    fileprivate func set(_ getter: TokenGetter, to amount: UInt256) async throws(RPCError) {
        let current: Bytes = try answer(of: getter, supposing: .none)
        if current == amount.bigEndianBytes { return }
        let (address, slot) = try slot(holding: current, making: getter, return: amount)
        try await apply(.storage(address, slot: slot, value: amount))
    }

    /// Tries each slot that the getter reads and that holds its result, in a simulation. Another slot can also
    /// change the result, such as an exchange rate that all accounts share.
    private func slot(holding current: Bytes, making getter: TokenGetter, return amount: UInt256) throws(RPCError)
        -> (Address, UInt256)
    {
        let call = try calls.run(getter.request, at: chain.headHeight, supposing: .none, block: .none)
        let listing = AccessListing(call, gas: calls.limits.callGasMax, runsMax: calls.limits.accessListRoundsMax)
        let accessList = try answering(calls.limits) { () throws(CallError) in try listing.find() }.accessList
        let slots = accessList.flatMap { entry in entry.storageKeys.map { (entry.address, UInt256($0)) } }
        for (address, slot) in slots.prefix(Self.tokenSlotsMax) {
            guard try word(slot, of: address, at: chain.headHeight).bigEndianBytes == current else { continue }
            let written = StateOverrides.Word(slot: slot, value: amount)
            let overrides = StateOverrides([StateOverrides.AccountOverride(address, stateDiff: [written])])
            // The call can fail with a wrong slot, such as the address of a proxy's implementation.
            if (try? answer(of: getter, supposing: overrides)) == amount.bigEndianBytes { return (address, slot) }
        }
        throw .server("no storage slot makes \(getter.name) of \(getter.token) return the amount")
    }

    private func answer(of getter: TokenGetter, supposing overrides: StateOverrides) throws(RPCError) -> Bytes {
        let call = try calls.run(getter.request, at: chain.headHeight, supposing: overrides, block: .none)
        return try answering(calls.limits) { () throws(CallError) in try call.answer(gas: calls.limits.callGasMax) }
    }
}
