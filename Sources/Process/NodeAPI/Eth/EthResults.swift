package import Chain
package import ChainAccess
package import JSON
package import Primitives

// The fields of Ethereum's results that our clients read. A node writes the complete objects with streaming writers.

extension BlockSummary: JSONDocument {
    fileprivate static let blank: Self = .init(height: 0, hash: .zero, timestamp: 0, gasLimit: 0, baseFee: 0)

    package static let format: JSONFormat<Self> = .object("BlockSummary", blank: blank) { fields in
        fields.required("number", \.height, .quantity)
        fields.required("hash", \.hash, .hash)
        fields.required("timestamp", \.timestamp, .quantity)
        fields.required("gasLimit", \.gasLimit, .quantity)
        fields.defaulted("baseFeePerGas", \.baseFee, .quantity)
        fields.optional("blockAccessListHash", \.accessListHash, .hash)
    }
}

/// A sealed block. `Entry` is `Hash32` or `RPCTransaction`.
package struct RPCBlock<Entry: Sendable>: Sendable {
    package var summary: BlockSummary = .blank
    package var parentHash: Hash32 = .zero
    package var beneficiary: Address?
    /// In bytes. The head of a new fork comes from its origin, which may not report it.
    package var size: UInt64?
    package var transactions: [Entry] = []
    package var overrides: [OverrideSummary] = []
    private var runEnd: Height?

    /// The last height of the run of empty blocks that this one belongs to, or else its own height.
    package var lastHeightOfRun: Height { max(summary.height, runEnd ?? 0) }

    static func format(_ entry: JSONFormat<Entry>) -> JSONFormat<Self> {
        .partial("Block", blank: Self()) { fields in
            fields.inline(\.summary, BlockSummary.format)
            fields.required("parentHash", \.parentHash, .hash)
            fields.nullable("miner", \.beneficiary, .address)
            fields.optional("size", \.size, .quantity)
            fields.required("transactions", \.transactions, .array(entry))
            fields.defaulted("overrides", \.overrides, .array(OverrideSummary.format))
            fields.optional("runEnd", \.runEnd, .quantity)
        }
    }
}

/// A cheat code in a block.
package struct OverrideSummary: JSONDocument {
    package var kind: String = ""
    package var address: Address?
    var slot: UInt256?
    var value: String?

    package static let format: JSONFormat<Self> = .object("OverrideSummary", blank: Self()) { fields in
        fields.required("kind", \.kind, .string)
        fields.optional("address", \.address, .address)
        fields.optional("slot", \.slot, .quantity)
        fields.optional("value", \.value, .string)
    }
}

extension OverrideSummary {
    package init(_ change: Override.Change) { (kind, address, slot, value) = change.fields }
}

package struct RPCTransaction: JSONDocument {
    package var sender: Address = .zero
    package var recipient: Address?
    package var value: UInt256 = 0

    package static let format: JSONFormat<Self> = .partial("Transaction", blank: Self()) { fields in
        fields.required("from", \.sender, .address)
        fields.nullable("to", \.recipient, .address)
        fields.required("value", \.value, .quantity)
    }
}

extension Log {
    fileprivate static let blank: Log = .init(address: .zero, topics: [], data: [])

    fileprivate static let format: JSONFormat<Log> = .object("LogContent", blank: blank) { fields in
        fields.required("address", \.address, .address)
        fields.required("topics", \.topics, .array(.hash))
        fields.required("data", \.data, .data)
    }
}

extension ChainLog: JSONDocument {
    package static let format: JSONFormat<Self> = .partial("Log", blank: Self(.blank, height: 0, transaction: .zero)) {
        fields in
        fields.inline(\.log, Log.format)
        fields.required("blockNumber", \.height, .quantity)
        fields.required("transactionHash", \.transaction, .hash)
    }
}

extension ChainReceipt: JSONDocument {
    fileprivate static let blank: Self = .init(
        transaction: .zero, height: 0, succeeded: false, gasUsed: 0, gasPrice: 0, createdContract: nil, logs: [])

    package static let format: JSONFormat<Self> = .partial("Receipt", blank: blank) { fields in
        fields.required("transactionHash", \.transaction, .hash)
        fields.required("blockNumber", \.height, .quantity)
        fields.required("status", \.succeeded, JSONFormat<UInt64>.quantity.map({ $0 == 1 }, back: { $0 ? 1 : 0 }))
        fields.required("gasUsed", \.gasUsed, .quantity)
        fields.required("effectiveGasPrice", \.gasPrice, .quantity)
        fields.nullable("contractAddress", \.createdContract, .address)
        fields.required("logs", \.logs, .array(Log.format))
    }
}

/// One of a block's receipts, with the recipient of its transaction.
package struct BlockReceipt: JSONDocument {
    package var receipt: ChainReceipt = .blank
    package var recipient: Address?

    package static let format: JSONFormat<Self> = .partial("Receipt", blank: Self()) { fields in
        fields.inline(\.receipt, ChainReceipt.format)
        fields.nullable("to", \.recipient, .address)
    }
}

package struct RPCProof: JSONDocument {
    package var balance: UInt256 = 0
    package var accountNodes: [Bytes] = []
    /// The trie nodes of each slot.
    package var storageNodes: [[Bytes]] = []

    package static let format: JSONFormat<Self> = .partial("Proof", blank: Self()) { fields in
        fields.required("balance", \.balance, .quantity)
        fields.required("accountProof", \.accountNodes, .array(.data))
        fields.required("storageProof", \.storageNodes, .array(.field("proof", .array(.data))))
    }
}

extension JSONFormat where Value: Sendable {
    /// Some fields of an object whose complete schema `rpc.discover` has under this name.
    fileprivate static func partial(
        _ name: String, blank: Value, _ declare: (inout FieldTable<Value>) -> Void
    ) -> JSONFormat<Value> {
        object(name, blank: blank, declare).described(as: "an object", schema: JSONSchema.named(name))
    }

    /// The only field of an object that clients need.
    static func field(_ key: String, _ format: JSONFormat<Value>) -> JSONFormat<Value> {
        JSONFormat(
            "an object", schema: ["type": "object", "description": "object"],
            read: { json throws(JSONMismatch) in try JSONReader(json).required(key, format) },
            write: { [key: format.write($0)] })
    }
}

extension EthAPI {
    /// Reads the transaction with the lowest nonce from the result of `poolContentFrom`.
    package static let firstPooled: JSONFormat<TransactionTerms?> = .partial("PoolContent", blank: nil) { fields in
        for key in ["pending", "queued"] {
            fields.computed(key, .dictionary(.string, pooledTerms)) { _ in
                nil
            } set: { (first: inout TransactionTerms?, all: [String: TransactionTerms]) in
                first = (Array(all.values) + [first].compactMap(\.self)).min { $0.nonce < $1.nonce }
            }
        }
    }

    private static let pooledTerms: JSONFormat<TransactionTerms> = .partial("Transaction", blank: .init()) { fields in
        fields.required("nonce", \.nonce, .quantity)
        fields.required("gas", \.gasLimit, .quantity)
        // The price of a pending transaction is its fee cap.
        fields.required("gasPrice", \.feeCap, .quantity)
        fields.defaulted("value", \.value, .quantity)
    }
}
