import Synchronization

/// Who waits for blocks to reach the disk. They wait for nothing else: behind an append the ledger's thread may have seconds
/// of other work.
final class AppendWatch: Sendable {
    private struct State {
        var ordered: Int = 0
        var settled: Int = 0
        /// Each with the number of appends that were ordered before it: ascending. Their callers are limited, and one who
        /// finds nothing ordered does not wait.
        var waiting: [(after: Int, work: @Sendable () -> Void)] = []
    }

    private let state: Mutex<State> = Mutex(State())

    /// Notes that a block is to be appended.
    ///
    /// - Returns: Its number, for `settle`.
    func order() -> Int {
        state.withLock { state in
            state.ordered += 1
            return state.ordered
        }
    }

    /// The appends up to this number are on disk, or have failed for good.
    func settle(through number: Int) {
        state.withLock { state in
            state.settled = number
            let due = state.waiting.prefix { $0.after <= number }.count
            for waiter in state.waiting[..<due] { waiter.work() }
            state.waiting.removeFirst(due)
        }
    }

    /// Runs `work` once all that was ordered by now is settled, in the order of the calls.
    ///
    /// - Parameter work: Runs under a lock, on this thread or the ledger's: it only hands something on.
    func whenSettled(_ work: @escaping @Sendable () -> Void) {
        state.withLock { state in
            if state.settled == state.ordered { work() } else { state.waiting.append((state.ordered, work)) }
        }
    }
}
