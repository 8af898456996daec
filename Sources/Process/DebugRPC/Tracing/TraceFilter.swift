import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The argument of trace_filter. It counts the calls that it has matched, for `after` and `count`.
struct TraceFilter {
    private(set) var fromBlock = BlockReference.height(0)
    private(set) var toBlock = BlockReference.latest
    /// An empty set matches every address.
    private var senders: Set<Address> = []
    private var recipients: Set<Address> = []
    /// Whether a call matches if only its sender or only its recipient does.
    private var isUnion = false
    private var toSkip = 0
    private var toTake = Int.max

    private static let fields = ["fromBlock", "toBlock", "fromAddress", "toAddress", "mode", "after", "count"]

    /// Matches every call.
    init() {}

    init(_ value: JSONValue) throws(JSONMismatch) {
        let object = try objectArgument(value)
        // A misspelled field would silently match too much.
        if let unknown = object.members.first(where: { !Self.fields.contains($0.name) && !$0.value.isNull }) {
            throw JSONMismatch(
                "unknown field \(unknown.name.prefix(RPCError.echoedTextMax)): expected one of "
                    + Self.fields.joined(separator: ", "))
        }
        fromBlock = try member(object, "fromBlock", Self.block) ?? .height(0)
        toBlock = try member(object, "toBlock", Self.block) ?? .latest
        senders = Set(try elements(object, "fromAddress", addressArgument))
        recipients = Set(try elements(object, "toAddress", addressArgument))
        toSkip = try member(object, "after", countArgument) ?? 0
        toTake = try member(object, "count", countArgument) ?? .max
        switch try member(object, "mode", textArgument) ?? "intersection" {
        case "intersection": break
        case "union": isUnion = !senders.isEmpty && !recipients.isEmpty
        default: throw JSONMismatch("mode: expected intersection or union")
        }
    }

    private static func block(_ value: JSONValue) throws(JSONMismatch) -> BlockReference {
        guard case .number = value else { return try blockReferenceArgument(value) }
        return .height(Height(try countArgument(value)))
    }

    /// Whether `count` calls were taken.
    var isFull: Bool { toTake == 0 }

    /// Whether the result includes `call`, which is the next one of the chain.
    mutating func takes(_ call: CallTracer.Call) -> Bool {
        let hasRecipient = !call.isCreation || call.status == .success
        let isFrom = senders.isEmpty || senders.contains(call.from)
        let isTo = recipients.isEmpty || (hasRecipient && recipients.contains(call.to))
        guard !isFull, isUnion ? isFrom || isTo : isFrom && isTo else { return false }
        guard toSkip == 0 else {
            toSkip -= 1
            return false
        }
        toTake -= 1
        return true
    }
}
