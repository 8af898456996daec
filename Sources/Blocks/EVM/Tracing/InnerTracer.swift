/// Shows whoever watches a native contract what the contract calls, too: that runs on a machine of its own.
final class InnerTracer: Tracer {
    private(set) var watcher: any Tracer
    /// Of the outermost call on the contract's machine.
    private let depth: Int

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
}
