import KZG
public import Primitives

/// The blobs of one transaction, with their commitments and proofs. It travels beside blocks, and is not part of them.
public struct BlobSidecar: Hashable, Sendable {
    public enum Version: UInt8, CaseIterable, Sendable {
        /// EIP-4844
        case blobProofs = 0
        /// EIP-7594
        case cellProofs = 1

        public var proofsPerBlob: Int { self == .blobProofs ? 1 : KZGSize.cellsPerBlob }

        init(blobs: Int, proofs: Int, stated: Version?) throws(SidecarError) {
            let fitting: Version? = Self.allCases.first { blobs * $0.proofsPerBlob == proofs }
            guard let fitting, stated == nil || stated == fitting else {
                throw .proofCount(blobs: blobs, version: stated, found: proofs)
            }
            self = fitting
        }
    }

    /// The limit for decoding. A chain's rules allow fewer blobs in a transaction.
    public static let blobsMax: Int = 32
    public static let encodedBytesMax: Int = blobsMax * CommittedBlob.encodedBytesMax + 4

    /// At least one blob. All have the same version.
    public let blobs: [CommittedBlob]

    public init(_ blobs: [CommittedBlob]) throws(SidecarError) {
        try Self.checkCount(blobs.count)
        guard blobs.allSatisfy({ $0.version == blobs[0].version }) else { throw .mixedVersions }
        self.blobs = blobs
    }

    /// Takes the three lists that clients send. Without a version, the number of proofs determines it.
    public init(version: Version? = nil, blobs: [Bytes], commitments: [Bytes], proofs: [Bytes]) throws(SidecarError) {
        try Self.checkCount(blobs.count)
        guard commitments.count == blobs.count else {
            throw .commitmentCount(expected: blobs.count, found: commitments.count)
        }
        let share: Int = try Version(blobs: blobs.count, proofs: proofs.count, stated: version).proofsPerBlob
        self.blobs = try blobs.indices.map { index throws(SidecarError) in
            try CommittedBlob(
                data: blobs[index], commitment: commitments[index],
                proofs: Array(proofs[(index * share)..<((index + 1) * share)]), index: index)
        }
    }

    /// Computes the commitments and the proofs of version 0, which takes far longer than verifying them.
    public init(committingTo blobs: [Bytes]) throws(SidecarError) {
        try Self.checkCount(blobs.count)
        var (commitments, proofs): ([Bytes], [Bytes]) = ([], [])
        for (index, blob) in blobs.enumerated() {
            do {
                commitments.append(try KZGBlobProofs.commitment(to: blob))
                proofs.append(try KZGBlobProofs.proof(of: blob, commitment: commitments[index]))
            } catch {
                throw .invalidBlob(index, error)
            }
        }
        try self.init(blobs: blobs, commitments: commitments, proofs: proofs)
    }

    private init(unchecked blobs: [CommittedBlob]) { self.blobs = blobs }

    /// A valid sidecar that is cheap to create, for injected faults and simulations. Each element of blob i is
    /// `value` + i.
    public static func constant(_ value: UInt64, count: Int = 1, version: Version = .blobProofs) -> BlobSidecar {
        precondition((1...blobsMax).contains(count), "a sidecar has 1 to \(blobsMax) blobs")
        return BlobSidecar(
            unchecked: (0..<UInt64(count)).map { CommittedBlob(constant: value &+ $0, version: version) })
    }

    private static func checkCount(_ count: Int) throws(SidecarError) {
        guard (1...blobsMax).contains(count) else { throw .blobCount(max: blobsMax, found: count) }
    }

    public var version: Version { blobs[0].version }
    public var commitments: [Bytes] { blobs.map(\.commitment) }
    public var proofs: [Bytes] { blobs.flatMap(\.proofs) }
    public var versionedHashes: [Hash32] { blobs.map(\.versionedHash) }

    /// The size of the blobs, commitments and proofs, without an encoding.
    public var byteCount: Int { blobs.count * (KZGSize.blobBytes + (1 + version.proofsPerBlob) * KZGSize.pointBytes) }

    /// Checks that the commitments are those that a transaction names, in its order. It does not read the blobs.
    public func checkHashes(_ expected: [Hash32]) throws(SidecarError) {
        guard expected.count == blobs.count else { throw .hashCount(expected: expected.count, found: blobs.count) }
        for (index, found) in versionedHashes.enumerated() where found != expected[index] {
            throw .wrongHash(blob: index, expected: expected[index], found: found)
        }
    }

    /// Checks that these are the blobs that a transaction names.
    public func verify(against versionedHashes: [Hash32]) throws(SidecarError) {
        try checkHashes(versionedHashes)
        try verify()
    }

    /// Checks the blobs against their commitments and proofs.
    ///
    /// - Throws: `invalidBlob`, for the first blob that is wrong.
    public func verify() throws(SidecarError) {
        if blobs.count > 1, failure(of: blobs) == nil { return }
        // A failed batch does not show which blob is wrong.
        for (index, blob) in blobs.enumerated() {
            if let error = failure(of: [blob]) { throw .invalidBlob(index, error) }
        }
    }

    private func failure(of batch: [CommittedBlob]) -> KZGError? {
        let (data, commitments, proofs) = (batch.map(\.data), batch.map(\.commitment), batch.flatMap(\.proofs))
        do {
            switch version {
            case .blobProofs: try KZGBlobProofs.verify(blobs: data, commitments: commitments, proofs: proofs)
            case .cellProofs: try KZGCellProofs.verify(blobs: data, commitments: commitments, proofs: proofs)
            }
            return nil
        } catch {
            return error
        }
    }
}

/// The list of its blobs, for peers and stores. Clients use the encoding of `TransactionWithSidecar`.
extension BlobSidecar: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) { encoder.append(list: blobs) }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start: Int = decoder.position
        let blobs: [CommittedBlob] = try decoder.array(of: CommittedBlob.self, max: Self.blobsMax)
        do { try self.init(blobs) } catch { throw .invalidValue(at: start, error.description) }
    }
}
