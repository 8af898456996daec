package import CourtAgents
import Primitives
package import Simulator
import Synchronization

/// Computes each job at once, and releases its result after a seeded delay of virtual time.
package final class SimulatedJobRunner: JobRunner {
    private struct Job<Value: Sendable>: BackgroundJob {
        let runner: SimulatedJobRunner
        let value: Value
        let start, duration: Duration

        func poll() -> (value: Value, duration: Duration)? { runner.now >= start + duration ? (value, duration) : nil }

        /// The work is done already.
        func cancel() {}
    }

    private let state: Mutex<(now: Duration, generator: SeededGenerator)>
    private static let delayMillisecondsMax: UInt64 = 600

    package init(seed: Seed) { state = Mutex((.zero, SeededGenerator(seed: seed.value ^ 0x10b5))) }

    package var now: Duration { state.withLock { $0.now } }

    package func advance(by duration: Duration) { state.withLock { $0.now += duration } }

    package func start<Value: Sendable>(_ kind: JobKind, _ work: @escaping @Sendable () -> Value) -> any BackgroundJob<
        Value
    > {
        let delay = state.withLock { $0.generator.chance(50) ? 0 : $0.generator.pick(1...Self.delayMillisecondsMax) }
        return Job(runner: self, value: work(), start: now, duration: .milliseconds(delay))
    }
}
