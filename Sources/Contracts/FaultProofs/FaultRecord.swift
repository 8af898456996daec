public import Chain
public import Primitives

/// A fault as a node keeps it: what was proven, the proof, and since when it is known here.
public struct FaultRecord: Hashable, Sendable {
    /// keccak(rlp(proof)).
    public let id: Hash32
    public let fault: ProvenFault
    /// rlp(FaultProof), as `node verify-fault` reads it.
    public let proof: Bytes
    /// Milliseconds since 1970 when this node first saw it.
    public let firstSeenMilliseconds: UInt64
    /// A copy of the signed records behind the proof's era, because a later rollback deletes them from the chain.
    public var authority: RecoveryAuthority = .empty
    /// Whether the node knew of an injection that has ordered it. Nodes keep only their latest injections.
    public var isInjected: Bool = false
}

extension FaultRecord {
    public init(_ proof: FaultProof, showing fault: ProvenFault, firstSeenMilliseconds: UInt64) {
        self.init(id: proof.id, fault: fault, proof: proof.rlp, firstSeenMilliseconds: firstSeenMilliseconds)
    }
}
