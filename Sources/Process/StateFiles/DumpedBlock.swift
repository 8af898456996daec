import Blobs
import Chain
import Crypto
import EthJSON
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// An item of a dump's `blocks`, with the receipts and senders from its `transactions`.
struct DumpedBlock: Sendable {
    let block: EthereumBlock
    private(set) var receipts: [Receipt] = []
    private(set) var senders: [Address] = []
    /// Whether it is an empty block whose hash follows from its neighbor's, and not from its header.
    let isDerived: Bool
    /// The transactions of types that only other chains have. They are shown as legacy transactions.
    private(set) var foreignCount: Int = 0

    /// Our additions, which anvil ignores: the hash of a derived block, and the encoding of a Klaytn transaction.
    static let (hashKey, envelopeKey): (String, String) = ("firetower_hash", "firetower_envelope")
    /// Another addition: the number and hash of the previous block in a file that leaves out old empty blocks.
    static let previousKey: String = "firetower_previous"
    /// Older versions of anvil wrap a transaction in an object with one of these keys, in place of its `type`.
    static let typeTags: [String] = ["Legacy", "EIP2930", "EIP1559", "EIP4844", "EIP7702"]

    init(derived header: EthereumHeader, hash: Hash32) {
        (block, isDerived) = (EthereumBlock(withoutWithdrawals: header).named(hash), true)
    }

    /// - Parameter entries: Its items of `transactions`, in order.
    init(_ item: JSONValue, hash: Hash32, entries: [JSONValue]) throws(JSONMismatch) {
        let (header, bodies): (EthereumHeader, [JSONValue]) = (
            try Self.header(of: item), item["transactions"]?.array ?? []
        )
        let places: [Hash32?: Int] = Dictionary(zip(bodies.map(Self.namedHash), bodies.indices)) { $1 }
        var transactions: [Transaction] = []
        for (position, entry) in entries.enumerated() {
            let info: JSONReader = try .init(entry["info"] ?? .null, at: "info")
            let name: Hash32 = try info.required("transaction_hash", .hash)
            // Some versions of anvil also count the transactions that a block has skipped.
            let index: Int =
                if entries.count == bodies.count { position } else if let place = places[name] { place } else {
                    try info.required("transaction_index", with: countArgument)
                }
            do throws(JSONMismatch) {
                guard bodies.indices.contains(index) else { throw JSONMismatch("its block does not contain it") }
                let (transaction, isForeign): (Transaction, Bool) = try Self.transaction(bodies[index])
                transactions.append(transaction.hash == name ? transaction : Transaction(transaction, named: name))
                receipts.append(try Self.receipt(entry["receipt"] ?? .null, of: transaction.kind))
                senders.append(try info.required("from", .addressArgument))
                if isForeign { foreignCount += 1 }
            } catch { throw JSONMismatch("transaction \(name.hex): \(error)") }
        }
        block = EthereumBlock(
            header: header, transactions: transactions, ommers: [], withdrawals: header.withdrawalsRoot.map { _ in [] },
            hash: hash)
        isDerived = item[Self.hashKey] != nil
    }

    // MARK: Reading

    static func header(of item: JSONValue) throws(JSONMismatch) -> EthereumHeader {
        do {
            return try EthereumHeader(
                json: normalized(item["header"] ?? .null, ["ommersHash": "sha3Uncles", "beneficiary": "miner"]))
        } catch { throw error.within("header") }
    }

    /// As anvil computes it. Unlike a real chain, it may omit an optional field and still have later ones.
    ///
    /// - Parameter fillsGap: Encodes an omitted withdrawals root as an empty string, as versions until late 2024 did.
    static func hash(of item: JSONValue, _ header: EthereumHeader, fillsGap: Bool = false) throws(JSONMismatch)
        -> Hash32
    {
        if let named = try JSONReader(item).optional(hashKey, .hash) { return named }
        let later: JSONReader = try .init(item["header"] ?? .null, at: "header")
        let withdrawals: Bytes? = header.withdrawalsRoot?.bytes ?? (fillsGap && header.blobGasUsed != nil ? [] : nil)
        let gasLimit: UInt256 = try later.optional("gasLimit", with: looseWideQuantity) ?? UInt256(header.gasLimit)
        let fields: [(any RLPEncodable)?] = [
            header.parentHash, header.ommersHash, header.beneficiary, header.stateRoot, header.transactionsRoot,
            header.receiptsRoot, header.logsBloom, header.difficulty, header.number, gasLimit, header.gasUsed,
            header.timestamp, header.extraData, header.prevRandao, Bytes(UInt256(header.nonce).hash.bytes.suffix(8)),
            header.baseFeePerGas, withdrawals, header.blobGasUsed, header.excessBlobGas, header.parentBeaconBlockRoot,
            header.requestsHash, try later.optional("blockAccessListHash", .hash),
            try later.optional("slotNumber", with: looseQuantity),
        ]
        var encoder: RLPEncoder = .init()
        encoder.list { list in for field in fields { field?.encode(into: &list) } }
        return keccak256(encoder.bytes)
    }

