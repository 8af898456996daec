import Curves
import Primitives

/// The output of Ethereum's KZG ceremony, whose secret is τ. Each part is decoded on its first use.
enum TrustedSetup {
    /// The commitments to the Lagrange basis, in the order of a blob's elements. Verification does not need them.
    static let lagrangePoints: [BLSPoint] = {
        let natural: [BLSPoint] = points(in: lagrangeText)
        return bitReversedIndices(natural.count).map { natural[$0] }
    }()

    /// τⁱ·G for i below 64.
    static let monomialPoints: [BLSPoint] = points(in: monomialText)

    /// τ⁶⁴.
    static let cellPower: HiddenScalar = decode(cellPowerText) { try HiddenScalar(point: $0) }

    private static func points(in text: StaticString) -> [BLSPoint] {
        decode(text) { bytes in
            try stride(from: 0, to: bytes.count, by: KZGSize.pointBytes).map {
                try BLSPoint(compressed: Bytes(bytes[$0..<($0 + KZGSize.pointBytes)]), isTrusted: true)
            }
        }
    }

    private static func decode<Value>(_ text: StaticString, with read: (Bytes) throws -> Value) -> Value {
        do {
            return try read(Bytes(hex: text.description))
        } catch {
            preconditionFailure("the embedded trusted setup is damaged: \(error)")
        }
    }
}
