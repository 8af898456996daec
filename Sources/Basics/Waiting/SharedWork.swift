import Synchronization

/// Lets concurrent callers share the runs of one expensive operation. At most one run is active, and one is queued.
package final class SharedWork<Value: Sendable>: Sendable {
    private struct State {
        var latest: Task<Value, Never>?
        var isQueued: Bool = false
    }

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    /// The result of a run that starts after this call, so it reflects everything that the caller has done before.
    package func result(of work: @escaping @Sendable () async -> Value) async -> Value {
        let run: Task<Value, Never> = state.withLock { state in
            if state.isQueued, let queued = state.latest { return queued }
            let next: Task<Value, Never> = Task { [active = state.latest] in
                _ = await active?.value
                self.state.withLock { $0.isQueued = false }
                return await work()
            }
            state = State(latest: next, isQueued: true)
            return next
        }
        return await run.value
    }
}
