import Crypto
import Curves
import Primitives

/// The sizes of EIP-4844 and EIP-7594.
public enum KZGSize {
    public static let blobBytes: Int = 131_072
    /// A commitment or a proof.
    public static let pointBytes: Int = 48
    /// The cells of a blob together with its extension.
    public static let cellsPerBlob: Int = 128
    static let cellBytes: Int = 2048
    static let elementsPerBlob: Int = 4096
    static let elementsPerCell: Int = 64
}

/// Reads the `count` field elements of a blob or a cell.
func fieldElements(of bytes: Bytes, count: Int) throws(KZGError) -> [BLSScalar] {
    let size: Int = BLSScalar.byteCount
    guard bytes.count == count * size else { throw .wrongSize(expected: count * size, found: bytes.count) }
    var elements: [BLSScalar] = []
    elements.reserveCapacity(count)
    let slice: ArraySlice<UInt8> = bytes[...]
    for index in 0..<count {
        guard let element = BLSScalar(bigEndian: slice, at: index * size) else { throw .elementTooLarge(index: index) }
        elements.append(element)
    }
    return elements
}

extension BLSPoint {
    init(commitment: Bytes) throws(KZGError) {
        do { try self.init(compressed: commitment) } catch { throw .malformedCommitment(error) }
    }

    init(proof: Bytes, index: Int) throws(KZGError) {
        do { try self.init(compressed: proof) } catch { throw .malformedProof(index: index, error) }
    }
}

/// The input of a Fiat-Shamir challenge, which replaces randomness, so that all nodes reach the same verdict.
struct ChallengeTranscript {
    private var bytes: Bytes

    init(domain: String) { bytes = Bytes(domain.utf8) }

    mutating func append(_ data: Bytes) { bytes += data }

    /// Appends each number as eight bytes.
    mutating func append(numbers: Int...) {
        for number in numbers { bytes += UInt256(UInt64(number)).bigEndianBytes.suffix(8) }
    }

    var challenge: BLSScalar { BLSScalar(reducing: UInt256(sha256(bytes))) }
}
