internal import Dispatch
internal import Synchronization

/// A computation on a thread that serves no event loop. Nobody waits for it: its owner looks whether it is done.
final class Chore<Value: Sendable>: Sendable {
    private let outcome = Mutex<Value?>(nil)

    /// A chore that is let go of before its turn is not done.
    init(on queue: DispatchQueue, _ work: @escaping @Sendable () -> Value) {
        queue.async { [weak self] in
            guard let self else { return }
            let value = work()
            outcome.withLock { $0 = value }
        }
    }

    var value: Value? { outcome.withLock { $0 } }
}
