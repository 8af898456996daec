import Crypto
public import Primitives

/// The hash that a ranger publishes before its proof. It holds for nobody else.
public enum RangerCommitment {
    /// - Parameter proof: keccak(proof).
    public static func hash(of proof: Hash32, by ranger: Address) -> Hash32 { keccak256(ranger.bytes + proof.bytes) }

    package static func slot(of ranger: Address, _ hash: Hash32) -> UInt256 {
        UInt256(keccak256([5] + ranger.bytes + hash.bytes))
    }
}
