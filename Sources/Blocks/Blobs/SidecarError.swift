public import Chain
public import KZG
public import Primitives

/// Why a blob sidecar is refused. Blobs are numbered from 0.
public enum SidecarError: Error, Equatable, Sendable, CustomStringConvertible {
    public enum Part: String, Sendable {
        case data, commitment, proof
    }

    case missing
    case tooLarge(limit: Int, found: Int)
    case encoding(RLPError)
    case transaction(TransactionError)
    case unknownVersion(UInt64)
    case mixedVersions
    case blobCount(max: Int, found: Int)
    case commitmentCount(expected: Int, found: Int)
    /// The version is nil if the sender did not state one.
    case proofCount(blobs: Int, version: BlobSidecar.Version?, found: Int)
    case wrongSize(Part, blob: Int, expected: Int, found: Int)
    /// The transaction has `expected` versioned hashes, and the sidecar has `found` blobs.
    case hashCount(expected: Int, found: Int)
    case wrongHash(blob: Int, expected: Hash32, found: Hash32)
    case invalidBlob(Int, KZGError)

    public var description: String {
        switch self {
        case .missing: "missing sidecar in blob transaction; send it with its blobs, commitments and proofs"
        case .tooLarge(let limit, let found):
            "oversized data: a transaction and sidecar of \(found.grouped) bytes; the limit is \(limit.grouped)"
        case .encoding(let error): "invalid sidecar encoding: \(error)"
        case .transaction(let error): error.description
        case .unknownVersion(let version):
            "unsupported sidecar version \(version); expected no version field (EIP-4844) or 1 (EIP-7594)"
        case .mixedVersions: "the sidecar mixes blob proofs and cell proofs"
        case .blobCount(_, 0): "the sidecar has no blobs"
        case .blobCount(let max, let found):
            "too many blobs in the sidecar: found \(found); no chain allows over \(max)"
        case .commitmentCount(let expected, let found):
            "invalid number of commitments: expected \(expected), one per blob, found \(found)"
        case .proofCount(let blobs, let version?, let found):
            "invalid number of proofs: expected \(blobs * version.proofsPerBlob) in a sidecar of version "
                + "\(version.rawValue), found \(found)"
        case .proofCount(let blobs, nil, let found):
            "invalid number of proofs: expected \(blobs) (version 0) or \(blobs * KZGSize.cellsPerBlob) (version 1), "
                + "found \(found)"
        case .wrongSize(let part, let blob, let expected, let found):
            "invalid blob \(blob): its \(part.rawValue) must have \(expected.grouped) bytes, found \(found.grouped)"
        case .hashCount(let expected, let found):
            "invalid number of blobs: expected \(expected), one per versioned hash, found \(found)"
        case .wrongHash(let blob, let expected, let found):
            "invalid blob \(blob): its commitment has the versioned hash \(found), but the transaction has \(expected)"
        case .invalidBlob(let blob, let error): "invalid blob \(blob): \(error)"
        }
    }
}
