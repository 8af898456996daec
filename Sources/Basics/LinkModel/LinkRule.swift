public import Primitives

/// How one link departs from a perfect one, in each direction.
public struct LinkRule: Hashable, Sendable {
    /// No connection lives, whichever end opens it.
    public var isCut: Bool
    /// Each frame arrives so much later, and up to `jitter` more. Frames keep their order.
    public var delay: Duration
    public var jitter: Duration
    public var lossPercent: UInt64

    /// The limit of `delay` and `jitter` together.
    public static let delayMax: Duration = .seconds(60)

    public init(isCut: Bool = false, delay: Duration = .zero, jitter: Duration = .zero, lossPercent: UInt64 = 0) {
        (self.isCut, self.delay, self.jitter, self.lossPercent) = (isCut, delay, jitter, lossPercent)
    }

    /// Whether its values are within their limits.
    public var isPossible: Bool {
        delay >= .zero && jitter >= .zero && delay + jitter <= Self.delayMax && lossPercent <= 100
    }
}

/// One direction of a link. It has a generator of its own, so that traffic on other links does not change its draws.
public struct LinkDirection: Sendable {
    public let rule: LinkRule
    private var generator: SeededGenerator

    public init(_ rule: LinkRule, from sender: Address, to receiver: Address, seed: UInt64) {
        self.rule = rule
        generator = SeededGenerator(
            seed: seed ^ sender.word0 ^ sender.word1 &* 31 ^ receiver.word0 &* 17 ^ receiver.word1 &* 7)
    }

    /// Draws whether the next frame is lost.
    ///
    /// A connection's first frame never is, because that would cut the link. Nor is a vital one, without which the later
    /// frames would mean something else.
    public mutating func losesFrame(isFirst: Bool, isVital: Bool) -> Bool {
        !isFirst && !isVital && generator.chance(rule.lossPercent)
    }

    /// Draws the delay of the next frame.
    public mutating func nextDelay() -> Duration {
        guard rule.jitter > .zero else { return rule.delay }
        return rule.delay + .microseconds(generator.pick(0...UInt64(rule.jitter.microseconds)))
    }
}
