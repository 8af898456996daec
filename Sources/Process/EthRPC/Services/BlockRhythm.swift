/// How to tell a chain that goes on from one that stands still.
public struct BlockRhythm: Sendable {
    /// The usual time between two blocks; without transactions, where they make blocks.
    public let period: Duration
    /// How old the newest block may be: some periods, and some rounds that lead to nothing.
    public let ageMax: Duration
    /// The first round of a height that nobody gets to while the chain goes on.
    public let roundMax: UInt64
    /// How long the first round of a height may take.
    public var roundTimeout = Duration.seconds(1)
    /// Milliseconds of the Unix epoch, now.
    public let clock: @Sendable () -> UInt64

    public init(period: Duration, ageMax: Duration, roundMax: UInt64, clock: @escaping @Sendable () -> UInt64) {
        (self.period, self.ageMax, self.roundMax, self.clock) = (period, ageMax, roundMax, clock)
    }

    /// Why the chain stands still, in one sentence; nil where it goes on.
    ///
    /// - Parameters:
    ///   - since: When it became the head, in seconds of the Unix epoch: when it was made, or when the chain went back.
    ///   - round: The round of the next height, where it is known.
    package func standstill(after height: UInt64, since timestamp: UInt64, round: UInt64?) -> String? {
        let now = clock() / 1_000
        let age = Duration.seconds(now > timestamp ? now - timestamp : 0)
        let isLate = round.map { $0 >= roundMax } ?? false
        guard age > ageMax || isLate else { return nil }
        let rounds = round.map { "; block \(height + 1) is in round \($0)" } ?? ""
        return "the chain has stalled: no new block for \(age.goText) after block \(height), expected one every "
            + "\(period.goText)\(rounds)"
    }
}
