import Crypto
import EthJSON
import EthereumChain
import JSON
import Primitives

/// The header of a Klaytn or Kaia block, with the signers of its seals.
struct KaiaHeader: Sendable {
    /// In the order of the encoding, and named as in JSON. Hardforks added those after `voteData`.
    enum Field: String, CaseIterable {
        case parentHash, reward, stateRoot, transactionsRoot, receiptsRoot, logsBloom, blockScore, number, gasUsed
        case timestamp, timestampFoS, extraData, governanceData, voteData
        case baseFeePerGas, randomReveal, mixHash, blobGasUsed, excessBlobGas, vrank

        static let requiredCount: Int = 14
        static let numbers: Set<Field> = [
            .blockScore, .number, .gasUsed, .timestamp, .timestampFoS, .baseFeePerGas, .blobGasUsed, .excessBlobGas,
        ]
    }

    private let fields: [Field: Bytes]
    let number: Height
    let parentHash: Hash32
    /// The encoding without the round and the committers' seals.
    let hashedEncoding: Bytes
    let hash: Hash32
    /// The committee or the qualified validators, depending on the proposer's version. Nodes check this list only
    /// since the Permissionless hardfork.
    let listed: [Address]
    /// Nil for an invalid signature.
    let proposer: Address?
    let committers: [Address?]
    /// The round that the committers have signed with the hash. Nil if no listed validator has signed one, as is the
    /// case before the Permissionless hardfork.
    let signedRound: UInt8?

    static let validatorsMax: Int = 4_096
    /// The last of these bytes is the round.
    private static let vanityBytes: Int = 32
    private static let commitMessage: UInt8 = 2

    private init(_ values: [Bytes]) throws(RLPError) {
        let fields: [Field: Bytes] = Dictionary(uniqueKeysWithValues: zip(Field.allCases, values))
        guard values.count >= Field.requiredCount, let extra = fields[.extraData], extra.count > Self.vanityBytes,
            Field.numbers.allSatisfy({ fields[$0, default: []].count <= 32 })
        else { throw .invalidValue(at: 0, "not a header with Istanbul seals") }
        self.fields = fields
        number = try Height(rlp: fields[.number, default: []].rlp)
        guard number < Int64.max else { throw .invalidValue(at: 0, "the block number is too large") }
        parentHash = try Hash32(rlp: values[0].rlp)
        var decoder: RLPDecoder = .init(Bytes(extra[Self.vanityBytes...]))
        var list: RLPDecoder = try decoder.list()
        let listed: [Address] = try list.array(of: Address.self, max: Self.validatorsMax)
        let (seal, commits) = (try list.bytes(), try list.array(of: Bytes.self, max: Self.validatorsMax))
        try list.finish()
        try decoder.finish()
        func encoding(withSeal seal: Bytes) -> Bytes {
            let kept: Bytes = .list(of: [.list(of: listed.map(\.rlp)), seal.rlp, .list(of: [])])
            let filtered: Bytes = Bytes(extra.prefix(Self.vanityBytes - 1)) + [0] + kept
            return .list(of: zip(Field.allCases, values).map { ($0 == .extraData ? filtered : $1).rlp })
        }
        (self.listed, hashedEncoding) = (listed, encoding(withSeal: seal))
        hash = keccak256(hashedEncoding)
        proposer = Self.signer(seal, of: keccak256(keccak256(encoding(withSeal: []))))
        // The seals show their own form, so that a wrong hardfork height in a genesis is not taken for forged seals.
        let round: UInt8 = extra[Self.vanityBytes - 1]
        let isListed: (Address?) -> Bool = { $0.map(listed.contains) ?? false }
        let first: [Address?] = Self.signers(of: commits.prefix(1), on: hash, round: nil)
        let withRound: [Address?] = first.allSatisfy(isListed) ? [] : Self.signers(of: commits, on: hash, round: round)
        signedRound = withRound.contains(where: isListed) ? round : nil
        committers =
            signedRound == nil ? first + Self.signers(of: commits.dropFirst(), on: hash, round: nil) : withRound
    }

    /// The signer of each committer's seal, or nil for an invalid signature.
    static func signers(of seals: some Sequence<Bytes>, on hash: Hash32, round: UInt8?) -> [Address?] {
        let digest: Hash32 = keccak256(hash.bytes + [commitMessage] + (round.map { [$0] } ?? []))
        return seals.map { signer($0, of: digest) }
    }

