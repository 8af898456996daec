import JSON
import NodeAPI
import Primitives
import RPCServer
import Synchronization

extension ConsoleLine {
    var logText: String {
        let place: String =
            if let height, let transaction { "block \(height), transaction \(transaction)" } else { "eth_call" }
        return "console.log [\(place)]: \(message)"
    }
}

/// The latest console.log lines of this node, numbered from its start, for clients such as `firetower watch`.
final class ConsoleHistory: Sendable {
    static let linesMax = 2_048

    private let state = Mutex<(lines: [ConsoleLine], next: Int)>(([], 0))

    func add(_ lines: [ConsoleLine]) {
        state.withLock { state in
            state.lines += lines
            state.lines.removeFirst(max(0, state.lines.count - Self.linesMax))
            state.next += lines.count
        }
    }

    var method: RPCMethod {
        .reading(DebugAPI.consoleLogs) { [self] cursor in
            let since: Int = cursor ?? 0
            let (lines, next) = state.withLock { $0 }
            // A number that was not handed out yet is from before a restart.
            let wanted = since > next ? next : next - since
            return ConsoleLogs(lines: lines.suffix(wanted), next: next, missed: max(0, wanted - lines.count))
        }
    }
}
