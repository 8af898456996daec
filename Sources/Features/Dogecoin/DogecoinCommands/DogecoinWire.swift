import Crypto
import Primitives

/// Why bytes are not what Dogecoin's serialization requires.
struct DogecoinFormatError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

func doubleSHA256(_ bytes: Bytes) -> Hash32 { sha256(sha256(bytes).bytes) }

extension Hash32 {
    /// Dogecoin shows hashes in the reverse of SHA-256's byte order.
    var byteReversed: Hash32 { Hash32(Bytes(bytes.reversed())) }
    /// Without 0x, as dogecoin-cli takes it.
    var bareHex: String { String(hex.dropFirst(2)) }
}

/// Reads Dogecoin's serialization, which is Bitcoin's.
struct DogecoinReader {
    private(set) var rest: ArraySlice<UInt8>

    init(_ bytes: Bytes) { rest = bytes[...] }

    @discardableResult
    mutating func take(_ count: Int) throws(DogecoinFormatError) -> Bytes {
        guard count <= rest.count else { throw truncation }
        defer { rest = rest.dropFirst(count) }
        return Bytes(rest.prefix(count))
    }

    mutating func integer(bytes: Int) throws(DogecoinFormatError) -> UInt64 {
        try take(bytes).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// The number of items that follow. Each takes a byte or more, so the data limits every loop.
    mutating func count() throws(DogecoinFormatError) -> Int {
        let first: UInt64 = try integer(bytes: 1)
        let count: UInt64 = first < 0xfd ? first : try integer(bytes: 2 << Int(first - 0xfd))
        guard count <= rest.count else { throw truncation }
        return Int(count)
    }

    @discardableResult
    mutating func string() throws(DogecoinFormatError) -> Bytes { try take(count()) }

    mutating func hashes() throws(DogecoinFormatError) -> [Hash32] {
        try (0..<count()).map { (_) throws(DogecoinFormatError) in Hash32(try take(32)) }
    }

    func bytes(since earlier: DogecoinReader) -> Bytes { Bytes(earlier.rest.dropLast(rest.count)) }

    func requireEnd() throws(DogecoinFormatError) {
        guard rest.isEmpty else { throw .init("it has \(rest.count.counted("byte")) too many") }
    }

    private var truncation: DogecoinFormatError { .init("it is cut off after \(rest.endIndex.counted("byte"))") }
}

struct DogecoinTransaction: Sendable {
    /// Without witnesses (BIP 144), which the coinbase transaction in an auxpow may have.
    let bytes: Bytes
    /// In SHA-256's byte order, as in a Merkle tree.
    let leaf: Hash32
    private let outputs: [(amount: UInt64, script: Bytes)]

    /// OP_RETURN and a push of 20 bytes.
    private static let recipientPrefix: Bytes = [0x6a, 0x14]

    init(from reader: inout DogecoinReader) throws(DogecoinFormatError) {
        let version: Bytes = try reader.take(4)
        let hasWitnesses: Bool = reader.rest.starts(with: [0, 1])
        if hasWitnesses { try reader.take(2) }
        let start: DogecoinReader = reader
        let inputs: Int = try reader.count()
        for _ in 0..<inputs {
            // The output that it spends, its script and its sequence number.
            try reader.take(36)
            try reader.string()
            try reader.take(4)
        }
        outputs = try (0..<reader.count()).map { (_) throws(DogecoinFormatError) in
            (try reader.integer(bytes: 8), try reader.string())
        }
        let body: Bytes = reader.bytes(since: start)
        for _ in 0..<inputs where hasWitnesses {
            for _ in 0..<(try reader.count()) { try reader.string() }
        }
        bytes = try version + body + reader.take(4)
        leaf = doubleSHA256(bytes)
    }

    init(_ bytes: Bytes) throws(DogecoinFormatError) {
        var reader = DogecoinReader(bytes)
        try self.init(from: &reader)
        try reader.requireEnd()
    }

    var id: Hash32 { leaf.byteReversed }

    /// The first address other than zero in an OP_RETURN output, as the bridge reads it.
    var recipient: Address? {
        outputs.filter { $0.script.count == 22 && $0.script.starts(with: Self.recipientPrefix) }
            .map { Address($0.script.dropFirst(2)) }.first { $0 != .zero }
    }

    func amount(to payee: DogecoinPayee) -> UInt256 {
        outputs.filter { $0.script == payee.script }.reduce(0) { $0 + UInt256($1.amount) }
    }
}

struct DogecoinHeader: Hashable, Sendable {
    /// With the auxpow, if there is one.
    let bytes: Bytes
    /// As explorers show it.
    let hash: Hash32

    private static let size: Int = 80

    /// Leaves it to the verifier to judge what follows the first 80 bytes.
    init(_ bytes: Bytes) throws(DogecoinFormatError) {
        guard bytes.count >= Self.size else { throw .init("a header has \(Self.size) bytes, found \(bytes.count)") }
        (self.bytes, hash) = (bytes, doubleSHA256(Bytes(bytes.prefix(Self.size))).byteReversed)
    }

    init(from reader: inout DogecoinReader) throws(DogecoinFormatError) {
        let start: DogecoinReader = reader
        let isMergeMined: Bool = try reader.take(Self.size)[1] & 1 == 1
        if isMergeMined, !reader.rest.isEmpty {
            // The parent block's coinbase transaction and hash, two branches with their indices, and its header.
            _ = try DogecoinTransaction(from: &reader)
            try reader.take(32)
            for _ in 0..<2 { _ = (try reader.hashes(), try reader.take(4)) }
            try reader.take(Self.size)
        }
        try self.init(reader.bytes(since: start))
    }

    var previous: Hash32 { Hash32(bytes[4..<36]).byteReversed }
    var merkleRoot: Hash32 { Hash32(bytes[36..<68]) }

    /// The number of hashes that its target takes on average. Zero if the target is zero.
    var work: UInt256 {
        var digits = Bytes(repeating: 0, count: 32)
        for (offset, digit) in bytes[72..<75].enumerated() {
            let place: Int = 34 - Int(bytes[75]) - offset
            if digits.indices.contains(place) { digits[place] = digit }
        }
        let target = UInt256(Hash32(digits))
        return target.isZero ? 0 : (UInt256.max - target) / (target + 1) + 1
    }
}

extension UInt256 {
    /// An amount in Dogecoin's smallest unit, exactly.
    var inDOGE: String {
        let unit: UInt256 = 100_000_000
        var fraction: Substring = (self % unit + unit).description.dropFirst()
        while fraction.last == "0" { fraction.removeLast() }
        return "\((self / unit).grouped)\(fraction.isEmpty ? "" : ".")\(fraction) DOGE"
    }
}
