// What follows from a fault's row.
extension FaultKind {
    public static let builtIn: [FaultKind] = allCases.filter { $0 != .custom }
    /// Seeds draw from this list, so it never changes.
    public static let withoutBlobs: [FaultKind] = builtIn.prefix { $0 != .censorship }.filter { !$0.needsBlobs }

    /// Later rounds are not worth waiting for: each takes twice as long as the one before.
    public static let roundMax: UInt64 = 4

    public var levels: [FaultLevel] { row.levels }
    public var proofs: [FaultRow.ProofSort] { row.proofs }
    public var isProvable: Bool { !proofs.isEmpty }

    /// A block whose blob is withheld is valid, so sealing it is the level `availability`.
    public func level(requestedAs level: FaultLevel) -> FaultLevel {
        level == .sealed && withholdsBlob ? .availability : level
    }

    /// Whether its block is valid, but the proposer does not deliver the block's real blob.
    public var withholdsBlob: Bool { levels.contains(.availability) }
    public var needsBlobs: Bool { row.requires == .blobs || row.requires == .blobSender }

    /// The rounds in which it can occur, the default first. In round 0 there is nothing to justify.
    public var rounds: ClosedRange<UInt64> {
        row.duration != .round ? 0...0 : (self == .unjustifiedProposal ? 1 : 0)...Self.roundMax
    }

    /// Whether the proposer of its round commits it, alone or as the first of several.
    public var isByProposer: Bool { row.author == .proposer || row.author == .liars }

    /// Whether consensus must really reach its round.
    public var needsItsRound: Bool { self != .unjustifiedProposal && self != .wrongProposer }
}
