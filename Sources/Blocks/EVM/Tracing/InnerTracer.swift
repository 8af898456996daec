import Primitives

/// Shows whoever watches a native contract what the contract calls, too: that runs on a machine of its own.
final class InnerTracer: Tracer {
    private(set) var watcher: any Tracer
    /// Of the outermost call on the contract's machine.
    private let depth: Int
    /// For each of the contract's logs, and each of its calls, the number of logs that the transaction had before it.
    private var logStarts: [Int] = []
    private var callStarts: [Int] = []

    init(_ watcher: any Tracer, depth: Int) { (self.watcher, self.depth) = (watcher, depth) }

    func begin(_ call: TracedCall) {
        var call = call
        call.depth += depth
        watcher.begin(call)
    }

    func step(_ step: borrowing TracedStep) { watcher.step(step.lower(by: depth)) }

    func end(_ result: TracedResult) {
        var result = result
        result.depth += depth
        watcher.end(result)
    }

    func changeLogs(_ change: NativeLogChange) { watcher.changeLogs(change) }

    /// - Parameter mark: The end of the transaction's logs before this one.
    func contractLogs(_ record: LogRecord, at mark: LogBook.Mark) {
        logStarts.append(mark.entries)
        changeLogs(.added(record))
    }

    func contractCalls(at mark: LogBook.Mark) { callStarts.append(mark.entries) }

    func contractReverts(to mark: LogBook.Mark) {
        let logs: Int = logStarts.reversed().prefix { $0 >= mark.entries }.count
        let calls: Int = callStarts.reversed().prefix { $0 >= mark.entries }.count
        logStarts.removeLast(logs)
        // Reverted calls stay in a trace, without their logs.
        for index in callStarts.indices.suffix(calls) { callStarts[index] = mark.entries }
        changeLogs(.reverted(logs: logs, calls: calls))
    }
}
