import Crypto
import KZG
public import Primitives

/// One blob with its commitment and proofs. All sizes are right, but only `verify` checks the cryptography.
public struct CommittedBlob: Hashable, Sendable {
    public static let byteCount: Int = KZGSize.blobBytes
    /// The blob, its commitment and cell proofs with a prefix each, and three longer RLP prefixes.
    public static let encodedBytesMax: Int = byteCount + (1 + KZGSize.cellsPerBlob) * (1 + KZGSize.pointBytes) + 12

    public let data: Bytes
    public let commitment: Bytes
    /// One blob proof, or a proof for each cell.
    public let proofs: [Bytes]
    public let version: BlobSidecar.Version

    public init(data: Bytes, commitment: Bytes, proofs: [Bytes]) throws(SidecarError) {
        try self.init(data: data, commitment: commitment, proofs: proofs, index: 0)
    }

    /// - Parameter index: The blob's position in its sidecar, for errors.
    init(data: Bytes, commitment: Bytes, proofs: [Bytes], index: Int) throws(SidecarError) {
        func check(_ bytes: Bytes, _ part: SidecarError.Part, size: Int) throws(SidecarError) {
            guard bytes.count == size else { throw .wrongSize(part, blob: index, expected: size, found: bytes.count) }
        }
        version = try BlobSidecar.Version(blobs: 1, proofs: proofs.count, stated: nil)
        try check(data, .data, size: Self.byteCount)
        try check(commitment, .commitment, size: KZGSize.pointBytes)
        for proof in proofs { try check(proof, .proof, size: KZGSize.pointBytes) }
        (self.data, self.commitment, self.proofs) = (data, commitment, proofs)
    }

    /// The valid blob whose elements all equal `value`. Its quotients are zero, so each proof commits to zero.
    init(constant value: UInt64, version: BlobSidecar.Version) {
        var elements: Bytes = UInt256(value).bigEndianBytes
        while elements.count < Self.byteCount { elements += elements }
        data = elements
        commitment = KZGBlobProofs.commitment(toConstant: value)
        proofs = Array(repeating: KZGBlobProofs.commitment(toConstant: 0), count: version.proofsPerBlob)
        self.version = version
    }

    public static func commitment(to data: Bytes) throws(SidecarError) -> Bytes {
        do { return try KZGBlobProofs.commitment(to: data) } catch { throw .invalidBlob(0, error) }
    }

    /// The hash by which a transaction names a blob (EIP-4844).
    public static func versionedHash(of commitment: Bytes) -> Hash32 {
        Hash32([0x01] + sha256(commitment).bytes.dropFirst())
    }

    public var versionedHash: Hash32 { Self.versionedHash(of: commitment) }

    /// Unlike the versioned hash, this covers the data and the proofs too, whether or not they are valid.
    public var digest: Hash32 { sha256(rlp) }

    /// Checks that the commitment is the data's, and that the proofs are right.
    public func verify() throws(SidecarError) {
        try BlobSidecar([self]).verify()
    }
}

/// The list [data, commitment, proofs].
extension CommittedBlob: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(data)
            list.append(commitment)
            list.append(list: proofs)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start: Int = decoder.position
        var list: RLPDecoder = try decoder.list()
        let data: Bytes = try list.bytes(exactly: Self.byteCount)
        let commitment: Bytes = try list.bytes(exactly: KZGSize.pointBytes)
        let proofs: [Bytes] = try list.array(of: Bytes.self, max: KZGSize.cellsPerBlob)
        try list.finish()
        do {
            try self.init(data: data, commitment: commitment, proofs: proofs)
        } catch {
            // A proof's decoding errors can reach revert reasons, so this text must not change.
            throw .invalidValue(at: start, "a blob needs 1 or 128 proofs of 48 bytes")
        }
    }
}