    /// The object as JSON-RPC has it. Older versions of anvil wrote other names, snake case, numbers and booleans.
    private static func normalized(_ value: JSONValue, _ names: [String: String] = [:]) -> JSONValue {
        guard let members = value.object?.members else { return value }
        return .object(
            JSONObject(
                members.map { member in
                    var name: String = member.name
                    if name.utf8.contains(UInt8(ascii: "_")) {
                        name = name.split(separator: "_").enumerated().map {
                            $0 == 0 ? String($1) : $1.prefix(1).uppercased() + $1.dropFirst()
                        }.joined()
                    }
                    var field: JSONValue = member.value
                    if case .number(let digits) = field, let number = try? UInt256(decimal: digits) {
                        field = .string(number.quantity)
                    }
                    if let flag = field.bool { field = .quantity(flag ? 1 : 0) }
                    // Versions of 2024 allowed gas limits of 128 bits.
                    if name == "gas" || name == "gasLimit", let wide = try? looseWideQuantity(field) {
                        field = .quantity(wide.asUInt64 ?? UInt64.max)
                    }
                    return JSONObject.Member(names[name] ?? name, field)
                }))
    }

    /// The only field of an object that wraps a transaction or a receipt.
    static func tagged(_ value: JSONValue) -> JSONObject.Member? {
        value["type"] == nil
            ? value.object?.members.first { $0.value.object != nil && $0.name.first?.isUppercase == true } : nil
    }

    /// The hash that an item of a block's `transactions` names. An impersonated one has another in its receipt.
    static func namedHash(of item: JSONValue) -> Hash32? {
        let body: JSONValue = item["transaction"] ?? item
        return (tagged(body)?.value ?? body).hash(named: "hash")
    }

    private static func transaction(_ item: JSONValue) throws(JSONMismatch) -> (Transaction, isForeign: Bool) {
        if let envelope = try JSONReader(item).optional(envelopeKey, .dataArgument) {
            do { return (try Transaction(envelope: envelope), false) } catch {
                throw JSONMismatch(error.description, at: envelopeKey)
            }
        }
        var body: JSONValue = item["transaction"] ?? item
        if let tag = tagged(body) {
            body = tag.value.setting(["type": .quantity(UInt64(typeTags.firstIndex(of: tag.name) ?? typeTags.count))])
        }
        body = normalized(body, ["gasLimit": "gas"])
        // A transaction that Ethereum has no encoding for still has its receipt and logs. The caller warns of it.
        if let known = try? Transaction(fields: JSONReader(body)) { return (known, false) }
        var legacy: [String: JSONValue] = [
            "nonce": "0x0", "gasPrice": "0x0", "gas": "0x0", "value": "0x0", "input": "0x", "to": .null,
        ]
        for name in legacy.keys where body[name]?.string != nil { legacy[name] = body[name] }
        return (
            try Transaction(
                fields: JSONReader(JSONValue.object(legacy).setting(["v": "0x1b", "r": "0x0", "s": "0x0"]))), true
        )
    }

    private static func receipt(_ item: JSONValue, of kind: Transaction.Kind) throws(JSONMismatch) -> Receipt {
        let fields: JSONValue = normalized(tagged(item)?.value ?? item).removing(fields: ["logsBloom"])
        do { return try Receipt(json: fields.setting(["type": .quantity(UInt64(kind.rawValue))])) } catch {
            throw error.within("receipt")
        }
    }

    // MARK: Writing

    /// - Parameter tagsTypes: Writes transactions as older versions of anvil do, so that a file keeps one format.
    static func item(of block: EthereumBlock, sidecars: [Hash32: BlobSidecar] = [:], tagsTypes: Bool = false)
        -> JSONValue
    {
        let header: JSONValue = JSONValue.written { $0.headerObject(block.header.asEncoded, hash: block.hash) }
            .removing(fields: ["hash"])
        let item: JSONValue = [
            "header": header,
            "transactions": .array(
                block.transactions.map { Self.item(of: $0, sidecars[$0.hash], tagsTypes: tagsTypes) }),
            "ommers": [], "withdrawals": [],
        ]
        return block.header.hash == block.hash ? item : item.setting([hashKey: .string(block.hash.hex)])
    }

    private static func item(of transaction: Transaction, _ sidecar: BlobSidecar?, tagsTypes: Bool) -> JSONValue {
        var content: Transaction.Content = transaction.content
        content.kind = content.kind.forEthereum
        var body: JSONValue = .written { writer in
            writer.object { fields in
                fields.members(of: content, hash: transaction.hash, transaction.signature)
                if let sidecar { fields.members(of: sidecar, namingCellProofs: true) }
            }
        }
        // JSON-RPC shows 1 there, but the file must give back the transaction that has this hash.
        if transaction.signature.isClaim { body = body.setting(["s": "0x0"]) }
        if tagsTypes { body = [typeTags[Int(content.kind.rawValue)]: body.removing(fields: ["type"])] }
        // With an impersonated sender, anvil would compute another hash and lose the receipt, which names the sender too.
        let item: JSONValue = ["transaction": body, "impersonated_sender": .null]
        return transaction.klaytn == nil ? item : item.setting([envelopeKey: .string(transaction.envelope.hex)])
    }
}
