import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The argument of trace_filter. It counts the calls that it has matched, for `after` and `count`.
struct TraceFilter {
    /// The default depends on the tool.
    private(set) var fromBlock: BlockReference?
    private(set) var toBlock = BlockReference.latest
    /// An empty set matches every address.
    private var senders: Set<Address> = []
    private var recipients: Set<Address> = []
    /// Whether a call matches if only its sender or only its recipient does.
    private var isUnion = false
    private var toSkip = 0
    private var toTake = Int.max

    private static let fields = [
        "fromBlock", "toBlock", "blockHash", "fromAddress", "toAddress", "mode", "after", "count",
    ]

    /// Matches every call.
    init() {}

    init(_ value: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(value)
        // A misspelled field would silently match too much.
        if let unknown = object.fields.members.first(where: { !Self.fields.contains($0.name) && !$0.value.isNull }) {
            throw JSONMismatch(
                "unknown field \(unknown.name.prefix(RPCError.echoedTextMax)): expected one of "
                    + Self.fields.joined(separator: ", "))
        }
        fromBlock = try object.optional("fromBlock", .looseBlock)
        let last: BlockReference? = try object.optional("toBlock", .looseBlock)
        if let hash = try object.optional("blockHash", with: hashArgument) {
            guard fromBlock == nil, last == nil else {
                throw JSONMismatch("blockHash cannot be combined with fromBlock or toBlock")
            }
            fromBlock = .hash(hash)
            toBlock = .hash(hash)
        } else {
            toBlock = last ?? .latest
        }
        senders = Set(try object.items("fromAddress", addressArgument) ?? [])
        recipients = Set(try object.items("toAddress", addressArgument) ?? [])
        toSkip = try object.optional("after", .countArgument) ?? 0
        toTake = try object.optional("count", .countArgument) ?? .max
        switch try object.optional("mode", .textArgument) ?? "intersection" {
        case "intersection": break
        case "union": isUnion = !senders.isEmpty && !recipients.isEmpty
        default: throw JSONMismatch("mode: expected intersection or union")
        }
    }

    /// Whether `count` calls were taken.
    var isFull: Bool { toTake == 0 }

    /// Whether the result includes `call`, which is the next one of the chain.
    mutating func takes(_ call: CallTracer.Call) -> Bool {
        takes(from: call.from, to: !call.isCreation || call.status == .success ? call.to : nil)
    }

    /// The same for an element of another node's trace_block.
    mutating func takes(listed trace: JSONValue) -> Bool {
        func address(_ value: JSONValue?) -> Address? { value.flatMap { try? addressArgument($0) } }
        let action: JSONValue = trace["action"] ?? .null
        let created: JSONValue? = trace["error"]?.string == nil ? trace["result"]?["address"] : nil
        let recipient: JSONValue? = ["to", "refundAddress", "author"].compactMap { action[$0] }.first
        return takes(from: address(action["from"] ?? action["address"]), to: address(recipient ?? created))
    }

    private mutating func takes(from sender: Address?, to recipient: Address?) -> Bool {
        let isFrom: Bool = senders.isEmpty || sender.map(senders.contains) == true
        let isTo: Bool = recipients.isEmpty || recipient.map(recipients.contains) == true
        guard !isFull, isUnion ? isFrom || isTo : isFrom && isTo else { return false }
        guard toSkip == 0 else {
            toSkip -= 1
            return false
        }
        toTake -= 1
        return true
    }
}
