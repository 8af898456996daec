/// How long a round may take before its validators ask for the next one.
public struct TimeoutPolicy: Sendable, Hashable {
    /// Time that a proposal, its execution and two rounds of votes may take in round 0.
    public let base: Duration
    /// No round waits longer: uncapped doubling reached 4,096 s in other implementations (consensus.md 15).
    public let cap: Duration

    public static let capDefault: Duration = .seconds(10)
    public static let baseMin: Duration = .milliseconds(500)

    public init(base: Duration, cap: Duration = Self.capDefault) {
        precondition(base > .zero && cap >= base, "timeouts are positive and the cap is not below the base")
        self.base = base
        self.cap = cap
    }

    /// - Parameter base: By default half a block period and at least `baseMin`, so that one dead proposer costs less than
    ///   two periods.
    public init(blockTime: Duration, base: Duration? = nil) {
        let base = base ?? max(Self.baseMin, blockTime / 2)
        self.init(base: base, cap: max(base, Self.capDefault))
    }

    /// A round waits at most so long for the execution of its own proposal beyond its timeout: more than any legal
    /// block takes, so that only a lost answer ends the wait.
    public static let overtimeMax: Duration = .seconds(120)

    /// A validator ahead of the others waits for them so many more timeouts: not for ever, since their messages may be lost.
    public static let roundsAwaited = 3

    /// The link delay from which even the longest round times out. A proposal and then its prepare votes must arrive
    /// within the round, whereas commits also count later.
    public var stallingDelay: Duration { cap / 2 }

    /// `base` doubled with each round, up to `cap`; more where `work` needs it.
    ///
    /// - Parameter work: How long building or executing a block has taken lately: a round has to fit both.
    public func timeout(of round: UInt64, work: Duration = .zero) -> Duration {
        let first = max(base, work * 2)
        let cap = max(cap, first * 2)
        var timeout = first
        for _ in 0..<min(round, 32) {
            timeout = timeout * 2
            if timeout >= cap { return cap }
        }
        return min(timeout, cap)
    }
}
