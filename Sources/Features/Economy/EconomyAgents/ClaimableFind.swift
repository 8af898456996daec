import Chain
import EconomyContracts
import FaultProofs
import NativeCalls
import Primitives

/// A fault that a ranger knows of, on its way to the chain.
struct ClaimableFind {
    let proof: FaultProof
    let council: Council
    /// Set by `prepare` if the proof is about a block and the chain takes staged proofs.
    private(set) var staged: StagedProof?
    private var isPrepared = false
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
        if isOwn, !fault.isSealed, case .execution(let evidence) = proof.evidence {
            mayBeDrill = evidence.block.transactions.isEmpty
        } else {
            mayBeDrill = false
        }
        (self.proof, self.council) = (proof, council)
        (self.fault, blocks) = (fault, proof.accusedBlocks)
        accused = fault.guilty.compactMap { council.member($0) }
    }

    /// The hash that the ranger commits to.
    var id: Hash32 { staged?.id ?? proof.id }

    mutating func prepare(for genesis: Genesis) {
        guard !isPrepared, genesis.rules.hasStagedProofs else { return }
        (staged, isPrepared) = (StagedProof(proof, of: genesis, judgedBy: council, isOwnChain: true), true)
    }

    /// A proof against one transaction is usually much cheaper to claim.
    private var isAgainstWholeBlock: Bool { if case .execution = proof.evidence { true } else { false } }

    /// What the chain knew of it is gone.
    mutating func beginAgain() { (claimableFrom, attempts, isSent, isOver) = (nil, 0, false, false) }

    func isLike(_ other: ClaimableFind) -> Bool {
        let (own, new) = (fault, other.fault)
        return (own.era, own.height, own.kind, own.isSealed) == (new.era, new.height, new.kind, new.isSealed)
            && Set(accused).isSuperset(of: other.accused)
            && (!own.isSealed || !isAgainstWholeBlock || other.isAgainstWholeBlock)
    }
}
