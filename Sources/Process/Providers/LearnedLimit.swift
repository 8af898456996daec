/// Finds by bisection how many calls or blocks a provider accepts in one request.
package struct LearnedLimit: Sendable {
    private let ceiling: UInt64
    /// The largest size that is known to work.
    package private(set) var accepted: UInt64 = 0
    /// The smallest size that was refused. It is always above `accepted`.
    private var refused: UInt64?
    private var successes: Int = 0
    /// After this many requests of the full size, a larger one is tried, because a refusal may have had another cause.
    private var trialInterval: Int = 16

    private static let trialIntervalMax: Int = 1_024
    /// The search ends when it could gain less than one part in this many.
    private static let precision: UInt64 = 8

    package init(atMost ceiling: UInt64 = .max) { self.ceiling = ceiling }

    /// The size of the next request.
    package var size: UInt64 {
        guard let refused else { return ceiling }
        let gap: UInt64 = refused - accepted
        return max(1, min(ceiling, gap <= accepted / Self.precision ? accepted : accepted + gap / 2))
    }

    package mutating func accept(_ count: UInt64) {
        if count >= size { successes += 1 }
        guard let known = refused else { return accepted = max(accepted, count) }
        // A request that began before the refusal says nothing against it.
        guard count < known else { return }
        accepted = max(accepted, count)
        guard successes >= trialInterval else { return }
        (refused, successes, trialInterval) = (nil, 0, min(2 * trialInterval, Self.trialIntervalMax))
    }

    /// Afterwards `size` is below `count`, unless that is 1.
    package mutating func refuse(_ count: UInt64) {
        guard count > 1 else { return }
        if accepted >= count { accepted = 0 }
        (refused, successes) = (min(refused ?? count, count), 0)
    }
}
