public import Primitives

/// The extra data of a sealed header, taken apart.
///
/// Clients encode votes and rounds differently, so what is hashed again is put together from the bytes that are there.
public struct SealedExtra: Sendable {
    /// The validators that the header names: none in Clique between two epochs, nor in QBFT where a contract has them.
    public let validators: [Address]
    /// Where the format writes votes into the extra data.
    public let vote: ValidatorVote?
    /// Of QBFT and IBFT 2.0: how many proposers in a row brought about no block.
    public let round: UInt64?
    /// Signatures of 65 bytes: of all who sealed, or of the one signer in Clique.
    public let seals: [Bytes]
    /// Istanbul alone has a signature of its proposer.
    public let proposerSeal: Bytes?
    /// What the hash of the block covers in place of the extra data.
    public let hashed: Bytes
    /// What the validators sign in place of the extra data; in Istanbul what the proposer signs.
    public let signed: Bytes

    /// The longest that is read: some 4,000 validators that have all sealed.
    public static let bytesMax = 1 << 19
    public static let signatureBytes = 65
    static let vanityBytes = 32
    private static let addressBytes = 20

    /// - Throws: What is no extra data of `format`.
    public init(_ data: Bytes, in format: SealFormat) throws(RLPError) {
        guard data.count <= Self.bytesMax else { throw .invalidValue(at: 0, "\(data.count) bytes of extra data") }
        switch format {
        case .qbft: self = try Self.qbft(data)
        case .ibft2: self = try Self.ibft2(data)
        case .istanbul: self = try Self.istanbul(data)
        case .clique: self = try Self.clique(data)
        }
    }

    /// Of a genesis block whose validators are named elsewhere, and whose extra data is therefore free.
    static func unread(_ data: Bytes) -> SealedExtra {
        SealedExtra(validators: [], seals: [], hashed: data, signed: data)
    }

    private init(
        validators: [Address], vote: ValidatorVote? = nil, round: UInt64? = nil, seals: [Bytes],
        proposerSeal: Bytes? = nil, hashed: Bytes, signed: Bytes
    ) {
        (self.validators, self.vote, self.round) = (validators, vote, round)
        (self.seals, self.proposerSeal) = (seals, proposerSeal)
        (self.hashed, self.signed) = (hashed, signed)
    }

    // MARK: Formats

    /// [vanity, validators, vote, round, seals]; hashed in round 0 without seals, signed in its round without seals.
    private static func qbft(_ data: Bytes) throws(RLPError) -> SealedExtra {
        let items = try items(of: data, count: 5)
        var round = RLPDecoder(items[3])
        let number = try round.uint64()
        return SealedExtra(
            validators: try addresses(items[1]), vote: try vote(items[2]), round: number, seals: try seals(items[4]),
            hashed: list(items[..<3] + [emptyString, emptyList]), signed: list(items[..<4] + [emptyList]))
    }

    /// [vanity, validators, vote, round in four bytes, seals]; hashed up to the vote, signed up to the round.
    private static func ibft2(_ data: Bytes) throws(RLPError) -> SealedExtra {
        let items = try items(of: data, count: 5)
        var round = RLPDecoder(items[3])
        let number = try round.bytes(exactly: 4).reduce(0) { $0 << 8 | UInt64($1) }
        return SealedExtra(
            validators: try addresses(items[1]), vote: try vote(items[2]), round: number, seals: try seals(items[4]),
            hashed: list(items[..<3]), signed: list(items[..<4]))
    }

    /// Vanity, then [validators, the proposer's signature, seals]; hashed without seals, signed by the proposer without
    /// both.
    private static func istanbul(_ data: Bytes) throws(RLPError) -> SealedExtra {
        guard data.count > vanityBytes else { throw .invalidValue(at: data.count, "no seals after the vanity") }
        let vanity = data[..<vanityBytes]
        let items = try items(of: Bytes(data[vanityBytes...]), count: 3)
        var proposer = RLPDecoder(items[1])
        return SealedExtra(
            validators: try addresses(items[0]), seals: try seals(items[2]),
            proposerSeal: try proposer.bytes(max: signatureBytes),
            hashed: vanity + list(items[..<2] + [emptyList]), signed: vanity + list([items[0], emptyString, emptyList]))
    }

    /// Vanity, the signers in the first block of an epoch, one signature; hashed whole, signed without the signature.
    private static func clique(_ data: Bytes) throws(RLPError) -> SealedExtra {
        let signerBytes = data.count - vanityBytes - signatureBytes
        guard signerBytes >= 0, signerBytes.isMultiple(of: addressBytes) else {
            throw .invalidValue(at: data.count, "\(data.count) bytes do not divide into vanity, signers and signature")
        }
        let end = data.count - signatureBytes
        let signers = stride(from: vanityBytes, to: end, by: addressBytes).map {
            Address(data[$0..<$0 + addressBytes])
        }
        return SealedExtra(
            validators: signers, seals: [Bytes(data[end...])], hashed: data, signed: Bytes(data[..<end]))
    }

    // MARK: Parts

    private static let emptyList: Bytes = [0xc0]
    private static let emptyString: Bytes = [0x80]

    /// The encoded items of a list of `count`.
    private static func items(of data: Bytes, count: Int) throws(RLPError) -> [Bytes] {
        var decoder = RLPDecoder(data)
        var list = try decoder.list()
        try decoder.finish()
        var items: [Bytes] = []
        while !list.isAtEnd {
            guard items.count < count else { throw .invalidValue(at: list.position, "more than \(count) items") }
            items.append(try list.rawItem())
        }
        guard items.count == count else { throw .invalidValue(at: list.position, "fewer than \(count) items") }
        return items
    }

    private static func list(_ items: some Sequence<Bytes>) -> Bytes {
        var encoder = RLPEncoder()
        encoder.list { list in for item in items { list.appendRaw(item) } }
        return encoder.bytes
    }

    private static func addresses(_ item: Bytes) throws(RLPError) -> [Address] {
        var decoder = RLPDecoder(item)
        return try decoder.array(of: Address.self, max: bytesMax / addressBytes)
    }

    private static func seals(_ item: Bytes) throws(RLPError) -> [Bytes] {
        var decoder = RLPDecoder(item)
        var list = try decoder.list()
        var seals: [Bytes] = []
        while !list.isAtEnd { seals.append(try list.bytes(exactly: signatureBytes)) }
        return seals
    }

    /// [subject, 0xff or 0], or nothing: an empty list or string. Clients write the 0 as a byte or as a number.
    private static func vote(_ item: Bytes) throws(RLPError) -> ValidatorVote? {
        guard item != emptyList, item != emptyString else { return nil }
        var decoder = RLPDecoder(item)
        var list = try decoder.list()
        let subject = try list.address()
        let kind = try list.bytes(max: 1)
        try list.finish()
        guard [[], [0], [0xff]].contains(kind) else { throw .invalidValue(at: 22, "the invalid vote \(kind.hex)") }
        return ValidatorVote(on: subject, isForJoining: kind == [0xff])
    }
}
