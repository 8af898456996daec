public import Primitives

/// The block of the oldest `evm_snapshot` that is still valid. Pruning keeps its state.
public struct SnapshotHold: Hashable, Sendable {
    public let height: Height
    /// The number of the era in which the snapshot was taken.
    public let era: UInt64

    public init(height: Height, era: UInt64) { (self.height, self.era) = (height, era) }

    /// A snapshot can be reused until a later rollback discards its block.
    package func isValid(in eras: Eras) -> Bool { eras.recovery(at: height)?.era ?? 0 <= era }

    /// A hold that keeps all that either keeps, for at least as long.
    package func merged(with other: SnapshotHold?) -> SnapshotHold {
        SnapshotHold(height: min(height, other?.height ?? .max), era: max(era, other?.era ?? 0))
    }
}

extension SnapshotHold: RLPCodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(height)
            list.append(era)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        (height, era) = try (list.uint64(), list.uint64())
        try list.finish()
    }
}
