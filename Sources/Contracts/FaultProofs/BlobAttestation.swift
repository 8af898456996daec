public import Blobs
public import Chain
public import Crypto
public import Primitives

/// A proposer's claim that it has verified exactly these bytes as the blobs of its block.
///
/// A block names its blobs only by versioned hash, so without this claim any peer could have made up a wrong blob.
public struct BlobStatement: Hashable, Sendable {
    public struct Entry: Hashable, Sendable {
        public let versionedHash: Hash32
        /// `CommittedBlob.digest`
        public let digest: Hash32

        public init(versionedHash: Hash32, digest: Hash32) {
            (self.versionedHash, self.digest) = (versionedHash, digest)
        }
    }

    /// More than any block has. Contracts decode proofs, so it is part of the chain rules.
    static let entriesMax: Int = 128
    private static let domain: String = "firetower/blobs/1"

    public let height: Height
    public let round: UInt64
    public let block: Hash32
    public let entries: [Entry]

    public init(for proposal: Vote, entries: [Entry]) {
        (height, round, block, self.entries) = (proposal.height, proposal.round, proposal.block, entries)
    }

    /// The hash that is signed.
    public func digest(chain: ChainIdentity) -> Hash32 {
        var encoder: RLPEncoder = .init()
        encoder.list { list in
            list.append(Bytes(Self.domain.utf8))
            list.append(chain.chainID)
            list.append(chain.genesis)
            list.append(self)
        }
        return keccak256(encoder.bytes)
    }
}

/// A `BlobStatement` with a signature that has not been checked yet.
public struct BlobAttestation: Hashable, Sendable {
    public let statement: BlobStatement
    public let validator: Address
    public let signature: NodeSignature

    public init(_ statement: BlobStatement, validator: Address, signature: NodeSignature) {
        (self.statement, self.validator, self.signature) = (statement, validator, signature)
    }
}

/// A wrong blob, and the signature of the validator that has vouched for it.
public struct BlobEvidence: Hashable, Sendable {
    public let attestation: BlobAttestation
    public let blob: CommittedBlob

    public init(_ attestation: BlobAttestation, blob: CommittedBlob) {
        (self.attestation, self.blob) = (attestation, blob)
    }
}

extension BlobStatement.Entry: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(versionedHash)
            list.append(digest)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        versionedHash = try list.hash()
        digest = try list.hash()
        try list.finish()
    }
}

extension BlobStatement: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(height)
            list.append(round)
            list.append(block)
            list.append(list: entries)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        height = try list.uint64()
        round = try list.uint64()
        block = try list.hash()
        entries = try list.array(of: Entry.self, max: Self.entriesMax)
        try list.finish()
    }
}

extension BlobAttestation: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(statement)
            list.append(validator)
            list.append(signature)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        statement = try BlobStatement(from: &list)
        validator = try list.address()
        signature = try NodeSignature(from: &list)
        try list.finish()
    }
}

extension BlobEvidence: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(attestation)
            list.append(blob)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        attestation = try BlobAttestation(from: &list)
        blob = try CommittedBlob(from: &list)
        try list.finish()
    }
}
