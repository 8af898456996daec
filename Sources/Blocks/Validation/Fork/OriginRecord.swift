import Chain
public import Crypto
public import EVM
public import Primitives

/// Something that a fork reads from its origin, as of the pinned block.
public enum OriginKey: Hashable, Sendable, CustomStringConvertible {
    case account(Address)
    case slot(Address, UInt256)
    case blockHash(Height)
    /// One word of an account's `StoredKey`.
    case keyWord(Address, index: UInt8)

    public var description: String {
        switch self {
        case .account(let address): "account \(address.hex)"
        case .slot(let address, let slot): "slot \(slot.quantity) of \(address.hex)"
        case .blockHash(let number): "the hash of block \(number)"
        case .keyWord(let address, _): "the account key of \(address.hex)"
        }
    }

    /// Unambiguous, and always `byteCount` long.
    var bytes: Bytes {
        switch self {
        case .account(let address): [0] + address.bytes + Hash32.zero.bytes
        case .slot(let address, let slot): [1] + address.bytes + slot.hash.bytes
        case .blockHash(let number): [2] + Address.zero.bytes + UInt256(number).hash.bytes
        case .keyWord(let address, let index): [3] + address.bytes + UInt256(UInt64(index)).hash.bytes
        }
    }

    static let byteCount: Int = 53
}

/// What the origin has for a key: a word, and for an account also a nonce and a code hash.
public struct OriginValue: Hashable, Sendable {
    public let word: UInt256
    private let nonce: UInt64
    private let codeHash: Hash32

    public init(word: UInt256) { (self.word, nonce, codeHash) = (word, 0, .zero) }

    public init(_ account: Account) { (word, nonce, codeHash) = (account.balance, account.nonce, account.codeHash) }

    public var account: Account { Account(nonce: nonce, balance: word, codeHash: codeHash) }

    fileprivate static let byteCount: Int = 72

    fileprivate var bytes: Bytes { word.hash.bytes + codeHash.bytes + UInt256(nonce).hash.bytes.suffix(8) }

    fileprivate init(bytes: Bytes) {
        (word, codeHash) = (UInt256(bigEndian: Bytes(bytes[..<32])), Hash32(Bytes(bytes[32..<64])))
        nonce = bytes[64...].reduce(0) { $0 << 8 | UInt64($1) }
    }
}

/// A value of the origin, and for a witness the evidence that it is one.
public struct OriginRecord: Sendable {
    public let value: OriginValue
    /// The item of a witness: a marker, the key, the value and a signature. Nil if it was not asked for.
    public let evidence: Bytes?

    /// No trie node begins with it, and EIP-3541 keeps it out of deployed code.
    private static let marker: Bytes = [0xef] + Bytes("origin".utf8)
    private static let signedBytes: Int = marker.count + OriginKey.byteCount + OriginValue.byteCount

    init(unsigned value: OriginValue) { (self.value, evidence) = (value, nil) }

    /// Signatures are deterministic, so all nodes build the same proof.
    init(_ value: OriginValue, for key: OriginKey, of origin: Origin, signedBy signer: AccountKey) {
        let statement: Bytes = Self.marker + key.bytes + value.bytes
        let signature: AccountSignature = signer.sign(Self.digest(statement, origin))
        let packed: Bytes = signature.r.hash.bytes + signature.s.hash.bytes + [signature.yParity ? 1 : 0]
        (self.value, evidence) = (value, statement + packed)
    }

    /// Nil unless the fork's key has signed this item, which has passed `keyBytes(of:)`.
    init?(verifying item: Bytes, of origin: Origin) {
        let statement: Bytes = Bytes(item[..<Self.signedBytes])
        guard let signature = AccountSignature(packed: Bytes(item[Self.signedBytes...]), evenV: 0), signature.isLowS,
            recoverAddress(signature, digest: Self.digest(statement, origin)) == origin.signer
        else { return nil }
        (value, evidence) = (OriginValue(bytes: Bytes(statement.suffix(OriginValue.byteCount))), item)
    }

    /// `OriginKey.bytes` of the key that an item of a witness speaks of. Nil for trie nodes and code.
    static func keyBytes(of item: Bytes) -> Bytes? {
        guard item.count == signedBytes + AccountSignature.packedBytes, item.starts(with: marker) else { return nil }
        return Bytes(item[marker.count..<marker.count + OriginKey.byteCount])
    }

    /// How many items of a witness are values of the origin.
    public static func count(in witness: [Bytes]) -> Int { witness.count { keyBytes(of: $0) != nil } }

    private static func digest(_ statement: Bytes, _ origin: Origin) -> Hash32 {
        keccak256(origin.pin.hash.bytes + statement)
    }
}

/// Why a value of the origin is not known. It never means that there is none.
public struct OriginUnavailable: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}

/// Where a node gets the values of its origin. A call may block while a value is fetched.
public protocol OriginSource: Sendable {
    /// The key of `Origin.signer`.
    var signer: AccountKey { get }
    func value(of key: OriginKey) throws(OriginUnavailable) -> OriginValue
    /// Nil unless an account that was fetched has this code.
    func code(_ hash: Hash32) throws(OriginUnavailable) -> Bytes?
}
