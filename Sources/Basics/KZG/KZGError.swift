public import Curves
import Primitives

/// Why a blob or a cell does not verify. Every case but `proofMismatch` is malformed input.
public enum KZGError: Error, Equatable, Sendable, CustomStringConvertible {
    case wrongSize(expected: Int, found: Int)
    case elementTooLarge(index: Int)
    case cellIndex(Int)
    /// The lists of a batch differ in length.
    case unevenBatch
    case malformedCommitment(CurveError)
    case malformedProof(index: Int, CurveError)
    case proofMismatch

    public var description: String {
        switch self {
        case .wrongSize(let expected, let found): "expected \(expected.grouped) bytes, found \(found.grouped)"
        case .elementTooLarge(let index):
            "field element \(index) is not below the BLS12-381 modulus; "
                + "to store arbitrary data, leave the first of every 32 bytes zero"
        case .cellIndex(let index): "cell index \(index) is not below \(KZGSize.cellsPerBlob)"
        case .unevenBatch: "each blob or cell needs one commitment and one proof"
        case .malformedCommitment(let error): "the commitment is malformed: \(error)"
        case .malformedProof(let index, let error): "proof \(index) is malformed: \(error)"
        case .proofMismatch: "the KZG proof does not match the blob and its commitment"
        }
    }
}
