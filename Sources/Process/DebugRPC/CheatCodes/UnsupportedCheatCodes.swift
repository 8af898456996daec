import JSON
package import RPCServer

/// The methods of anvil and Hardhat that a network does not have, and why.
private let reasons: [(names: [String], reason: String)] = [
    (
        bothTools("dumpState") + bothTools("loadState") + bothTools("setCoinbase") + [
            "anvil_setNextBlockPrevRandao", "hardhat_setPrevRandao", "anvil_setBlockTimestampInterval",
            "anvil_removeBlockTimestampInterval", "anvil_getLastBlockWallTime",
            "anvil_setNextBlockParentBeaconBlockRoot",
        ], "this chain was created without overrides; create a new network"
    ),
    (bothTools("setMinGasPrice"), "EIP-1559 is active; the minimum tip is the limit poolTipMin in the manifest"),
    (
        ["eth_signTypedData_v3", "eth_getWork", "eth_submitWork", "eth_submitHashrate"],
        "anvil does not implement it either"
    ),
    (["debug_getModifiedAccountsByNumber", "debug_freeOSMemory"], "it has no effect in anvil, and needs --like anvil"),
    (
        ["eth_signRawTransaction", "anvil_dealTIP20", "anvil_setFeeToken", "anvil_setValidatorFeeToken"]
            + ["anvil_setFeeAmmLiquidity", "anvil_classifyTransaction"], "it belongs to the Tempo network"
    ),
    (["anvil_setRpcUrl"], "this network is no fork; make it one with anvil_reset"),
    (
        ["anvil_getBlobByHash", "anvil_getBlobsByTransactionHash", "anvil_getBlobSidecarsByBlockId"],
        "the chain has no blob transactions"
    ),
    (
        ["anvil_addCapability", "anvil_setExecutor", "wallet_getCapabilities", "wallet_sendTransaction"],
        "nodes have no sponsoring wallet; use fee delegation"
    ),
    (
        ["hardhat_addCompilationResult", "hardhat_getStackTraceFailuresCount"],
        "nodes do not build Solidity stack traces"
    ),
    (["hardhat_intervalMine"], "it is internal to Hardhat; use evm_mine"),
    // These exist on most nodes.
    (
        ["anvil_snapshot", "evm_snapshot", "anvil_revert", "evm_revert", "anvil_rollback", "anvil_reorg"]
            + bothTools("reset"),
        "this node cannot roll the network back: it belongs to a child chain, or fault injection is disabled"
    ),
]

/// More than any of these methods takes, so that a call gets the reason and no complaint about its arguments.
private let parametersMax = 4

/// A row for each method of anvil and Hardhat that `table` lacks. It fails with "method not found" and the reason.
package func unsupportedCheatCodes(besides table: [RPCMethod]) -> [RPCMethod] {
    let supported = Set(table.map(\.name))
    let parameters = [Parameter](repeating: .optional("ignored", Parameter.Kind("any value")), count: parametersMax)
    return reasons.flatMap { names, reason in
        names.filter { !supported.contains($0) }.map { name in
            let error = RPCError(code: -32601, message: "the method \(name) is not supported: \(reason)")
            return RPCMethod(
                name, "Not supported: \(reason).", parameters, result: "null",
                .immediate { _, _ throws(RPCError) in throw error })
        }
    }
}