    /// Empty if the header lacks the field.
    subscript(field: Field) -> Bytes { fields[field] ?? [] }

    func has(_ field: Field) -> Bool { fields[field] != nil }

    func value(_ field: Field) -> UInt256 { UInt256(bigEndian: self[field]) }

    func committers(among members: some Sequence<Address>) -> Set<Address> {
        Set(committers.compactMap(\.self)).intersection(members)
    }

    /// Restores the seals of a header that was stored as `hashedEncoding`.
    func replacing(extraData: Bytes) throws(RLPError) -> KaiaHeader {
        try KaiaHeader(Field.allCases.compactMap { $0 == .extraData ? extraData : fields[$0] })
    }

    /// Unlike Besu, Kaia does not accept 27 and 28 as recovery ids.
    private static func signer(_ seal: Bytes, of digest: Hash32) -> Address? {
        guard seal.count == 65, seal[64] <= 1 else { return nil }
        let (r, s) = (UInt256(bigEndian: seal[..<32]), UInt256(bigEndian: seal[32..<64]))
        return recoverAddress(AccountSignature(r: r, s: s, yParity: seal[64] == 1), digest: digest)
    }
}

extension KaiaHeader: RLPEncodable, RLPDecodable {
    func encode(into encoder: inout RLPEncoder) { encoder.append(list: Field.allCases.compactMap { fields[$0] }) }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        try self.init(try decoder.array(of: Bytes.self, max: Field.allCases.count))
    }
}

extension KaiaHeader {
    private static let knownKeys: Set<String> = Set(Field.allCases.map { $0.rawValue.lowercased() }).union([
        "hash", "size", "totalblockscore", "transactions", "committee", "committers", "proposer", "originproposer",
        "round", "sighash",
    ])

    /// A field of a node's block that may belong to a later hardfork.
    static func unknownField(in json: JSONValue) -> String? { json.firstField(outside: knownKeys) }

    /// Reads an answer to `klay_getBlockByNumber`, and checks it against the hash in that answer.
    init(json: JSONValue, at height: Height) throws(RemoteFailure) {
        guard !json.isNull else { throw BlockSource.absent(height) }
        do {
            self = try Self.read(try JSONReader(json))
        } catch {
            throw Self.unknownField(in: json).map { RemoteFailure(UnknownRules.headerField($0)) }
                ?? RemoteFailure(.malformed, "\(error)")
        }
        try BlockSource.check(number, isFor: height)
    }

    private static func read(_ reader: JSONReader) throws -> KaiaHeader {
        var values: [Bytes] = []
        for field in Field.allCases {
            // Older nodes write blockscore and mixhash.
            let key: String = reader.has(field.rawValue) ? field.rawValue : field.rawValue.lowercased()
            guard values.count < Field.requiredCount || reader.has(key) else { break }
            let isNumber: Bool = Field.numbers.contains(field)
            values.append(try isNumber ? Bytes(rlp: reader.number(key).rlp) : reader.required(key, .data))
        }
        let named: Hash32 = try reader.required("hash", .hash)
        if values.count == Field.allCases.count, values[values.count - 1].isEmpty {
            // Proposers leave an empty vrank out of the encoding, but nodes also accept it there.
            let header: KaiaHeader = try .init(values.dropLast())
            if header.hash == named { return header }
        }
        var header: KaiaHeader = try .init(values)
        // Nodes report a base fee of zero before Magma, but it can also be zero afterwards. The hash decides.
        while header.hash != named, values.count > Field.requiredCount, values.removeLast().isEmpty {
            header = try KaiaHeader(values)
        }
        guard header.hash == named else {
            throw JSONMismatch("the reported hash is \(named), but the header hashes to \(header.hash)")
        }
        return header
    }
}

extension Bytes {
    /// The RLP list of items that are already encoded.
    static func list(of items: [Bytes]) -> Bytes {
        var encoder: RLPEncoder = .init()
        encoder.list { list in for item in items { list.appendRaw(item) } }
        return encoder.bytes
    }
}

extension JSONReader {
    /// Kaia writes some numbers in hex and others as JSON numbers.
    func number(_ key: String) throws(JSONMismatch) -> UInt256 {
        if case .number(let text) = fields[key], let number = UInt64(text) { return UInt256(number) }
        guard let number = fields[key]?.string.flatMap(UInt256.init(hexText:)) else {
            throw mismatch(key, expected: "a number")
        }
        return number
    }
}
