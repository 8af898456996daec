import Synchronization

/// Wakes the tasks that wait for something to change. Its owner limits how many there are.
package final class ChangeSignal: Sendable {
    private struct Waiter {
        let continuation: CheckedContinuation<Void, Never>
        let deadline: ContinuousClock.Instant?
    }

    private struct State {
        var count: UInt64 = 0
        var tickets: UInt64 = 0
        var waiting: [UInt64: Waiter] = [:]
        /// When the timers end, the earliest last. Most waits end long before their timeout, so they share timers.
        var alarms: [ContinuousClock.Instant] = []

        /// Returns whether a timer has to be started for this deadline.
        mutating func addAlarm(at deadline: ContinuousClock.Instant) -> Bool {
            guard alarms.last.map({ deadline < $0 }) ?? true else { return false }
            alarms.append(deadline)
            return true
        }
    }

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    /// The number of changes so far. Read it before checking a condition, and pass it to `wait(beyond:atMost:)`.
    package var count: UInt64 { state.withLock { $0.count } }

    package func notify() {
        let woken: [UInt64: Waiter] = state.withLock { state in
            state.count += 1
            defer { state.waiting = [:] }
            return state.waiting
        }
        for waiter in woken.values { waiter.continuation.resume() }
    }

    /// Checks the condition now and after each change.
    ///
    /// - Returns: False if the time ran out or the task was cancelled first.
    package func wait<Failure>(
        atMost timeout: Duration? = nil, until condition: () async throws(Failure) -> Bool
    ) async throws(Failure) -> Bool {
        let end: ContinuousClock.Instant? = timeout.map { .now + $0 }
        while true {
            let seen: UInt64 = count
            if try await condition() { return true }
            let rest: Duration? = end.map { $0 - .now }
            guard rest.map({ $0 > .zero }) ?? true, !Task.isCancelled else { return false }
            await wait(beyond: seen, atMost: rest)
        }
    }

    /// Returns once `count` differs from `seen`, after the timeout, or on cancellation.
    package func wait(beyond seen: UInt64, atMost timeout: Duration?) async {
        let ticket: UInt64 = state.withLock { state in
            state.tickets += 1
            return state.tickets
        }
        let deadline: ContinuousClock.Instant? = timeout.map { .now + $0 }
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let (isWaiting, needsTimer): (Bool, Bool) = state.withLock { state in
                    guard state.count == seen, !Task.isCancelled else { return (false, false) }
                    state.waiting[ticket] = Waiter(continuation: continuation, deadline: deadline)
                    return (true, deadline.map { state.addAlarm(at: $0) } ?? false)
                }
                if !isWaiting { continuation.resume() }
                if needsTimer, let deadline { startTimer(until: deadline) }
            }
        } onCancel: {
            state.withLock { $0.waiting.removeValue(forKey: ticket) }?.continuation.resume()
        }
    }

    private func startTimer(until alarm: ContinuousClock.Instant) {
        Task.detached { [weak self] in
            await pause(alarm - .now)
            self?.releaseExpired(at: alarm)
        }
    }

    private func releaseExpired(at alarm: ContinuousClock.Instant) {
        let now: ContinuousClock.Instant = max(.now, alarm)
        let (expired, next): ([Waiter], ContinuousClock.Instant?) = state.withLock { state in
            state.alarms.removeAll { $0 == alarm }
            let expired: [UInt64: Waiter] = state.waiting.filter { $1.deadline.map { $0 <= now } ?? false }
            for ticket in expired.keys { state.waiting[ticket] = nil }
            let next: ContinuousClock.Instant? = state.waiting.values.compactMap(\.deadline).min()
            return (Array(expired.values), next.flatMap { state.addAlarm(at: $0) ? $0 : nil })
        }
        for waiter in expired { waiter.continuation.resume() }
        if let next { startTimer(until: next) }
    }
}
