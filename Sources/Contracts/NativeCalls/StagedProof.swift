package import ABI
package import Chain
import Crypto
package import FaultProofs
package import Primitives

/// The interface and the limits of staging, which Rangers and ChainRegistry share (docs/staged-proofs.md).
package enum ProofStaging {
    package static let upload = ABIMethod<(Hash32, UInt64, Bytes), Void>.nonpayable(
        "uploadProof", "key", "firstChunk", "data")
    package static let prepay = ABIMethod<(Hash32, UInt64), Void>.nonpayable("prepayProof", "key", "total")
    package static let rejected = ContractEvent<Address, Hash32, Bytes>(
        "ProofRejected", .indexed("sender"), .plain("key"), .plain("revertData"))

    /// A chunk is stored as code, after a STOP (EIP-170).
    static let chunkBytesMax = ChainRules.codeBytesUsual - 1
    /// The price of a byte of code (Yellow Paper, G_codedeposit). Storing it takes little time, so it counts as prepaid.
    static let byteGas: Gas = 200
    /// What the last transaction pays for verification itself. It limits how many of them fit into one block.
    static let directGas: Gas = 10_000_000
    /// The most that a verification may cost: enough for a block of `ExecutionEvidence.blockGasMax`.
    static let verificationGasMax: Gas = 1 << 29

    /// The price of verifying `proof`, and the part of it that must be prepaid.
    static func price(of proof: FaultProof) -> (total: Gas, prepaid: Gas) {
        let total = proof.cappedVerificationGas
        return (total, total - min(total, max(directGas, SystemGas.hashing(proof.rlp.count))))
    }
}

/// How far one sender has come with one proof. Only that sender can change it.
package struct StagingSession: Hashable, Sendable {
    let chunkCount: UInt64
    let prepaid: Gas
    /// Whether the proof was verified, with any result.
    package let isClosed: Bool

    /// The slots of the contract that hold a session: the number of chunks, the prepaid gas, and whether it is closed.
    package static func slots(of sender: Address, key: Hash32) -> [UInt256] {
        let first = UInt256(keccak256(Bytes("firetower/staging-session".utf8) + sender.bytes + key.bytes))
        return [first, first &+ 1, first &+ 2]
    }

    /// - Parameter words: The contents of `slots(of:key:)`.
    package init(words: [UInt256]) {
        (chunkCount, prepaid, isClosed) = (words[0].truncatedToUInt64, words[1].truncatedToUInt64, !words[2].isZero)
    }
}

/// Splits a proof that is too large or too costly for one transaction into steps.
///
/// The next step depends only on the session on the chain, so a sender can resume after a restart or a rollback.
package struct StagedProof: Sendable {
    private let encoded: Bytes
    private let id: Hash32
    private let prepaid: Gas

    /// A longer proof is staged. This leaves room for a genesis and a council in a transaction of 96 KiB.
    private static let inlineBytesMax = 64 << 10
    private static let tailBytesMax = 16 << 10
    /// Both keep a step below 2^24 gas.
    private static let uploadBytesMax = 3 * ProofStaging.chunkBytesMax
    private static let prepaymentMax: Gas = 16_000_000

    /// Nil if one transaction is enough, or if the proof costs more than any chain verifies.
    package init?(_ proof: FaultProof) {
        let (size, price) = (proof.rlp.count, ProofStaging.price(of: proof))
        guard size > Self.inlineBytesMax || proof.verificationGas(ofBytes: size) > ProofStaging.directGas,
            price.total <= ProofStaging.verificationGasMax
        else { return nil }
        (encoded, id, prepaid) = (proof.rlp, proof.id, price.prepaid)
    }

    /// The end of the proof. It is sent only in the last transaction, so that nobody can copy the proof before.
    package var tail: Bytes { Bytes(encoded.suffix(Self.tailBytesMax)) }

    /// Names the session without revealing the proof's hash.
    package func key(of sender: Address) -> Hash32 { RangerCommitment.hash(of: id, by: sender) }

    /// The call data of the next upload or prepayment. Nil if only the last transaction is left.
    package func nextStep(of sender: Address, in session: StagingSession) -> Bytes? {
        let (key, head) = (key(of: sender), encoded.dropLast(Self.tailBytesMax))
        let rest = head.dropFirst(Int(session.chunkCount) * ProofStaging.chunkBytesMax)
        if !rest.isEmpty {
            return ProofStaging.upload.data((key, session.chunkCount, Bytes(rest.prefix(Self.uploadBytesMax))))
        }
        guard session.prepaid < prepaid else { return nil }
        return ProofStaging.prepay.data((key, min(prepaid, session.prepaid + Self.prepaymentMax)))
    }
}
