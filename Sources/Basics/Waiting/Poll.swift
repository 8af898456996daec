/// Sleeps, and returns early if the task is cancelled. Only code whose purpose is a delay or a rate may call it.
package func pause(_ duration: Duration) async {
    // The one asynchronous sleep in the program: timeouts and `Poll` are built on it.
    do { try await Task.sleep(for: duration) } catch { precondition(error is CancellationError) }
}

/// Paces a loop that checks something that sends no events, such as a process, a port or a file.
package struct Poll: Sendable {
    private let interval: Duration
    private let start: ContinuousClock.Instant = .now
    private let end: ContinuousClock.Instant?
    private static let firstCheck: Duration = .milliseconds(2)

    /// - Parameter timeout: Nil to continue until the task is cancelled.
    package init(every interval: Duration, atMost timeout: Duration? = nil) {
        (self.interval, end) = (interval, timeout.map { .now + $0 })
    }

    /// Waits for one interval. Returns false after the timeout, or if the task is cancelled.
    package func next() async -> Bool { await wait(interval) }

    /// The same for a condition that may hold soon. The first checks come earlier, so that waiting for a check adds at
    /// most a quarter to the time that the condition takes.
    package func nextCheck() async -> Bool { await wait(min(interval, max(Self.firstCheck, (.now - start) / 4))) }

    private func wait(_ duration: Duration) async -> Bool {
        if let end, .now >= end { return false }
        await pause(duration)
        return !Task.isCancelled
    }

    /// Returns whether the condition has become true.
    package func until<Failure>(_ condition: () async throws(Failure) -> Bool) async throws(Failure) -> Bool {
        while try await !condition() {
            guard await nextCheck() else { return false }
        }
        return true
    }
}
