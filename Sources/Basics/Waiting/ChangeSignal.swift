import Synchronization

/// Wakes the tasks that wait for something to change. Its owner limits how many there are.
package final class ChangeSignal: Sendable {
    private struct State {
        var count: UInt64 = 0
        var tickets: UInt64 = 0
        var waiting: [UInt64: CheckedContinuation<Void, Never>] = [:]
    }

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    /// The number of changes so far. Read it before checking a condition, and pass it to `wait(beyond:atMost:)`.
    package var count: UInt64 { state.withLock { $0.count } }

    package func notify() {
        let woken: [UInt64: CheckedContinuation<Void, Never>] = state.withLock { state in
            state.count += 1
            defer { state.waiting = [:] }
            return state.waiting
        }
        for continuation in woken.values { continuation.resume() }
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
        var timer: Task<Void, Never>?
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let isWaiting: Bool = state.withLock { state in
                    guard state.count == seen, !Task.isCancelled else { return false }
                    state.waiting[ticket] = continuation
                    return true
                }
                guard isWaiting else { return continuation.resume() }
                guard let timeout else { return }
                timer = Task {
                    await pause(timeout)
                    release(ticket)
                }
            }
        } onCancel: {
            release(ticket)
        }
        timer?.cancel()
    }

    private func release(_ ticket: UInt64) { state.withLock { $0.waiting.removeValue(forKey: ticket) }?.resume() }
}
