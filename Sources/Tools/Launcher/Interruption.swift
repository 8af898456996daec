@unsafe @preconcurrency internal import Dispatch
internal import Platform
internal import Synchronization

/// Ctrl-C (SIGINT) and SIGTERM as something to wait for. While nobody listens, they end the process.
///
/// The handler writes to a pipe. Dispatch's signal sources install their handler later, and only once in a process, so
/// with them a second listener can miss the signal.
public final class StopSignals: Sendable {
    private static let names = [SIGINT: "interrupted", SIGTERM: "terminated"]
    private static let listeners = Mutex<[StopSignals]>([])

    private static let latest: Atomic<Int32> = .init(SIGINT)

    /// The number of the signal that was heard last.
    package static var last: Int32 { latest.load(ordering: .acquiring) }

    private let heard: AsyncStream<String>
    private let end: AsyncStream<String>.Continuation

    /// Every signal after this returns is heard.
    public init() {
        (heard, end) = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingOldest(1))
        // The handler must not be the one that creates the pipe.
        _ = Self.pipe
        Self.listeners.withLock { listeners in
            listeners.append(self)
            for number in Self.names.keys { signal(number) { StopSignals.forward($0) } }
        }
    }

    /// Makes closing the terminal act like SIGTERM, unless the process runs under nohup.
    package static func includeHangUp() {
        let previous: sig_t? = signal(SIGHUP, SIG_IGN)
        // The default action is the null pointer.
        if previous == nil { signal(SIGHUP) { _ in kill(getpid(), SIGTERM) } }
    }

    /// Waits for the first signal, or for `stop`.
    public func first() async -> String {
        for await name in heard { return name }
        return "ended"
    }

    /// Listens no longer.
    func stop() {
        Self.listeners.withLock { listeners in
            listeners.removeAll { $0 === self }
            for number in Self.names.keys where listeners.isEmpty { signal(number, SIG_DFL) }
        }
        end.finish()
    }

    private static let pipe: (input: Int32, reader: any DispatchSourceRead) = {
        guard let (output, input) = Syscall.makePipe() else {
            preconditionFailure("a process can open a pipe for its signals")
        }
        for file in [output, input] { _ = fcntl(file, F_SETFL, O_NONBLOCK) }
        let reader = DispatchSource.makeReadSource(fileDescriptor: output, queue: .global())
        reader.setEventHandler {
            var number: UInt8 = 0
            guard unsafe read(output, &number, 1) == 1, let name = names[Int32(number)] else { return }
            latest.store(Int32(number), ordering: .releasing)
            for listener in listeners.withLock({ $0 }) { listener.end.yield(name) }
        }
        reader.resume()
        return (input, reader)
    }()

    /// Runs in the signal handler. If the pipe is full, it already has a signal that was not read.
    private static func forward(_ number: Int32) {
        let code = errno
        var byte = UInt8(truncatingIfNeeded: number)
        _ = unsafe write(pipe.input, &byte, 1)
        errno = code
    }
}

/// Runs `body` and cancels it on Ctrl-C (SIGINT) or SIGTERM; returns when it has ended.
public func untilInterrupted<Value: Sendable>(_ body: @Sendable @escaping () async -> Value) async -> Value {
    guard CommandCapture.current.get() == nil else { return await body() }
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
