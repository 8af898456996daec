package import Chain
package import ChainAccess
package import JSON
import NodeAPI
package import Primitives

// The requests that other modules send to nodes. A feature declares its own in a file with a name like this one.
extension RawRequest {
    package static var blockNumber: RawRequest { RawRequest("eth_blockNumber") }
    package static var peerCount: RawRequest { RawRequest("net_peerCount") }
    package static var rangerStatus: RawRequest { RawRequest("ranger_status") }
    package static var councilMembers: RawRequest { RawRequest("council_members") }
    package static var councilScores: RawRequest { RawRequest("council_scores") }
    package static var councilContracts: RawRequest { RawRequest("council_contracts") }
    package static var parentChain: RawRequest { RawRequest("council_parent") }
    package static var childChains: RawRequest { RawRequest("council_children") }
    package static var poolStatus: RawRequest { RawRequest("txpool_status") }
    package static var cancelInjections: RawRequest { RawRequest("testnet_callOff") }
    package static var forkStatus: RawRequest { RawRequest("fork_status") }
    package static var mine: RawRequest { RawRequest("evm_mine") }
    package static var currentRound: RawRequest { RawRequest("council_roundSummary") }

    package static func block(_ block: BlockID, withTransactions: Bool = false) -> RawRequest {
        RawRequest("eth_getBlockByNumber", block.json, .bool(withTransactions))
    }

    package static func block(withHash hash: Hash32) -> RawRequest {
        RawRequest("eth_getBlockByHash", .string(hash.hex), false)
    }

    package static func receipts(of block: BlockID) -> RawRequest { RawRequest("eth_getBlockReceipts", block.json) }

    package static func rawReceipts(of height: Height) -> RawRequest {
        RawRequest("debug_getRawReceipts", .quantity(height))
    }

    package static func transaction(_ hash: Hash32) -> RawRequest {
        RawRequest("eth_getTransactionByHash", .string(hash.hex))
    }

    package static func receipt(_ hash: Hash32) -> RawRequest {
        RawRequest("eth_getTransactionReceipt", .string(hash.hex))
    }

    package static func send(_ envelope: Bytes) -> RawRequest {
        RawRequest("eth_sendRawTransaction", .string(envelope.hex))
    }

    package static func sendAndWait(_ envelope: Bytes) -> RawRequest {
        RawRequest("eth_sendRawTransactionSync", .string(envelope.hex))
    }

    package static func poolContent(_ sender: Address) -> RawRequest {
        RawRequest("txpool_contentFrom", .string(sender.hex))
    }

    package static func balance(of account: Address, at block: BlockID) -> RawRequest {
        RawRequest("eth_getBalance", .string(account.hex), block.json)
    }

    package static func accountProof(of account: Address, at height: Height) -> RawRequest {
        RawRequest("eth_getProof", .string(account.hex), [], .quantity(height))
    }

    package static func addBalance(_ amount: UInt256, to account: Address) -> RawRequest {
        RawRequest("anvil_addBalance", .string(account.hex), .string(amount.quantity))
    }

    package static func revert(to snapshot: JSONValue) -> RawRequest { RawRequest("evm_revert", snapshot) }

    /// By default, the blocks share one timestamp.
    package static func mine(blocks: UInt64, secondsBetween seconds: UInt64 = 0) -> RawRequest {
        RawRequest("anvil_mine", .quantity(blocks), .quantity(seconds))
    }
    package static func setCoinbase(_ address: Address) -> RawRequest {
        RawRequest("anvil_setCoinbase", .string(address.hex))
    }
    package static func setNextBaseFee(_ fee: UInt256) -> RawRequest {
        RawRequest("anvil_setNextBlockBaseFeePerGas", .string(fee.quantity))
    }
    package static func applyCheatCodes(_ changes: [Override.Change]) -> RawRequest {
        CheatCodeAPI.repeatCheatCodes(changes).raw
    }
    package static func dumpPart(from cursor: JSONValue, including accounts: [Address]) -> RawRequest {
        RawRequest("testnet_dumpState", cursor, .array(accounts.map { .string($0.hex) }))
    }

    package static func setAutomine(_ isOn: Bool) -> RawRequest { RawRequest("evm_setAutomine", .bool(isOn)) }

    package static func setBlockInterval(milliseconds: Int64) -> RawRequest {
        RawRequest("evm_setIntervalMining", .integer(milliseconds))
    }

    package static func certificate(of block: BlockID) -> RawRequest { RawRequest("council_certificate", block.json) }

    package static func rounds(_ height: Height) -> RawRequest { RawRequest("council_roundSummary", .quantity(height)) }

    package static func faults(from index: UInt64) -> RawRequest { RawRequest("ranger_getFaults", .quantity(index)) }

    package static func fault(_ id: String) -> RawRequest { RawRequest("ranger_getFault", .string(id)) }

    package static func faultExplanation(_ id: String) -> RawRequest { RawRequest("ranger_explainFault", .string(id)) }

    package static func rewards(through height: Height) -> RawRequest {
        RawRequest("klay_getRewardsAccumulated", "0x1", .quantity(height))
    }

    package static func consoleLogs(after cursor: JSONValue) -> RawRequest {
        RawRequest("debug_getConsoleLogs", cursor)
    }

    package static func inject(_ fault: JSONValue) -> RawRequest { RawRequest("testnet_inject", fault) }

    package static func dryRun(_ fault: JSONValue) -> RawRequest { RawRequest("testnet_dryRun", fault) }

    package static func setLinks(_ rules: [JSONValue], seed: UInt64) -> RawRequest {
        RawRequest("testnet_setLinks", .array(rules), .quantity(seed))
    }
}

extension BlockID {
    /// As a parameter of JSON-RPC.
    package var json: JSONValue {
        switch self {
        case .latest: "latest"
        case .pending: "pending"
        case .height(let height): .string(height.quantity)
        }
    }
}

extension RawRequest {

    /// Its field `stopped` is also in `ranger_status`, which is far more expensive because of the validators' scores.
    package static var liveness: RawRequest { RawRequest("council_status") }

    package static func nonce(of account: Address, at block: BlockID) -> RawRequest {
        RawRequest("eth_getTransactionCount", .string(account.hex), block.json)
    }
}

extension ChainClient {
    package func councilStatus() async throws(ChainError) -> JSONValue { try await request(.liveness) }
}

extension MiningMode {
    /// - Parameter status: The result of `council_status`.
    package init(status: JSONValue) {
        self =
            switch status["clock"]?["blocks"]?.string {
            case ChainClock.Rhythm.onDemand.name: .automine
            case ChainClock.Rhythm.byHand.name: .manual
            default: .timed
            }
    }
}
