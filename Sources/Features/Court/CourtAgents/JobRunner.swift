/// Runs an agent's long computations, so that its loop keeps answering challenges meanwhile.
///
/// The daemon uses threads. The simulator computes inline, and releases the result after a seeded delay.
package protocol JobRunner: Sendable {
    /// Returns without waiting for `work`.
    func start<Value: Sendable>(_ kind: JobKind, _ work: @escaping @Sendable () -> Value) -> any BackgroundJob<Value>
}

package enum JobKind: Sendable {
    /// Solves a task. These jobs run one after the other.
    case solving
    /// Checks a claim or computes a move. It must start at once, because a challenge period is running.
    case dispute
}

/// A computation that a `JobRunner` has accepted.
package protocol BackgroundJob<Value>: Sendable {
    associatedtype Value: Sendable

    /// The result and the time that it took to compute, or nil if the job has not finished.
    func poll() -> (value: Value, duration: Duration)?
    /// A job that has not started will never run. One that is running cannot be interrupted.
    func cancel()
}
