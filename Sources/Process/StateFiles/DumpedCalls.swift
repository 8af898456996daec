import Chain
import EVM
import JSON
import NodeAPI
import Primitives

/// The `traces` of a transaction in a dump: its calls as a flat array, in which each names its children by index.
struct DumpedCalls {
    private(set) var nodes: [JSONValue] = []
    private var logCount: Int = 0

    /// The EVM's limit, and one more level for a call that exceeds it.
    private static let depthMax: Int = 1_025

    // MARK: Writing

    init(_ outermost: CallTracer.Call) {
        _ = add(outermost, parent: nil, depth: 0)
    }

    /// - Returns: The index of its node.
    private mutating func add(_ call: CallTracer.Call, parent: Int?, depth: Int) -> Int {
        let (index, inner): (Int, [CallTracer.Call]) = (nodes.count, call.calls.filter { $0.kind != .selfDestruct })
        var (children, logs, ordering): ([JSONValue], [JSONValue], [JSONValue]) = ([], [], [])
        nodes.append(.null)
        while logs.count < call.logs.count || children.count < inner.count {
            if logs.count < call.logs.count, min(call.logs[logs.count].position, inner.count) <= children.count {
                ordering.append(["Log": .integer(logs.count)])
                logs.append(json(of: call.logs[logs.count]))
                logCount += 1
            } else {
                ordering.append(["Call": .integer(children.count)])
                children.append(.integer(add(inner[children.count], parent: index, depth: depth + 1)))
            }
        }
        nodes[index] = [
            "parent": parent.map { .integer($0) } ?? .null, "children": .array(children), "idx": .integer(index),
            "trace": json(of: call, depth: depth), "logs": .array(logs), "ordering": .array(ordering),
        ]
        return index
    }

    // Both have every field that some version of anvil requires. The other versions ignore it.
    private func json(of log: CallTracer.Log) -> JSONValue {
        [
            "address": .string(log.record.address.hex),
            "raw_log": ["topics": .texts(log.record.topics.map(\.hex)), "data": .string(log.record.data.hex)],
            "decoded": ["name": .null, "params": .null], "position": .integer(log.position),
            "index": .integer(logCount),
        ]
    }

    private func json(of call: CallTracer.Call, depth: Int) -> JSONValue {
        let end: CallTracer.Call? = call.calls.last { $0.kind == .selfDestruct }
        func text(_ value: String?) -> JSONValue { value.map(JSONValue.string) ?? .null }
        return [
            "depth": .integer(depth), "success": .bool(call.status == .success), "caller": text(call.from.hex),
            "address": text(call.to.hex), "maybe_precompile": .null,
            "selfdestruct_address": text(end?.from.hex), "selfdestruct_refund_target": text(end?.to.hex),
            "selfdestruct_transferred_value": text(end?.value.quantity), "kind": text(call.kind.rawValue),
            "value": text(call.value.quantity), "data": text(call.input.hex), "output": text(call.output.hex),
            "gas_used": .integer(call.gasUsed), "gas_limit": .integer(call.gas), "gas_refund_counter": 0,
            "status": text(Self.exit(of: call)), "steps": [], "step_deltas": [],
            "decoded": ["label": .null, "return_data": .null, "call_data": .null],
        ]
    }

    /// revm's name for how the call has ended.
    static func exit(of call: CallTracer.Call) -> String {
        switch call.status {
        case .success where call.calls.last?.kind == .selfDestruct: "SelfDestruct"
        case .success: call.output.isEmpty && !call.isCreation ? "Stop" : "Return"
        case .reverted: "Revert"
        case .halted(let halt): name(of: halt)
        }
    }

    private static func name(of halt: Halt) -> String {
        switch halt {
        case .outOfGas: "OutOfGas"
        case .stackUnderflow: "StackUnderflow"
        case .stackOverflow: "StackOverflow"
        case .undefinedOpcode: "OpcodeNotFound"
        case .invalidJump: "InvalidJump"
        case .staticViolation: "StateChangeDuringStaticCall"
        case .returnDataOutOfBounds: "OutOfOffset"
        case .callDepth: "CallTooDeep"
        case .insufficientBalance: "OutOfFunds"
        case .addressCollision: "CreateCollision"
        case .codeTooLarge: "CreateContractSizeLimit"
        case .initCodeTooLarge: "CreateInitCodeSizeLimit"
        case .codeStartsWithEF: "CreateContractStartingWithEF"
        case .nonceOverflow: "NonceOverflow"
        case .precompileFailure: "PrecompileError"
        }
    }

    // MARK: Reading

    /// The same for an item of `transactions`.
    static func outermost(ofEntry entry: JSONValue) throws(JSONMismatch) -> CallTracer.Call? {
        try outermost(of: entry["info"]?["traces"]?.array ?? [])
    }

    /// Nil if the dump has no trace of the transaction.
    static func outermost(of nodes: [JSONValue]) throws(JSONMismatch) -> CallTracer.Call? {
        // A child follows its parent, and has only one.
        var finished: [Int: (call: CallTracer.Call, depth: Int)] = [:]
        for index in nodes.indices.reversed() {
            let node: JSONReader = try .init(nodes[index], at: "traces[\(index)]")
            var (inner, depth): ([CallTracer.Call], Int) = ([], 0)
            for number in try node.items("children", countArgument) ?? [] {
                guard let child = finished.removeValue(forKey: number), child.depth < depthMax else {
                    throw node.mismatch("children", expected: "later calls, nested at most \(depthMax) deep")
                }
                inner.append(child.call)
                depth = max(depth, child.depth + 1)
            }
            finished[index] = (
                try call(JSONReader(node.fields["trace"] ?? .null, at: node.path(of: "trace")), calling: inner), depth
            )
        }
        return finished[0]?.call
    }

    private static func call(_ trace: JSONReader, calling inner: [CallTracer.Call]) throws(JSONMismatch)
        -> CallTracer.Call
    {
        guard let kind = TracedCall.Kind(rawValue: try trace.required("kind", .string).uppercased()) else {
            throw trace.mismatch("kind", expected: "a kind of call")
        }
        let (target, exit): (Address, String) = (
            try trace.required("address", .addressArgument), try trace.optional("status", .string) ?? ""
        )
        var calls: [CallTracer.Call] = inner
        if let heir = try trace.optional("selfdestruct_refund_target", .addressArgument) {
            calls.append(
                .init(
                    recorded: .selfDestruct,
                    from: try trace.optional("selfdestruct_address", .addressArgument) ?? target, to: heir,
                    value: try trace.optional("selfdestruct_transferred_value", with: looseWideQuantity) ?? 0,
                    gas: (0, 0)))
        }
        // revm distinguishes several ways to run out of gas, and several kinds of invalid opcodes.
        let halt: Halt =
            Halt.allCases.first { name(of: $0) == exit } ?? (exit.hasSuffix("OOG") ? .outOfGas : .undefinedOpcode)
        return CallTracer.Call(
            recorded: kind, from: try trace.required("caller", .addressArgument), to: target,
            value: try trace.required("value", .looseNumber),
            gas: (try trace.required("gas_limit", .looseNumber), try trace.required("gas_used", .looseNumber)),
            input: try trace.required("data", .dataArgument), output: try trace.required("output", .dataArgument),
            status: try trace.required("success", .bool) ? .success : exit == "Revert" ? .reverted : .halted(halt),
            calls: calls)
    }
}
