public import Primitives

/// A public key on secp256k1 in its compressed form (SEC 1, section 2.3.3). Whether the curve has such a point, `point` tells.
public struct AccountPublicKey: Hashable, Sendable {
    private let x: Hash32
    private let isOdd: Bool

    /// The length of `compressed`.
    public static let byteCount = 33

    /// Nil unless it is 02 or 03, and 32 bytes.
    public init?(compressed: Bytes) {
        guard compressed.count == Self.byteCount, compressed[0] & ~1 == 2 else { return nil }
        (x, isOdd) = (Hash32(compressed[1...]), compressed[0] == 3)
    }

    /// Nil where that is no point of the curve.
    public init?(x: UInt256, y: UInt256) {
        self.init(point: x.bigEndianBytes + y.bigEndianBytes)
        guard point?.y == y.hash else { return nil }
    }

    /// - Parameter point: x‖y, 64 bytes.
    init(point: Bytes) { (x, isOdd) = (Hash32(point[..<32]), point[63] & 1 == 1) }

    public var compressed: Bytes { [isOdd ? 3 : 2] + x.bytes }

    /// Nil where the curve has none with this x. It takes a square root.
    public var point: (x: Hash32, y: Hash32)? { Secp256k1.decompress(compressed).map { (x, Hash32($0[32...])) } }
}

/// Who has made a signature.
public struct AccountSigner: Hashable, Sendable {
    public let key: AccountPublicKey
    /// The account that is named after the key.
    public let address: Address

    /// Nil as in `recoverAddress`.
    public init?(_ signature: AccountSignature, digest: Hash32) {
        guard let point = recoverPublicKey(signature, digest: digest) else { return nil }
        self.init(point: point)
    }

    /// - Parameter point: x‖y, 64 bytes.
    init(point: Bytes) { (key, address) = (AccountPublicKey(point: point), Address(lastBytesOf: keccak256(point))) }
}
