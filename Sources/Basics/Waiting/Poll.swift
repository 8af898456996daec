/// Sleeps, and returns early if the task is cancelled. Only code whose purpose is a delay or a rate may call it.
package func pause(_ duration: Duration) async {
    // The one asynchronous sleep in the program: timeouts and `Poll` are built on it.
    do { try await Task.sleep(for: duration) } catch { precondition(error is CancellationError) }
}

/// Paces a loop that checks something that sends no events, such as a process, a port or a file.
package struct Poll: Sendable {
    private let interval: Duration
    private let end: ContinuousClock.Instant?

    /// - Parameter timeout: Nil to continue until the task is cancelled.
    package init(every interval: Duration, atMost timeout: Duration? = nil) {
        (self.interval, end) = (interval, timeout.map { .now + $0 })
    }

    /// Waits for the next check. Returns false after the timeout, or if the task is cancelled.
    package func next() async -> Bool {
        if let end, .now >= end { return false }
        await pause(interval)
        return !Task.isCancelled
    }

    /// Returns whether the condition has become true.
    package func until<Failure>(_ condition: () async throws(Failure) -> Bool) async throws(Failure) -> Bool {
        while try await !condition() {
            guard await next() else { return false }
        }
        return true
    }
}
