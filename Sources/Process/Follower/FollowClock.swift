import Waiting

/// The follower's source of time. Tests use a virtual one, so that their timeouts do not depend on the machine's load.
protocol FollowClock: Sendable {
    var now: ContinuousClock.Instant { get }
    /// Returns early if the task is cancelled.
    func wait(_ duration: Duration) async
}

struct RealFollowClock: FollowClock {
    var now: ContinuousClock.Instant { .now }

    func wait(_ duration: Duration) async { await pause(duration) }
}
