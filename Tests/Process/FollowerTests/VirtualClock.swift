import ChainClient
import Synchronization

/// A clock that advances only when the follower waits.
final class VirtualClock: UpstreamClock {
    private let start = ContinuousClock.now
    private let waited = Mutex(Duration.zero)

    var elapsed: Duration { waited.withLock(\.self) }
    var now: ContinuousClock.Instant { start + elapsed }

    func wait(_ duration: Duration) async { waited.withLock { $0 += duration } }
}
