import Synchronization

/// Wakes the tasks that wait for the head to move. Each is a request, so `RPCLimits.requestsWaitingMax` limits them.
package final class HeadSignal: Sendable {
    private struct State {
        var moves: UInt64 = 0
        var tickets: UInt64 = 0
        var waiting: [UInt64: CheckedContinuation<Void, Never>] = [:]
    }

    private let state = Mutex(State())

    /// How often the head has moved. Read it before checking a condition, and pass it to `wait`.
    package var moves: UInt64 { state.withLock { $0.moves } }

    func headMoved() {
        let woken = state.withLock { state in
            state.moves += 1
            defer { state.waiting = [:] }
            return state.waiting.values
        }
        for continuation in woken { continuation.resume() }
    }

    /// Returns once the head has moved more than `moves` times, or after `timeout`.
    package func wait(beyond moves: UInt64, atMost timeout: Duration) async {
        let ticket = state.withLock { state in
            state.tickets += 1
            return state.tickets
        }
        var timer: Task<Void, Never>?
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let hasMoved = state.withLock { state in
                if state.moves == moves { state.waiting[ticket] = continuation }
                return state.moves != moves
            }
            guard !hasMoved else { return continuation.resume() }
            timer = Task {
                // It is cancelled only after the waiting task was woken.
                try? await Task.sleep(for: timeout)
                state.withLock { $0.waiting.removeValue(forKey: ticket) }?.resume()
            }
        }
        timer?.cancel()
    }
}
