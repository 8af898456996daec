@unsafe @preconcurrency internal import Dispatch
internal import Synchronization

#if canImport(Glibc)
    internal import Glibc
#else
    internal import Darwin
#endif

/// The signal that came before Dispatch listened; 0: none.
private let earlySignal = Atomic<Int32>(0)

/// Ctrl-C (SIGINT) and SIGTERM as something to wait for. Before and afterwards they end the process.
public final class StopSignals: Sendable {
    private typealias Action = @convention(c) (Int32) -> Void

    private static let names = [SIGINT: "interrupted", SIGTERM: "terminated"]
    /// What Dispatch does on each signal. It arranges that only for the first source in a process.
    private static let actions = Mutex<[Int32: Action]>([:])

    private let heard: AsyncStream<String>
    private let end: AsyncStream<String>.Continuation
    private let sources: [any DispatchSourceSignal]

    public init() {
        let (heard, end) = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingOldest(1))
        (self.heard, self.end) = (heard, end)
        sources = Self.names.map { number, name in
            // The default action would end the process before it can put the terminal right, or end what it started.
            // Dispatch takes a moment until it listens; what comes before that must not be lost.
            signal(number) { earlySignal.store($0, ordering: .relaxed) }
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler { end.yield(name) }
            source.setRegistrationHandler {
                if let action = Self.actions.withLock({ $0[number] }) { signal(number, action) }
                let isEarly = earlySignal.compareExchange(expected: number, desired: 0, ordering: .relaxed).exchanged
                if isEarly { end.yield(name) }
            }
            source.resume()
            return source
        }
    }

    /// Waits for the first signal, or for `stop`.
    public func first() async -> String {
        for await name in heard { return name }
        return "ended"
    }

    /// Listens no longer.
    func stop() {
        for source in sources { source.cancel() }
        for number in Self.names.keys {
            let action = signal(number, SIG_DFL)
            Self.actions.withLock { $0[number] = action }
        }
        end.finish()
    }
}

/// Runs `body` and cancels it on Ctrl-C (SIGINT) or SIGTERM; returns when it has ended.
public func untilInterrupted<Value: Sendable>(_ body: @Sendable @escaping () async -> Value) async -> Value {
    let signals = StopSignals()
    let task = Task { await body() }
    Task {
        _ = await signals.first()
        task.cancel()
    }
    let value = await task.value
    signals.stop()
    return value
}
