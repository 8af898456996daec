/// Decides whether failed calls are repeated, and after how long. Each request uses up a copy.
package struct RetryPolicy: Sendable {
    package var causes: Set<ProviderTrouble> = [.throttled, .temporary, .lagging, .unknown]
    private var budget: Int
    private var delay: Duration
    private let delayMax: Duration
    private var timeout: Duration?

    /// Throttling is normal on a free plan, so it is retried this many times as often as a failure.
    private static let throttledFactor: Int = 4
    /// Without a timeout, a longer `Retry-After` is cut to this.
    private static let pauseMax: Duration = .seconds(10)
    private static let backoffMax: Duration = .seconds(2)

    package init(retries: Int, backoff: Duration) {
        (budget, delay, delayMax) = (retries * Self.throttledFactor, backoff, max(backoff, Self.backoffMax))
    }

    /// Retries any number of times, but not after the timeout.
    package init(within timeout: Duration, backoff: Duration) {
        self.init(retries: .max / Self.throttledFactor, backoff: backoff)
        self.timeout = timeout
    }

    package func except(_ excluded: ProviderTrouble...) -> RetryPolicy {
        var policy: RetryPolicy = self
        policy.causes.subtract(excluded)
        return policy
    }

    /// The time to wait before the next attempt, or nil to give up.
    package mutating func nextDelay(isThrottled: Bool, retryAfter: Duration?, elapsed: Duration) -> Duration? {
        budget -= isThrottled ? 1 : Self.throttledFactor
        guard budget >= 0 else { return nil }
        let wanted: Duration = max(delay, retryAfter ?? .zero)
        delay = min(delay * 2, delayMax)
        guard let timeout else { return min(wanted, Self.pauseMax) }
        return elapsed + wanted < timeout ? wanted : nil
    }
}
