package import ABI
import Chain
import Crypto
package import Primitives

/// The interface and the limits of staging, which Rangers and ChainRegistry share
/// (Sources/Contracts/FaultProofs/README.md).
package enum ProofStaging {
    package static let upload = ABIMethod<(Hash32, UInt64, Bytes), Void>.nonpayable(
        "uploadProof", "key", "firstChunk", "data")
    package static let prepay = ABIMethod<(Hash32, UInt64), Void>.nonpayable("prepayProof", "key", "total")
    package static let verify = ABIMethod<(Hash32, Bytes), Void>.nonpayable("verifyStaged", "key", "statement")
    package static let rejected = ContractEvent<Address, Hash32, Bytes>(
        "ProofRejected", .indexed("sender"), .plain("key"), .plain("revertData"))

    /// Uploading one chunk fits into a block of the lowest gas limit that a council can vote for.
    static let chunkBytesMax = 17 << 10
    /// Enough for any proof that `BlockBounds` allow, and for any `OversizeEvidence`. Few enough for the witness of the
    /// block that reads them.
    static let chunksMax = 632
    static let tailBytesMax = 8 << 10
    /// Every pool and every child chain takes a transaction with a statement of this size.
    static let statementBytesMax = 64 << 10
    /// The price of a byte of code (Yellow Paper, G_codedeposit). Storing it takes little time, so it counts as prepaid.
    static let byteGas: Gas = 200
    /// A block verifies one staged proof, so taking that place must not be cheap. The maximum covers any block that
    /// `BlockBounds` allow, with the senders of `Block.transactionsMax` transactions.
    static let verificationGas: ClosedRange<Gas> = 10_000_000...(1 << 30)

    /// What a contract may need to act on a verified proof.
    static func verdictGas(guiltyCount: Int) -> Gas { 600_000 + 200_000 * Gas(guiltyCount) }

    /// A chunk is stored as code, after a STOP.
    static func code(ofChunk chunk: ArraySlice<UInt8>) -> Bytes { [0] + chunk }
}

/// How far one sender has come with one proof. Only that sender can change it.
struct StagingSession: Hashable, Sendable {
    var chunkCount: UInt64
    var prepaid: Gas
    /// Whether the proof was verified, with any result.
    var isClosed: Bool
    /// Commits to the code hashes of the chunks.
    var digest: Hash32
    /// The block of the last upload.
    var uploadedAt: Height

    static let slotCount = 5

    /// The slots of the contract that hold `words`.
    static func slots(of sender: Address, key: Hash32) -> [UInt256] {
        let first = UInt256(keccak256(Bytes("firetower/staging-session".utf8) + sender.bytes + key.bytes))
        return (0..<UInt64(slotCount)).map { first &+ UInt256($0) }
    }

    static func digest(_ digest: Hash32, adding chunk: Hash32) -> Hash32 { keccak256(digest.bytes + chunk.bytes) }

    init(words: [UInt256]) {
        (chunkCount, prepaid, isClosed) = (words[0].truncatedToUInt64, words[1].truncatedToUInt64, !words[2].isZero)
        (digest, uploadedAt) = (words[3].hash, words[4].truncatedToUInt64)
    }

    var words: [UInt256] {
        [UInt256(chunkCount), UInt256(prepaid), isClosed ? 1 : 0, UInt256(digest), UInt256(uploadedAt)]
    }
}
