internal import Configuration
internal import Platform
internal import Primitives

/// How long something is awaited: so long from the last change of what it says, or from the beginning.
package struct Patience {
    let deadline: Duration
    private var last: ContinuousClock.Instant
    private var sign: String?

    package init(_ deadline: Duration, from now: ContinuousClock.Instant) {
        (self.deadline, last) = (deadline, now)
    }

    /// Notes a sign of progress. Answers whether the wait is over: nothing new came within the deadline.
    package mutating func isOver(_ sign: String?, at now: ContinuousClock.Instant) -> Bool {
        if sign != self.sign { (self.sign, last) = (sign, now) }
        return now - last >= deadline
    }
}

/// What a node says of its progress while it prepares: a line in a file, which it removes before it listens.
struct ProgressLine {
    private let node: String
    private let path: String
    private var reported: ContinuousClock.Instant?

    /// Between two reports of one node.
    private static let interval = Duration.seconds(5)
    private static let lengthMax = 200

    init(of node: String, in folder: NetworkFolder) {
        (self.node, path) = (node, folder.progressPath(of: node))
    }

    /// The line as it is now; nil where the node says nothing. Reports it now and then.
    mutating func read(at now: ContinuousClock.Instant, _ report: (String) -> Void) -> String? {
        guard let bytes = try? SettingsFile.read(path) else { return nil }
        let line = String(decoding: bytes.prefix { $0 != 10 }, as: UTF8.self)
        if reported.map({ now - $0 >= Self.interval }) ?? true {
            report("\(node): \(WatchFrame.cut(line, Self.lengthMax))")
            reported = now
        }
        return line
    }
}

extension Patience {
    /// A sign of progress for a step that only computes, and so has nothing to count. It changes with each 50 ms of CPU
    /// time, or if the system does not report that, for as long as the process is not paused.
    static func work(of process: Int32) -> String {
        if let time = ThisMachine.processorTime(of: process) { return "\(time.wholeMilliseconds / 50)" }
        return ProcessIdentity(running: process)?.state == .running ? "\(System.wallMilliseconds())" : ""
    }
}
