import Chain
import Crypto
import Primitives

@testable import FaultProofs

extension FaultRecord {
    /// What a node could have found, with a proof that nobody checks.
    static func sample(
        _ kind: FaultProof.Kind = .pair, rule: String = "E1", height: Height = 4, round: UInt64? = 1,
        expected: String = "one", found: String = "two", proof: Bytes = [1, 2, 3], firstSeenMilliseconds: UInt64 = 9
    ) -> FaultRecord {
        let fault = ProvenFault(
            kind: kind, rule: rule, height: height, round: round, block: .zero, guilty: [World.stranger],
            expected: expected, found: found, isSealed: false, transactionIndex: nil)
        return FaultRecord(
            id: keccak256(proof), fault: fault, proof: proof, firstSeenMilliseconds: firstSeenMilliseconds)
    }
}
