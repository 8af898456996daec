import Chain
import Crypto
import JSON
import NodeAPI
import Primitives
import Trie

/// How a list of transactions or receipts is hashed. The raw value is Kaia's `deriveShaImpl`.
enum KaiaRootKind: UInt64, CaseIterable {
    case trie, binaryTree, concatenation

    func root(of items: [Bytes]) -> Hash32 {
        if self == .trie { return MerkleTrie.orderedRoot(items) }
        guard self == .binaryTree, !items.isEmpty else { return keccak256(Bytes(items.joined())) }
        var level: [Hash32] = items.map { keccak256($0) }
        while level.count > 1 {
            level = stride(from: 0, to: level.count, by: 2).map {
                keccak256(level[$0], level[min($0 + 1, level.count - 1)])
            }
        }
        return level[0]
    }
}

/// A header, and the result of comparing a node's transactions and receipts with it.
struct KaiaBlock: Sendable {
    /// What the header's two roots commit to.
    struct Content: Sendable {
        var transactionCount: Int = 0
        /// The kinds that give both roots. Any of them shows that the node has not altered anything.
        var rootKinds: [KaiaRootKind] = KaiaRootKind.allCases
        var gasUsed: UInt256 = 0
        var bloom: LogsBloom = .empty
    }

    let header: KaiaHeader
    let content: Result<Content, BlockFlaw>?
    /// A field that may belong to a later hardfork.
    let unknownField: String?

    /// The fields that a receipt copies from its transaction.
    private static let repeatedFields: [String] =
        KlaytnType.Field.allCases.map(\.rawValue) + [
            "nonce", "gas", "feePayer", "type", "typeInt", "signatures", "feePayerSignatures", "senderTxHash",
            "chainId", "accessList", "maxFeePerGas", "maxPriorityFeePerGas",
        ]

    /// Checks the transactions. Their receipts are fetched only if this succeeds.
    static func content(of json: JSONValue, _ header: KaiaHeader) throws(BlockFlaw) -> Content {
        guard let transactions = json["transactions"]?.array else {
            throw flaw(.transactionsRoot, "it has no list of transactions")
        }
        var (encodings, hashes): ([Bytes], Set<Hash32>) = ([], [])
        let unknownType: String = "this version does not know a transaction type in the block"
        for (index, transaction) in transactions.enumerated() {
            do throws(JSONMismatch) {
                let reader: JSONReader = try .init(transaction)
                let envelope: KaiaEnvelope = try .init(reader)
                let hash: Hash32 = envelope.hash
                guard try reader.required("hash", .hash) == hash else {
                    throw JSONMismatch("its fields hash to \(hash)")
                }
                try compare(reader, with: place(index, in: header) + envelope.derivedFields)
                // Repeating the last items of a binary tree can leave its root unchanged.
                guard hashes.insert(hash).inserted else { throw JSONMismatch("it is in the block twice") }
                encodings.append(envelope.encoding)
            } catch {
                throw flaw(.transactionsRoot, "transaction \(index + 1): \(error)", about: transaction)
                    .doubted(KaiaEnvelope.hasUnknownType(transaction) ? unknownType : nil)
            }
        }
        var content: Content = .init(transactionCount: encodings.count)
        content.rootKinds.removeAll { $0.root(of: encodings).bytes != header[.transactionsRoot] }
        guard !content.rootKinds.isEmpty else {
            throw flaw(.transactionsRoot, "the transactions do not match the header's root")
        }
        return content
    }

