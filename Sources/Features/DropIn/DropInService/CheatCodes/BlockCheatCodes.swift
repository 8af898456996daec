import Calls
import Chain
import DebugRPC
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// The cheat codes that set fields of the next blocks, on a chain with overrides.
func blockCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    let gasLimit = CheatCodeMethod.anvil_setBlockGasLimit.withAliases
    var table = context.cheatCode(
        gasLimit, "Sets the gas limit of the next block and later ones.", [.required("gasLimit", .count)],
        trueFor: gasLimit.map(\.name)
    ) { arguments throws(RPCError) in try await context.setGasLimit(arguments.read(0, looseQuantity)) }
    table += context.cheatCode(CheatCodeAPI.setNextBaseFee) { fee throws(RPCError) in
        guard try context.profile.fork(of: context.head().header) >= .london || fee.isZero else {
            throw .invalidArgument(0, "a base fee is only supported when EIP-1559 is active")
        }
        try await context.apply(.baseFee(fee))
    }
    table += context.cheatCode(CheatCodeAPI.setCoinbase) { address throws(RPCError) in
        try await context.apply(.coinbase(address))
    }
    table += context.cheatCode(
        CheatCodeMethod.anvil_setNextBlockPrevRandao.withAliases, "Sets the prevRandao of the next block.",
        [.required("value", .hash)]
    ) { arguments throws(RPCError) in try await context.apply(.prevRandao(arguments.hash(0))) }
    table += context.cheatCode(
        CheatCodeMethod.anvil_setNextBlockParentBeaconBlockRoot.withAliases,
        "Sets the parent beacon block root of the next block. It needs --like anvil.",
        [.required("root", .hash)]
    ) { arguments throws(RPCError) in
        let root: Hash32 = try arguments.hash(0)
        // Blocks before Cancun have no such field.
        if try context.profile.fork(of: context.head().header) >= .cancun { try await context.apply(.beaconRoot(root)) }
    }
    table += context.cheatCode(
        CheatCodeMethod.anvil_setBlockTimestampInterval.withAliases,
        "Makes each block's timestamp this many seconds later than its parent's.",
        [.required("seconds", .count)]
    ) { arguments throws(RPCError) in
        try await context.setTimestampInterval(arguments.read(0, looseQuantity))
    }
    let remove = RPCMethod(
        CheatCodeMethod.anvil_removeBlockTimestampInterval,
        "Lets timestamps follow the clock again, and returns whether an interval was set.", result: "true or false",
        .asking { _, writer throws(RPCError) in
            let wasSet = await context.cheatCodes.overrides?.clock().timestampInterval != nil
            if wasSet { try await context.apply(.timestampInterval(seconds: nil)) }
            writer.bool(wasSet)
        })
    return table + [remove]
}

extension DevelopmentChain {
    fileprivate func setGasLimit(_ gas: Gas) async throws(RPCError) {
        let head = try head().header
        // Frameworks set the current value when they connect, which must work on every chain.
        guard try gas != nextGasLimit(after: head) else { return }
        if case .own(let spec) = try profile(above: head.number).rules, spec.gas.gasLimit != nil {
            throw .server("the council has voted on the gas limit, so only another vote changes it")
        }
        try await apply(.gasLimit(gas))
    }
}
