import Chain
import EconomyContracts
import FaultProofs
import NativeCalls
import Primitives

/// A fault that a ranger knows of, on its way to the chain.
struct ClaimableFind {
    let proof: Bytes
    let council: Bytes
    /// Set if a quorum is at fault and the proof needs several transactions.
    let staged: StagedProof?
    let accused: [CouncilMember]
    /// Whose hashes they have signed.
    let blocks: [Hash32]
    let fault: ProvenFault
    /// The block from which on it can be claimed; nil until the chain has its hash.
    var claimableFrom: Height?
    /// Blocks in which nothing came of it.
    var attempts: UInt64 = 0
    /// Whether a claim was on its way, and whether there is nothing left to win.
    var isSent = false
    var isOver = false
    /// Blocks to wait first.
    let patience: UInt64
    /// Whether it could be paid although the accused has nothing to lose.
    let mayBeDrill: Bool

    init(
        _ proof: FaultProof, showing fault: ProvenFault, judgedBy council: Council, isOwn: Bool, patience: UInt64
    ) {
        self.patience = patience
        staged = fault.isSealed ? StagedProof(proof) : nil
        mayBeDrill = isOwn && !fault.isSealed && fault.kind == .execution
        (self.proof, self.council) = (proof.rlp, council.rlp)
        (self.fault, blocks) = (fault, proof.accusedBlocks)
        accused = fault.guilty.compactMap { council.member($0) }
    }

    /// What the chain knew of it is gone.
    mutating func beginAgain() { (claimableFrom, attempts, isSent, isOver) = (nil, 0, false, false) }

    func isLike(_ other: ClaimableFind) -> Bool {
        let (own, new) = (fault, other.fault)
        return (own.era, own.height, own.kind, own.isSealed) == (new.era, new.height, new.kind, new.isSealed)
            && Set(accused).isSuperset(of: other.accused) && (staged == nil || other.staged != nil)
    }
}
