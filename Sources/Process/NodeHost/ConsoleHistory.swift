import JSON
import Primitives
import RPCServer
import Synchronization

/// The message of one console.log.
struct ConsoleLine: Sendable {
    struct Origin: Sendable {
        let height: Height
        let block: Hash32
        let transaction: Hash32
        /// Of the line among those of its block.
        let index: Int
    }

    let contract: Address
    let message: String
    /// Nil for an eth_call.
    var origin: Origin?

    var logText: String {
        let place = origin.map { "block \($0.height), transaction \($0.transaction)" } ?? "eth_call"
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
        RPCMethod(
            "debug_getConsoleLogs",
            "Returns this node's latest console.log lines. Pass the previous result's next to get only newer ones.",
            [.optional("since", .count)], result: "object: lines, next, missed",
            .reading { [self] arguments, writer throws(RPCError) in
                let since = try arguments.readOptional(0, countArgument) ?? 0
                let (lines, next) = state.withLock { $0 }
                // A number that was not handed out yet is from before a restart.
                let wanted = since > next ? next : next - since
                writer.value([
                    "lines": .array(lines.suffix(wanted).map(\.json)), "next": .integer(next),
                    "missed": .integer(max(0, wanted - lines.count)),
                ])
            })
    }
}

extension ConsoleLine {
    fileprivate var json: JSONValue {
        func field(_ text: (Origin) -> String) -> JSONValue { origin.map { .string(text($0)) } ?? .null }
        return [
            "address": .string(contract.hex), "message": .string(message),
            "blockNumber": field { $0.height.quantity }, "blockHash": field { $0.block.hex },
            "transactionHash": field { $0.transaction.hex }, "index": field { UInt64($0.index).quantity },
        ]
    }
}
