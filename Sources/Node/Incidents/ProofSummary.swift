public import FaultProofs
public import Primitives

/// A proven fault as a node lists it, without the evidence.
public struct ProofSummary: Sendable, Hashable {
    public let id: Hash32
    public let kind: FaultProof.Kind
    public let rule: String
    public let era: UInt64
    public let height: Height
    public let block: Hash32
    public let guilty: [Address]
    /// Whether it convicts the quorum that has sealed the block.
    public var isSealed: Bool = false
    public var headline: String = ""
    public var expected: String = ""
    public var found: String = ""
    /// Whether a rollback has discarded its height.
    public var isDiscarded: Bool = false

    public init(
        id: Hash32, kind: FaultProof.Kind, rule: String, era: UInt64, height: Height, block: Hash32, guilty: [Address]
    ) {
        (self.id, self.kind, self.rule, self.era) = (id, kind, rule, era)
        (self.height, self.block, self.guilty) = (height, block, guilty)
    }
}
