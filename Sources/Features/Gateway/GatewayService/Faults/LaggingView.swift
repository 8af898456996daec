import JSON
import Primitives
import RPCServer

/// The chain as a provider shows it whose head or finalized block lags. It rewrites calls and their results.
struct LaggingView {
    let head: Height
    /// False if `head` is the chain's, so that only `safe` and `finalized` differ.
    let isBehind: Bool
    /// Nil leaves those two tags to the node.
    let finalized: Height?

    enum Rewrite {
        case forward(GatewayCall)
        case answer(Result<JSONValue, RPCError>)
    }

    /// By method, the index of its block parameter. Those with 0 return null for a block that the node lacks.
    private static let blockPositions: [String: Int] = [
        "eth_getBlockByNumber": 0, "eth_getHeaderByNumber": 0, "eth_getBlockReceipts": 0,
        "eth_getBlockTransactionCountByNumber": 0, "eth_getTransactionByBlockNumberAndIndex": 0,
        "eth_getUncleCountByBlockNumber": 0, "debug_traceBlockByNumber": 0, "trace_block": 0,
        "eth_getBalance": 1, "eth_getCode": 1, "eth_getTransactionCount": 1, "eth_call": 1, "eth_estimateGas": 1,
        "eth_createAccessList": 1, "eth_feeHistory": 1, "eth_simulateV1": 1, "debug_traceCall": 1,
        "eth_getStorageAt": 2, "eth_getProof": 2,
    ]
    /// By method, the field of its result that has the block's number.
    private static let heightFields: [String: String] = [
        "eth_getBlockByHash": "number", "eth_getHeaderByHash": "number", "eth_getTransactionReceipt": "blockNumber",
        "eth_getTransactionByHash": "blockNumber", "eth_getTransactionByBlockHashAndIndex": "blockNumber",
    ]

    static func canAffect(_ call: GatewayCall) -> Bool {
        call.name == "eth_blockNumber" || call.name == "eth_getLogs" || blockPositions[call.name] != nil
            || heightFields[call.name] != nil
    }

    /// The parameters that name blocks by tag or number. Nil is the default, the latest block.
    private static func blocks(of call: GatewayCall) -> [JSONValue?] {
        guard call.name == "eth_getLogs" else { return blockPositions[call.name].map { [call[$0]] } ?? [] }
        return call[0]?["blockHash"]?.isNull ?? true ? [call[0]?["fromBlock"], call[0]?["toBlock"]] : []
    }

    static func asksForFinality(_ call: GatewayCall) -> Bool {
        blocks(of: call).contains { ["safe", "finalized"].contains(($0?["blockNumber"] ?? $0)?.string) }
    }

    /// Nil for a hash, and for what only the node can judge.
    func height(of block: JSONValue?) -> Height? {
        guard let block = block?["blockNumber"] ?? block, !block.isNull else { return head }
        switch block.string {
        case "latest", "pending": return head
        case "earliest": return 0
        case "finalized": return finalized ?? head
        case "safe": return finalized.map { head - (head - $0) / 2 } ?? head
        case let text? where text.utf8.count == 66: return nil
        default: return block.quantity
        }
    }

    /// Whether the call is about the head, or about blocks above it.
    func changes(_ call: GatewayCall) -> Bool {
        let blocks: [JSONValue?] = Self.blocks(of: call)
        return call.name == "eth_blockNumber"
            || blocks.contains { block in
                height(of: block).map { $0 > head || (block?.quantity == nil && block?.string != "earliest") } ?? false
            }
    }

    func rewrite(_ call: GatewayCall) -> Rewrite {
        guard isBehind || Self.asksForFinality(call) else { return .forward(call) }
        if call.name == "eth_blockNumber" { return .answer(.success(.quantity(head))) }
        if call.name == "eth_getLogs" { return rewriteLogs(call) }
        guard let position = Self.blockPositions[call.name], position <= call.parameters.count,
            let height = height(of: call[position])
        else { return .forward(call) }
        guard height <= head else { return .answer(position == 0 ? .success(.null) : .failure(.headerNotFound)) }
        return .forward(call.replacing(position, with: .quantity(height)))
    }

    /// Many nodes cut a range off at their head without saying so.
    private func rewriteLogs(_ call: GatewayCall) -> Rewrite {
        guard let filter = call[0], let (first, last) = range(ofLogs: call), first <= last else {
            return .forward(call)
        }
        guard first <= head else { return .answer(.success(.array([]))) }
        let cut: JSONValue = filter.setting(["fromBlock": .quantity(first), "toBlock": .quantity(min(last, head))])
        return .forward(call.replacing(0, with: cut))
    }

    /// Nil if the filter names a block by its hash, or is invalid.
    func range(ofLogs call: GatewayCall) -> (first: Height, last: Height)? {
        guard let filter = call[0], filter.object != nil, filter["blockHash"]?.isNull ?? true,
            let first = height(of: filter["fromBlock"]), let last = height(of: filter["toBlock"])
        else { return nil }
        return (first, last)
    }

    /// What the provider returns in place of a result from a block that it lacks. Nil if it has the block.
    func hiding(_ result: JSONValue, of call: GatewayCall) -> Result<JSONValue, RPCError>? {
        let item: JSONValue = result.array?.first ?? result
        guard isBehind, Self.canAffect(call),
            let height = item[Self.heightFields[call.name] ?? "blockNumber"]?.quantity, height > head
        else { return nil }
        switch call.name {
        case "eth_getLogs": return .failure(.server("unknown block"))
        case "eth_getTransactionByHash":
            return .success(result.setting(["blockHash": .null, "blockNumber": .null, "transactionIndex": .null]))
        default: return .success(.null)
        }
    }
}
