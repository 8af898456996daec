import EVM
package import JSON
package import Primitives

/// The calls of a transaction with their events, decoded by the known ABIs.
package struct CallTree {
    struct Call {
        /// As callTracer names it: CALL, STATICCALL, CREATE2, SELFDESTRUCT and so on.
        let type: String
        let from: Address
        /// Nil for a creation that failed.
        let to: Address?
        let value: UInt256
        let gasUsed: Gas
        let input: Bytes
        let output: Bytes
        /// Nil if the call succeeded.
        let error: String?
        /// In the order of execution.
        var steps: [Step] = []

        var isCreation: Bool { type.hasPrefix("CREATE") }

        var targets: [Address] {
            var found: [Address] = to.map { [$0] } ?? []
            for case .call(let call) in steps { found += call.targets }
            return found
        }
    }

    enum Step {
        case call(Call)
        case event(LogRecord)
    }

    private(set) var root: Call
    /// Events of the receipt that no call has emitted: a shard adds some after the outermost call.
    private(set) var otherEvents: [LogRecord] = []
    package var catalog: ABICatalog
    /// The accounts that were called or created.
    package var targets: [Address] { Set(root.targets).sorted() }

    /// - Parameter trace: The result of callTracer with `withLog`.
    package init(trace: JSONValue, receiptLogs: [JSONValue], catalog: ABICatalog) throws(CallDecodingError) {
        let logs: [LogRecord]
        do throws(JSONMismatch) {
            (root, self.catalog) = (try Call(trace), catalog)
            logs = try receiptLogs.map(LogRecord.init(json:))
        } catch {
            throw CallDecodingError("the node's trace is invalid: \(error)")
        }
        var traced: [LogRecord: Int] = Dictionary(root.events.map { ($0, 1) }, uniquingKeysWith: +)
        for log in logs {
            if traced[log, default: 0] > 0 { traced[log, default: 0] -= 1 } else { otherEvents.append(log) }
        }
    }
}

extension CallTree.Call {
    /// Calls nest at most 1,024 deep.
    fileprivate init(_ json: JSONValue) throws(JSONMismatch) {
        let reader: JSONReader = try .init(json, options: .readsNull)
        try self.init(
            type: reader.required("type", .string), from: reader.required("from", .address),
            to: reader.optional("to", .address), value: reader.optional("value", .quantity) ?? 0,
            gasUsed: reader.required("gasUsed", .hexNumber), input: reader.required("input", .data),
            output: reader.optional("output", .data) ?? [], error: json["error"]?.string)
        var calls = (json["calls"]?.array ?? [])[...]
        for log in json["logs"]?.array ?? [] {
            // The position is the number of calls before the log.
            let position: UInt64 = try JSONReader(log).required("position", .hexNumber)
            while calls.startIndex < position, let call = calls.popFirst() { steps.append(.call(try Self(call))) }
            steps.append(.event(try LogRecord(json: log)))
        }
        for call in calls { steps.append(.call(try Self(call))) }
    }

    fileprivate var events: [LogRecord] {
        steps.flatMap { step -> [LogRecord] in
            switch step {
            case .call(let call): call.events
            case .event(let log): [log]
            }
        }
    }
}

extension LogRecord {
    fileprivate init(json: JSONValue) throws(JSONMismatch) {
        let reader: JSONReader = try .init(json)
        try self.init(
            address: reader.required("address", .address), topics: reader.optional("topics", .array(.hash)) ?? [],
            data: reader.required("data", .data))
    }
}

extension JSONFormat<UInt64> {
    /// Unlike `quantity`, this rejects decimal digits.
    fileprivate static let hexNumber: JSONFormat<UInt64> = .text(
        UInt64.form, parse: { try? UInt256(hex: $0).asUInt64 }, write: { $0.quantity })
}

extension CallTree {
    /// The message if `call` is a console.log.
    func consoleMessage(of call: Call) -> String? {
        call.to == ConsoleCall.address && call.value.isZero ? ConsoleCall.message(of: call.input) : nil
    }

    func function(of call: Call) -> DecodedEntry? {
        call.isCreation ? nil : catalog.decode(call.input, as: .function, of: call.to)
    }

    /// Nil if the call failed or its output does not match the function.
    func returnValues(of call: Call, _ function: DecodedEntry?) -> [DecodedArgument]? {
        guard call.error == nil, let outputs = function?.entry.outputs, !outputs.isEmpty else { return nil }
        return outputs.decode(call.output[...])
    }

    func revertError(of call: Call) -> DecodedEntry? {
        call.error == nil ? nil : catalog.decode(call.output, as: .error, of: call.to)
    }
}
