import Synchronization

/// A value that is computed at its first use, on any thread.
package final class Lazy<Value: Sendable>: Sendable {
    private let compute: @Sendable () -> Value
    private let known: Mutex<Value?> = Mutex(nil)

    package init(_ compute: @escaping @Sendable () -> Value) { self.compute = compute }

    package var value: Value {
        known.withLock { known in
            if let known { return known }
            let value: Value = compute()
            known = value
            return value
        }
    }
}
