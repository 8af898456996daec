public import Chain
public import JSON
import Primitives

extension Receipt {
    /// The receipt in an answer to eth_getTransactionReceipt, or one of a block's.
    public init(json: JSONValue) throws(JSONMismatch) {
        let reader = try JSONReader(json)
        let number: UInt64 = try reader.optional("type") ?? 0
        guard let kind = UInt8(exactly: number).flatMap(Transaction.Kind.init(rawValue:)) else {
            throw reader.mismatch("type", expected: "an Ethereum transaction type (0 to 4)")
        }
        // Before Byzantium a receipt had the state's root in the status's place.
        let status: UInt64? = try reader.optional("status")
        let stateRoot: Hash32? = status == nil ? try reader.optional("root") : nil
        guard status ?? 0 <= 1, status != nil || stateRoot != nil else {
            throw reader.mismatch("status", expected: "0 or 1")
        }
        guard let logs = try reader.items("logs", Log.init(json:)) else {
            throw reader.mismatch("logs", expected: "an array")
        }
        self.init(
            kind: kind, succeeded: status == 1, cumulativeGasUsed: try reader.required("cumulativeGasUsed"),
            logs: logs, stateRoot: stateRoot)
        if let named: LogsBloom = try reader.optional("logsBloom"), named != bloom {
            throw JSONMismatch(
                .wrong(expected: "the Bloom filter of the logs", found: "a different filter"), at: "logsBloom")
        }
    }

    /// The receipts in an answer to eth_getBlockReceipts, in the order of their transactions.
    public static func all(json: JSONValue) throws(JSONMismatch) -> [Receipt] {
        try json.readItems(Receipt.init(json:))
    }
}

extension Log {
    init(json: JSONValue) throws(JSONMismatch) {
        let reader = try JSONReader(json)
        let topics = try reader.items("topics", JSONFormat.hash.read) ?? []
        guard topics.count <= Log.topicsMax else {
            throw JSONMismatch(.wrong(expected: "at most \(Log.topicsMax)", found: "\(topics.count)"), at: "topics")
        }
        self.init(address: try reader.required("address"), topics: topics, data: try reader.required("data"))
    }
}
