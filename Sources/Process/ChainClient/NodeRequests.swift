import Chain
package import ChainAccess
package import JSON
package import Primitives

// The requests that other modules send to nodes. A feature declares its own in a file with a name like this one.
extension RPCRequest {
    package static var blockNumber: RPCRequest { RPCRequest("eth_blockNumber") }
    package static var peerCount: RPCRequest { RPCRequest("net_peerCount") }
    package static var rangerStatus: RPCRequest { RPCRequest("ranger_status") }
    package static var councilMembers: RPCRequest { RPCRequest("council_members") }
    package static var councilScores: RPCRequest { RPCRequest("council_scores") }
    package static var councilContracts: RPCRequest { RPCRequest("council_contracts") }
    package static var parentChain: RPCRequest { RPCRequest("council_parent") }
    package static var childChains: RPCRequest { RPCRequest("council_children") }
    package static var poolStatus: RPCRequest { RPCRequest("txpool_status") }
    package static var injections: RPCRequest { RPCRequest("testnet_injections") }
    package static var cancelInjections: RPCRequest { RPCRequest("testnet_callOff") }
    package static var forkStatus: RPCRequest { RPCRequest("fork_status") }
    package static var mine: RPCRequest { RPCRequest("evm_mine") }
    package static var currentRound: RPCRequest { RPCRequest("council_roundSummary") }

    package static func block(_ block: BlockID, withTransactions: Bool = false) -> RPCRequest {
        RPCRequest("eth_getBlockByNumber", block.json, .bool(withTransactions))
    }

    package static func block(withHash hash: Hash32) -> RPCRequest {
        RPCRequest("eth_getBlockByHash", .string(hash.hex), false)
    }

    package static func receipts(of block: BlockID) -> RPCRequest { RPCRequest("eth_getBlockReceipts", block.json) }

    package static func rawReceipts(of height: Height) -> RPCRequest {
        RPCRequest("debug_getRawReceipts", .quantity(height))
    }

    package static func transaction(_ hash: Hash32) -> RPCRequest {
        RPCRequest("eth_getTransactionByHash", .string(hash.hex))
    }

    package static func receipt(_ hash: Hash32) -> RPCRequest {
        RPCRequest("eth_getTransactionReceipt", .string(hash.hex))
    }

    package static func send(_ envelope: Bytes) -> RPCRequest {
        RPCRequest("eth_sendRawTransaction", .string(envelope.hex))
    }

    package static func sendAndWait(_ envelope: Bytes) -> RPCRequest {
        RPCRequest("eth_sendRawTransactionSync", .string(envelope.hex))
    }

    package static func poolContent(_ sender: Address) -> RPCRequest {
        RPCRequest("txpool_contentFrom", .string(sender.hex))
    }

    package static func balance(of account: Address, at block: BlockID) -> RPCRequest {
        RPCRequest("eth_getBalance", .string(account.hex), block.json)
    }

    package static func accountProof(of account: Address, at height: Height) -> RPCRequest {
        RPCRequest("eth_getProof", .string(account.hex), [], .quantity(height))
    }

    package static func addBalance(_ amount: UInt256, to account: Address) -> RPCRequest {
        RPCRequest("anvil_addBalance", .string(account.hex), .string(amount.quantity))
    }

    package static func revert(to snapshot: JSONTree) -> RPCRequest { RPCRequest("evm_revert", snapshot) }

    /// By default, the blocks share one timestamp.
    package static func mine(blocks: UInt64, secondsBetween seconds: UInt64 = 0) -> RPCRequest {
        RPCRequest("anvil_mine", .quantity(blocks), .quantity(seconds))
    }
    package static func setCoinbase(_ address: Address) -> RPCRequest {
        RPCRequest("anvil_setCoinbase", .string(address.hex))
    }
    package static func setNextBaseFee(_ fee: UInt256) -> RPCRequest {
        RPCRequest("anvil_setNextBlockBaseFeePerGas", .string(fee.quantity))
    }
    package static func applyCheatCodes(_ encoded: [String]) -> RPCRequest {
        RPCRequest("testnet_repeatCheatCodes", .array(encoded.map(JSONTree.string)))
    }
    package static func dumpPart(from cursor: JSONTree, including accounts: [Address]) -> RPCRequest {
        RPCRequest("testnet_dumpState", cursor, .array(accounts.map { .string($0.hex) }))
    }

    package static func setAutomine(_ isOn: Bool) -> RPCRequest { RPCRequest("evm_setAutomine", .bool(isOn)) }

    package static func setBlockInterval(milliseconds: Int64) -> RPCRequest {
        RPCRequest("evm_setIntervalMining", .integer(milliseconds))
    }

    package static func certificate(of block: BlockID) -> RPCRequest { RPCRequest("council_certificate", block.json) }

    package static func rounds(_ height: Height) -> RPCRequest { RPCRequest("council_roundSummary", .quantity(height)) }

    package static func faults(from index: UInt64) -> RPCRequest { RPCRequest("ranger_getFaults", .quantity(index)) }

    package static func fault(_ id: String) -> RPCRequest { RPCRequest("ranger_getFault", .string(id)) }

    package static func faultExplanation(_ id: String) -> RPCRequest { RPCRequest("ranger_explainFault", .string(id)) }

    package static func rewards(through height: Height) -> RPCRequest {
        RPCRequest("klay_getRewardsAccumulated", "0x1", .quantity(height))
    }

    package static func consoleLogs(after cursor: JSONTree) -> RPCRequest { RPCRequest("debug_getConsoleLogs", cursor) }

    package static func inject(_ fault: JSONTree) -> RPCRequest { RPCRequest("testnet_inject", fault) }

    package static func dryRun(_ fault: JSONTree) -> RPCRequest { RPCRequest("testnet_dryRun", fault) }

    package static func setLinks(_ rules: [JSONTree], seed: UInt64) -> RPCRequest {
        RPCRequest("testnet_setLinks", .array(rules), .quantity(seed))
    }

    package static func dropTransactions(_ filter: [String: JSONTree]) -> RPCRequest {
        RPCRequest("testnet_dropTransactions", .object(filter))
    }

    package static func snapshotContent(_ key: UInt64) -> RPCRequest {
        RPCRequest("testnet_snapshotContent", .quantity(key))
    }

    package static func barrier(timeout: Duration, includingServices: Bool) -> RPCRequest {
        RPCRequest("testnet_wait", .integer(timeout.milliseconds), .bool(!includingServices))
    }
}
