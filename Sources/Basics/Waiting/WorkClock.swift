import Synchronization

/// A clock for time limits that should not count waiting for another machine. It stops while any thread of the process
/// does so.
package enum WorkClock {
    private struct Stops {
        var waiters: Int = 0
        var since: ContinuousClock.Instant = .now
        var total: Duration = .zero
    }

    private static let stops: Mutex<Stops> = Mutex(Stops())
    /// Spares the lock to the many processes that never wait.
    private static let hasStopped: Atomic<Bool> = Atomic(false)

    package static var now: ContinuousClock.Instant {
        guard hasStopped.load(ordering: .relaxed) else { return .now }
        return stops.withLock { ($0.waiters > 0 ? $0.since : .now) - $0.total }
    }

    package static func stopped<Value, Failure>(during wait: () throws(Failure) -> Value) throws(Failure) -> Value {
        hasStopped.store(true, ordering: .relaxed)
        stops.withLock { stops in
            if stops.waiters == 0 { stops.since = .now }
            stops.waiters += 1
        }
        defer {
            stops.withLock { stops in
                stops.waiters -= 1
                if stops.waiters == 0 { stops.total += .now - stops.since }
            }
        }
        return try wait()
    }
}