    static func adding(
        _ receipts: [JSONValue], of transactions: [JSONValue], to content: Content, _ header: KaiaHeader
    ) throws(BlockFlaw) -> Content {
        guard receipts.count == transactions.count else {
            throw flaw(
                .receiptsRoot,
                "it has \(receipts.count.counted("receipt")) for \(transactions.count.counted("transaction"))")
        }
        var (content, encodings): (Content, [Bytes]) = (content, [])
        var logIndex: UInt64 = 0
        for (index, (receipt, transaction)) in zip(receipts, transactions).enumerated() {
            do throws(JSONMismatch) {
                let reader: JSONReader = try .init(receipt)
                let origin: [(String, JSONValue?)] =
                    place(index, in: header) + [("transactionHash", transaction["hash"])]
                try compare(reader, with: origin)
                let logs: [Log] =
                    try reader.items("logs") { json throws(JSONMismatch) in
                        try compare(
                            JSONReader(json), with: origin + [("logIndex", .quantity(logIndex)), ("removed", false)])
                        logIndex += 1
                        return try log(json)
                    } ?? []
                let gas: UInt256 = try reader.number("gasUsed")
                let bloom: Bytes = try reader.required("logsBloom", .data)
                let code: UInt256 = try reader.number(reader.has("txError") ? "txError" : "status")
                try compare(reader, with: [("status", code == 1 ? "0x1" : "0x0")])
                try compare(reader, with: try fields(from: JSONReader(transaction), succeeded: code == 1))
                encodings.append(.list(of: [code.rlp, gas.rlp, bloom.rlp, .list(of: logs.map(\.rlp))]))
                content.gasUsed = content.gasUsed &+ gas
                content.bloom.formUnion(LogsBloom(logs))
            } catch {
                throw flaw(.receiptsRoot, "receipt \(index + 1): \(error)", about: transaction)
            }
        }
        content.rootKinds.removeAll { $0.root(of: encodings).bytes != header[.receiptsRoot] }
        guard !content.rootKinds.isEmpty else {
            throw flaw(.receiptsRoot, "the receipts do not match the header's root")
        }
        return content
    }

    private static func log(_ json: JSONValue) throws(JSONMismatch) -> Log {
        let reader: JSONReader = try .init(json)
        return Log(
            address: try reader.required("address", .address),
            topics: try reader.optional("topics", .array(.hash, max: Log.topicsMax)) ?? [],
            data: try reader.required("data", .data))
    }

    /// The fields of a receipt that its transaction determines.
    private static func fields(from transaction: JSONReader, succeeded: Bool) throws(JSONMismatch) -> [(
        String, JSONValue?
    )] {
        var known: [(String, JSONValue?)] = repeatedFields.map { ($0, transaction.fields[$0]) }
        let type: UInt256 = try transaction.number("typeInt")
        // Later types have no signed price, and nodes report either the cap or the price that was paid.
        if type <= 0x7801 { known.append(("gasPrice", transaction.fields["gasPrice"])) }
        let klaytn: KlaytnType? = type.asUInt64.flatMap { UInt8(exactly: $0) }.flatMap(KlaytnType.init(rawValue:))
        let hasRecipient: Bool = transaction.has("to")
        if !hasRecipient { known.append(("to", JSONValue.null)) }
        if klaytn.map({ $0.purpose != .smartContractDeploy }) ?? hasRecipient {
            known.append(("contractAddress", JSONValue.null))
        } else if succeeded, !hasRecipient {
            let seed: Bytes = .list(of: [
                try transaction.required("from", .address).rlp, try transaction.number("nonce").rlp,
            ])
            known.append(("contractAddress", .string(Address(lastBytesOf: keccak256(seed)).hex)))
        }
        return known
    }

    private static func place(_ index: Int, in header: KaiaHeader) -> [(String, JSONValue?)] {
        [
            ("blockHash", .string(header.hash.hex)), ("blockNumber", .quantity(header.number)),
            ("transactionIndex", .quantity(UInt64(index))),
        ]
    }

    /// Versions differ in which fields they omit, and in which numbers they write in hex.
    private static func compare(_ reader: JSONReader, with known: [(String, JSONValue?)]) throws(JSONMismatch) {
        func text(_ value: JSONValue) -> String {
            if case .number(let digits) = value, let number = UInt64(digits) { return text(.quantity(number)) }
            return String(decoding: value.json(), as: UTF8.self)
        }
        for case (let key, let expected?) in known {
            guard let found = reader.fields[key], found != expected,
                text(found).lowercased() != text(expected).lowercased()
            else { continue }
            throw reader.mismatch(key, expected: String(text(expected).prefix(JSONValue.echoedTextMax)))
        }
    }

    private static func flaw(_ root: KaiaHeader.Field, _ reason: String, about transaction: JSONValue = .null)
        -> BlockFlaw
    {
        BlockFlaw(
            kind: .answer, rule: root.rawValue, reason: reason, expected: "what the header commits to", found: reason,
            transaction: transaction["hash"]?.string.flatMap(Hash32.init(hexText:)))
    }
}

extension KaiaBlock {
    /// A block whose content was not fetched.
    init(_ header: KaiaHeader) { self.init(header: header, content: nil, unknownField: nil) }
}
