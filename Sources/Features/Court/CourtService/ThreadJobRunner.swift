import CourtAgents
import Dispatch
import Synchronization

/// Runs an agent's jobs on threads that serve no event loop.
struct ThreadJobRunner: JobRunner {
    private let solverQueue = DispatchQueue(label: "solver")

    func start<Value: Sendable>(_ kind: JobKind, _ work: @escaping @Sendable () -> Value) -> any BackgroundJob<Value> {
        // A new queue gets a thread at once, however few cores there are.
        ThreadJob(on: kind == .solving ? solverQueue : DispatchQueue(label: "dispute"), work)
    }
}

private final class ThreadJob<Value: Sendable>: BackgroundJob {
    private let result = Mutex<(value: Value, duration: Duration)?>(nil)
    private let isCancelled = Atomic(false)

    /// A job that is released before its turn does not run either.
    init(on queue: DispatchQueue, _ work: @escaping @Sendable () -> Value) {
        queue.async { [weak self] in
            guard let self, !isCancelled.load(ordering: .relaxed) else { return }
            let start = ContinuousClock.now
            let value = work()
            result.withLock { $0 = (value, .now - start) }
        }
    }

    func poll() -> (value: Value, duration: Duration)? { result.withLock { $0 } }
    func cancel() { isCancelled.store(true, ordering: .relaxed) }
}
