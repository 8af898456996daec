public import Chain
public import Consensus
public import Primitives

/// The council and the committee that seal one height.
public struct Sealers: Sendable {
    public let council: Council
    public let committee: Committee

    public init(council: Council, committee: Committee) {
        (self.council, self.committee) = (council, committee)
    }
}

/// The rounds of one height as one node saw them.
public struct HeightSummary: Sendable {
    public let height: Height
    public let isSealed: Bool
    /// By round, ascending.
    public let rounds: [RoundSummary]

    public init(height: Height, isSealed: Bool, rounds: [RoundSummary]) {
        (self.height, self.isSealed, self.rounds) = (height, isSealed, rounds)
    }

    /// The round the node is in, or in which the block was sealed.
    public var currentRound: UInt64 { rounds.last?.round ?? 0 }
}
