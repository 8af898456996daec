public import Chain
public import JSON
import Primitives

extension Receipt {
    /// The receipt in an answer to eth_getTransactionReceipt, or one of a block's.
    public init(json: JSONValue) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        let number: UInt64 = try members.optional("type") ?? 0
        guard let kind = UInt8(exactly: number).flatMap(Transaction.Kind.init(rawValue:)) else {
            throw AnswerFault("type", expected: "an Ethereum transaction type (0 to 4)", found: members["type"])
        }
        // Before Byzantium a receipt had the state's root in the status's place.
        let status: UInt64? = try members.optional("status")
        let stateRoot: Hash32? = status == nil ? try members.optional("root") : nil
        guard status ?? 0 <= 1, status != nil || stateRoot != nil else {
            throw AnswerFault("status", expected: "0 or 1", found: members["status"])
        }
        guard let logs = try members.list("logs", Log.init(json:)) else {
            throw AnswerFault("logs", expected: "an array", found: json["logs"])
        }
        self.init(
            kind: kind, succeeded: status == 1, cumulativeGasUsed: try members.required("cumulativeGasUsed"),
            logs: logs, stateRoot: stateRoot)
        if let named: LogsBloom = try members.optional("logsBloom"), named != bloom {
            throw AnswerFault("logsBloom", expected: "the Bloom filter of the logs", found: "a different filter")
        }
    }

    /// The receipts in an answer to eth_getBlockReceipts, in the order of their transactions.
    public static func all(json: JSONValue) throws(AnswerFault) -> [Receipt] {
        try elements(of: json, Receipt.init(json:))
    }
}

extension Log {
    init(json: JSONValue) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        let topics = try members.list("topics", Hash32.init(json:)) ?? []
        guard topics.count <= Log.topicsMax else {
            throw AnswerFault("topics", expected: "at most \(Log.topicsMax)", found: "\(topics.count)")
        }
        self.init(address: try members.required("address"), topics: topics, data: try members.required("data"))
    }
}
