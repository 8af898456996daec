import Chain
import Crypto
import JSON
import Primitives

/// The encoding of a transaction, rebuilt from Kaia's JSON.
///
/// `Transaction` is not used for this, because it refuses keys, signatures and sizes that a Kaia block may contain.
struct KaiaEnvelope {
    private let type: UInt64
    private let items: [Bytes]

    private static let call: [String] = ["gas", "to", "value", "input"]
    private static let dynamicFee: [String] =
        ["chainId", "nonce", "maxPriorityFeePerGas", "maxFeePerGas"] + call + ["accessList"]
    /// The fields before the signature, by `typeInt`.
    private static let ethereumFields: [UInt64: [String]] = [
        0: ["nonce", "gasPrice"] + call, 0x7801: ["chainId", "nonce", "gasPrice"] + call + ["accessList"],
        0x7802: dynamicFee, 0x7803: dynamicFee + ["maxFeePerBlobGas", "blobVersionedHashes"],
        0x7804: dynamicFee + ["authorizationList"],
    ]
    private static let aliases: [String: String] = [
        "maxFeePerBlobGas": "blobFeeCap", "blobVersionedHashes": "blobHashes", "yParity": "v",
    ]
    private static let itemFields: [String: [String]] = [
        "signatures": ["V", "R", "S"], "feePayerSignatures": ["V", "R", "S"], "accessList": ["address", "storageKeys"],
        "authorizationList": ["chainId", "address", "nonce", "yParity", "r", "s"],
    ]

    init(_ reader: JSONReader) throws(JSONMismatch) {
        type = try Self.type(in: reader)
        if let names = Self.ethereumFields[type] {
            guard let signatures = reader.fields["signatures"]?.array, signatures.count == 1 else {
                throw reader.mismatch("signatures", expected: "one signature")
            }
            items = try Self.items(names, reader) + Self.items(["V", "R", "S"], JSONReader(signatures[0]))
        } else if let klaytn = UInt8(exactly: type).flatMap(KlaytnType.init(rawValue:)) {
            let signatures: [String] = ["signatures"] + (klaytn.hasFeePayer ? ["feePayer", "feePayerSignatures"] : [])
            let names: [String] = ["nonce", "gasPrice", "gas"] + klaytn.fields.map(\.rawValue) + signatures
            items = try Self.items(names, reader)
        } else {
            throw reader.mismatch("typeInt", expected: "a known transaction type")
        }
    }

    /// Whether it may be of a type that a later hardfork has added, so that a mismatch is not the node's fault.
    static func hasUnknownType(_ json: JSONValue) -> Bool {
        guard let type = try? type(in: JSONReader(json)) else { return false }
        return ethereumFields[type] == nil && confirmedName(of: type) == nil
    }

    /// Nil for the blob and set-code types, whose names were never seen in a node's response.
    private static func confirmedName(of type: UInt64) -> String? {
        [0: "TxTypeLegacyTransaction", 0x7801: "TxTypeEthereumAccessList", 0x7802: "TxTypeEthereumDynamicFee"][type]
            ?? UInt8(exactly: type).flatMap(KlaytnType.init(rawValue:))?.description
    }

    /// As in a block, where Ethereum's typed transactions have the prefix 0x78.
    var encoding: Bytes { (type > 0xff ? [0x78] : []) + unprefixed }
    var hash: Hash32 { keccak256(unprefixed) }
    private var unprefixed: Bytes { (type == 0 ? [] : [UInt8(truncatingIfNeeded: type)]) + .list(of: items) }

    /// The fields of the JSON that follow from the encoding; nil where the value is not known.
    var derivedFields: [(String, JSONValue?)] {
        let klaytn: KlaytnType? = UInt8(exactly: type).flatMap(KlaytnType.init(rawValue:))
        var senderHash: Hash32 = hash
        if let klaytn, klaytn.hasFeePayer {
            senderHash = keccak256([klaytn.rawValue] + Bytes.list(of: items.dropLast(2)))
        }
        let name: String? = Self.confirmedName(of: type)
        return [("from", recoveredSender?.hex), ("type", name), ("senderTxHash", name == nil ? nil : senderHash.hex)]
            .map { ($0, $1.map(JSONValue.string)) }
    }

    /// The sender of one of Ethereum's types, which is not a field of the encoding.
    private var recoveredSender: Address? {
        guard Self.ethereumFields[type] != nil, let transaction = try? Transaction(envelope: unprefixed),
            transaction.chainID != nil
        else { return nil }
        return try? transaction.recoverSender()
    }

    private static func type(in reader: JSONReader) throws(JSONMismatch) -> UInt64 {
        guard let type = try reader.number("typeInt").asUInt64 else {
            throw reader.mismatch("typeInt", expected: "a transaction type")
        }
        return type
    }

    private static func items(_ names: [String], _ reader: JSONReader) throws(JSONMismatch) -> [Bytes] {
        try names.map { name throws(JSONMismatch) in
            let key: String = reader.has(name) ? name : aliases[name] ?? name
            if let inner = itemFields[name] {
                let lists: [Bytes]? = try reader.items(key) { item throws(JSONMismatch) in
                    .list(of: try items(inner, JSONReader(item)))
                }
                return .list(of: lists ?? [])
            }
            switch name {
            case "to": return (try reader.optional(key, .address)?.bytes ?? []).rlp
            case "from", "feePayer", "address", "input", "key": return try reader.required(key, .data).rlp
            case "humanReadable": return try reader.required(key, .bool).rlp
            case "storageKeys", "blobVersionedHashes":
                return .list(of: try reader.optional(key, .array(.hash))?.map(\.rlp) ?? [])
            default: return try reader.number(key).rlp
            }
        }
    }
}
