import Waiting

/// The source of time for retries and failover. Tests use a virtual one, which does not depend on the machine's load.
package protocol UpstreamClock: Sendable {
    var now: ContinuousClock.Instant { get }
    /// Returns early if the task is cancelled.
    func wait(_ duration: Duration) async
}

package struct RealUpstreamClock: UpstreamClock {
    package init() {}

    package var now: ContinuousClock.Instant { .now }

    // Callers back off from other people's servers.
    package func wait(_ duration: Duration) async { await pause(duration) }
}
