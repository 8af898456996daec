import JSON
import NodeAPI
package import RPCServer

private func bothTools(_ name: String) -> [String] { ["anvil_\(name)", "hardhat_\(name)"] }

/// The methods of anvil and Hardhat that a network does not have, and why.
private let reasons: [(names: [String], reason: String)] = [
    (
        bothTools("dumpState") + bothTools("loadState") + bothTools("setCoinbase") + [
            "anvil_setNextBlockPrevRandao", "hardhat_setPrevRandao", "anvil_setBlockTimestampInterval",
            "anvil_removeBlockTimestampInterval", "anvil_getLastBlockWallTime",
            "anvil_setNextBlockParentBeaconBlockRoot", "anvil_setPrevRandao",
        ], "this chain was created without overrides; create a new network"
    ),
    (bothTools("setMinGasPrice"), "EIP-1559 is active; the minimum tip is the limit poolTipMin in the manifest"),
    (["eth_signTypedData_v3"], "anvil does not implement it either"),
    (["eth_getWork", "eth_submitWork", "eth_submitHashrate"], "there is no proof of work"),
    (["debug_freeOSMemory"], "it has no effect in anvil, and needs --like anvil"),
    (
        ["eth_signRawTransaction", "anvil_dealTIP20", "anvil_setFeeToken", "anvil_setValidatorFeeToken"]
            + ["anvil_setFeeAmmLiquidity", "anvil_classifyTransaction", "anvil_tempoCreateToken"]
            + ["anvil_tempoConsensusIdentity", "anvil_tempoRotateConsensusIdentity"],
        "it belongs to the Tempo network"
    ),
    (["anvil_setRpcUrl"], "this network is no fork; make it one with anvil_reset"),
    (["anvil_getBlobByHash", "anvil_getBlobsByTransactionHash"], "the chain has no blob transactions"),
    (["anvil_getBlobSidecarsByBlockId"], "anvil has replaced it with GET /eth/v1/beacon/blobs/{block}"),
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

/// Asks only the groups that can have the name, so that a node's start does not build the whole catalog.
private func effect(of name: String) -> MethodTraits.Effect {
    (CheatCodeMethod(rawValue: name)?.declaredTraits ?? DebugMethod(rawValue: name)?.declaredTraits)?.effect ?? .control
}

package let unsupportedCheatCodes: [UnsupportedMethods] =
    reasons.map {
        UnsupportedMethods(
            listing: $0.names.map { MethodIdentity($0, MethodTraits(effect(of: $0))) }, because: $0.reason)
    } + [
        UnsupportedMethods(["tempo_*", "consensus_*"], because: "it belongs to the Tempo network"),
        UnsupportedMethods(["base_*"], because: "it belongs to the Base network"),
    ]
