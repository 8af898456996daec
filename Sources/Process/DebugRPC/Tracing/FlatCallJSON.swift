import Calls
import Chain
import EVM
import EthRPC
import JSON
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// Writes calls one behind the other, each with its place in the tree, as geth's flatCallTracer and Parity do.
struct FlatCallTrace {
    /// A call of the list.
    struct Entry {
        let call: CallTracer.Call
        /// Its index among the calls of its caller, from the outermost call on.
        let place: [Int]
        let subtraces: Int
    }

    private let message: TracedMessage
    private let options: TraceOptions.FlatCallOptions
    /// The gas used by the transaction, which geth reports for the outermost call. Nil for the trace_ methods.
    private let gethGasUsed: Gas?
    private let showsOrigin: Bool
    private var hidesDelegatedPrecompiles: Bool = false

    /// The format of geth's flatCallTracer.
    init(_ message: TracedMessage, _ options: TraceOptions.FlatCallOptions, gasUsed: Gas) {
        (self.message, self.options, gethGasUsed, showsOrigin) = (message, options, gasUsed, true)
    }

    /// The format of the trace_ methods.
    ///
    /// - Parameter showsOrigin: Whether each entry names its block and transaction.
    init(parity message: TracedMessage, as tool: ToolProfile, showsOrigin: Bool) {
        (self.message, self.showsOrigin, gethGasUsed) = (message, showsOrigin, nil)
        options = TraceOptions.FlatCallOptions(convertsErrors: true)
        hidesDelegatedPrecompiles = tool.hidesDelegatedPrecompiles
    }

    private var isParity: Bool { gethGasUsed == nil }

    /// Writes the array of all calls.
    func write(_ outermost: CallTracer.Call, to writer: inout JSONWriter) throws(RPCError) {
        writer.beginArray()
        try forEach(in: outermost) { entry throws(RPCError) in try write(entry, to: &writer) }
        writer.endArray()
    }

    /// Visits the calls in the order in which they began. They nest at most 1,024 deep.
    func forEach(
        in call: CallTracer.Call, at place: [Int] = [], _ visit: (Entry) throws(RPCError) -> Void
    ) throws(RPCError) {
        let inner = call.calls.filter(isShown)
        try visit(Entry(call: call, place: place, subtraces: inner.count))
        for (index, call) in inner.enumerated() { try forEach(in: call, at: place + [index], visit) }
    }

    func write(_ entry: Entry, to writer: inout JSONWriter) throws(RPCError) {
        let call = entry.call
        var (gas, gasUsed) = (call.gas, call.gasUsed)
        if entry.place.isEmpty, let gethGasUsed { (gas, gasUsed) = (message.transaction.gasLimit, gethGasUsed) }
        writer.beginObject()
        writer.name("action")
        action(of: call, gas: gas, to: &writer)
        if showsOrigin { origin(to: &writer) }
        outcome(of: call, gasUsed, to: &writer)
        writer.name("subtraces")
        writer.number(entry.subtraces)
        writer.name("traceAddress")
        writer.beginArray()
        for index in entry.place { writer.number(index) }
        writer.endArray()
        writer.name("type")
        writer.string(call.isCreation ? "create" : call.kind == .selfDestruct ? "suicide" : "call")
        writer.endObject()
        try writer.checkSize()
    }

    /// The trace_ methods show a call of a precompile if it moves value, because indexers derive balances from them.
    private func isShown(_ call: CallTracer.Call) -> Bool {
        if options.showsPrecompiles || (isParity && !call.value.isZero) { return true }
        let fork: Fork = message.context.block.fork
        if hidesDelegatedPrecompiles, call.kind == .delegateCall || call.kind == .callCode {
            return !Precompiles.contains(call.to, of: fork)
        }
        return !call.isPrecompiled(fork)
    }

    private func action(of call: CallTracer.Call, gas: Gas, to writer: inout JSONWriter) {
        writer.beginObject()
        defer { writer.endObject() }
        guard call.kind != .selfDestruct else {
            writer.name("address")
            writer.hex(call.from)
            writer.name("balance")
            writer.quantity(call.value)
            writer.name("refundAddress")
            return writer.hex(call.to)
        }
        if !call.isCreation {
            writer.name("callType")
            writer.string(call.kind.rawValue.lowercased())
        } else if isParity {
            writer.name("creationMethod")
            writer.string(call.kind.rawValue.lowercased())
        }
        writer.name("from")
        writer.hex(call.from)
        writer.name("gas")
        writer.quantity(gas)
        writer.name(call.isCreation ? "init" : "input")
        writer.hex(call.input)
        if !call.isCreation {
            writer.name("to")
            writer.hex(call.to)
        }
        writer.name("value")
        writer.quantity(call.value)
    }

    /// Where the transaction stands; nothing is known of one that nobody sent.
    private func origin(to writer: inout JSONWriter) {
        writer.name("blockHash")
        if let hash = message.blockHash { writer.hex(hash) } else { writer.null() }
        writer.name("blockNumber")
        writer.number(message.context.block.number)
        writer.name("transactionHash")
        if message.blockHash != nil { writer.hex(message.transaction.hash) } else { writer.null() }
        writer.name("transactionPosition")
        writer.number(message.context.index)
    }

    private func outcome(of call: CallTracer.Call, _ gasUsed: Gas, to writer: inout JSONWriter) {
        switch call.status {
        case .success: break
        case .reverted:
            writer.name("error")
            writer.string(options.convertsErrors ? "Reverted" : "execution reverted")
        case .halted(let halt):
            writer.name("error")
            let text = halt.gethMessage(call.haltPoint)
            writer.string(options.convertsErrors ? halt.parityMessage ?? text : text)
            return noResult(to: &writer)
        }
        guard call.kind != .selfDestruct else { return noResult(to: &writer) }
        writer.name("result")
        writer.beginObject()
        if call.isCreation, call.status == .success || isParity {
            writer.name("address")
            writer.hex(call.to)
        }
        if call.isCreation {
            writer.name("code")
            writer.hex(call.output)
        }
        writer.name("gasUsed")
        writer.quantity(gasUsed)
        if !call.isCreation {
            writer.name("output")
            writer.hex(call.output)
        }
        writer.endObject()
    }

    private func noResult(to writer: inout JSONWriter) {
        guard isParity else { return }
        writer.name("result")
        writer.null()
    }
}

extension CallTracer.Call {
    /// Whether it is one that Parity and Otterscan leave out: of a precompiled contract, and not on behalf of its caller.
    func isPrecompiled(_ fork: Fork) -> Bool {
        (kind == .call || kind == .staticCall) && Precompiles.contains(to, of: fork)
    }
}

extension Halt {
    /// What Parity calls it; nil where geth's own words stand there too.
    fileprivate var parityMessage: String? {
        switch self {
        case .outOfGas, .codeTooLarge: "Out of gas"
        case .stackUnderflow: "Stack underflow"
        case .stackOverflow: "Out of stack"
        case .undefinedOpcode: "Bad instruction"
        case .invalidJump: "Bad jump destination"
        case .returnDataOutOfBounds: "Out of bounds"
        case .precompileFailure: "Built-in failed"
        case .staticViolation, .callDepth, .insufficientBalance, .addressCollision, .initCodeTooLarge,
            .codeStartsWithEF, .nonceOverflow:
            nil
        }
    }
}
