import Calls
import Chain
import EVM
import EthRPC
import JSON
import Primitives
import RPCServer
import ToolProfiles
import Validation

extension TraceStage {
    /// Runs `message` and writes what the watcher of `options` has to say of it.
    mutating func trace(
        _ message: TracedMessage, _ options: TraceOptions, _ limits: RPCLimits, to writer: inout JSONWriter
    ) throws(RPCError) {
        if case .opcodes(let wanted) = options.watcher {
            return try writeOpcodes(message, wanted, options, limits, to: &writer)
        }
        let (group, run) = try watch(message, by: options.watcher.all, limits, for: options.timeout)
        try write(options.watcher, group, message, run, limits, as: options.tool, to: &writer)
    }

    /// Runs `message`; its outermost call with all that it led to.
    mutating func calls(of message: TracedMessage, _ limits: RPCLimits) throws(RPCError) -> CallTracer.Call {
        try watch(message, by: [.calls(CallTracer.Options())], limits, for: limits.traceTimeout)
            .group.calls.outermostCall(limits)
    }

    /// Runs `message` with the tracers that `watchers` need.
    mutating func watch(
        _ message: TracedMessage, by watchers: [TraceOptions.Watcher], _ limits: RPCLimits, for timeout: Duration
    ) throws(RPCError) -> (group: TracerGroup, run: TracedRun) {
        var group = TracerGroup(watchers, of: message, limits)
        do {
            let run = try self.run(message, watchedBy: &group, within: .after(timeout))
            return (group, run)
        } catch {
            throw error.whileTracing
        }
    }

    /// The accounts that the prestate tracer of `group` found.
    mutating func accounts(
        touchedBy message: TracedMessage, _ run: TracedRun, _ group: TracerGroup, _ limits: RPCLimits
    ) throws(RPCError) -> [TouchedAccount] {
        guard let tracer = group.prestate, !tracer.isTruncated else { throw .tooMuchTouched(limits) }
        do {
            return try touched(by: message, run, tracer)
        } catch {
            throw error.whileTracing
        }
    }

    private mutating func write(
        _ watcher: TraceOptions.Watcher, _ group: TracerGroup, _ message: TracedMessage, _ run: TracedRun,
        _ limits: RPCLimits, as tool: ToolProfile, to writer: inout JSONWriter
    ) throws(RPCError) {
        switch watcher {
        case .calls:
            let outermost = try group.calls.outermostCall(limits)
            try writer.outermostCall(
                outermost, gas: message.transaction.gasLimit, gasUsed: run.outcome.gasUsed, asKaia: tool.tool == .kaia)
        case .flatCalls(let wanted):
            try FlatCallTrace(message, wanted, gasUsed: run.outcome.gasUsed)
                .write(group.flatCalls.outermostCall(limits), to: &writer)
        case .prestate(let wanted):
            try writer.prestate(accounts(touchedBy: message, run, group, limits), wanted)
        case .selectors:
            guard let tracer = group.selectors, !tracer.isTruncated else { throw .tooManySelectors(limits) }
            writer.selectors(tracer)
        case .conduct:
            guard let tracer = group.conduct, !tracer.isTruncated else { throw .tooManyCalls(limits) }
            let sizes: [Address: Int]
            do {
                sizes = try codeSizes(run, tracer)
            } catch {
                throw error.whileTracing
            }
            try writer.outermostCall(
                (group.conduct?.calls).outermostCall(limits), gas: message.transaction.gasLimit,
                gasUsed: run.outcome.gasUsed,
                ConductReport(tracer, codeSizes: sizes))
        case .opcodes, .vm, .opcodeGas, .nobody:
            writer.beginObject()
            writer.endObject()
        case .together(let tracers):
            writer.beginObject()
            for tracer in tracers {
                writer.name(text: tracer.name)
                try write(tracer.watcher, group, message, run, limits, as: tool, to: &writer)
                try writer.checkSize()
            }
            writer.endObject()
        }
    }

    /// Every opcode, as geth shows it by default. They come first, since they are written as they run.
    private mutating func writeOpcodes(
        _ message: TracedMessage, _ wanted: StructLogger.Options, _ options: TraceOptions, _ limits: RPCLimits,
        to writer: inout JSONWriter
    ) throws(RPCError) {
        writer.beginObject()
        writer.name("structLogs")
        writer.beginArray()
        let traced = try AnswerInTheMaking.lend(&writer) { answer throws(RPCError) in
            let entryLimits = StructLogger.Limits(entriesMax: limits.traceStepsMax, bytesMax: limits.traceBytesMax)
            let traced: (run: TracedRun, isTruncated: Bool)
            do throws(CallError) {
                traced = try self.run(message, wanted, entryLimits, within: .after(options.timeout)) {
                    answer.write($0, wanted, as: options.tool)
                }
            } catch {
                throw error.whileTracing
            }
            if traced.isTruncated { throw .tooManyOpcodes(limits) }
            return traced.run
        }
        writer.endArray()
        writer.name("gas")
        writer.number(Int(clamping: traced.outcome.gasUsed))
        if message.context.block.fork >= .amsterdam { writer.gasDimensions(of: traced.outcome) }
        writer.name("failed")
        writer.bool(!traced.outcome.succeeded)
        writer.name("returnValue")
        // What code that halted had returned before is nobody's.
        let output: Bytes = if case .halted = traced.outcome.status { [] } else { traced.output }
        if options.tool.hasBareTraces { writer.string(output.hex.bare) } else { writer.hex(output) }
        writer.endObject()
    }
}

extension TracerGroup {
    /// What the watchers need: one of them, or those that muxTracer brings together.
    fileprivate init(_ watchers: [TraceOptions.Watcher], of message: TracedMessage, _ limits: RPCLimits) {
        let fork = message.context.block.fork
        let callLimits = CallTracer.Limits(callsMax: limits.traceCallsMax, bytesMax: limits.traceBytesMax)
        var calls, flatCalls: CallTracer?
        var prestate: PrestateTracer?
        var selectors: SelectorTracer?
        var conduct: ERC7562Tracer?
        var vm: VMTracer?
        var opcodeGas: OpcodeGasTracer?
        for watcher in watchers {
            switch watcher {
            case .calls(let options): calls = CallTracer(options, limits: callLimits)
            case .flatCalls: flatCalls = CallTracer(limits: callLimits)
            case .prestate:
                prestate = PrestateTracer(
                    natives: message.context.natives, fork: fork,
                    limits: .init(accountsMax: limits.traceAccountsMax, slotsMax: limits.traceSlotsMax))
            case .selectors: selectors = SelectorTracer(fork: fork, selectorsMax: limits.traceSelectorsMax)
            case .conduct(let options): conduct = ERC7562Tracer(options, limits: callLimits)
            case .vm: vm = VMTracer(fork: fork, bytesMax: limits.traceBytesMax)
            case .opcodeGas: opcodeGas = OpcodeGasTracer(fork: fork)
            case .opcodes, .nobody, .together: break
            }
        }
        self.init(
            calls: calls, flatCalls: flatCalls, prestate: prestate, selectors: selectors, conduct: conduct, vm: vm,
            opcodeGas: opcodeGas)
    }
}

extension JSONWriter {
    /// The two kinds of gas that the block counts (EIP-8037), and the refund, which only the sender gets (EIP-7778).
    fileprivate mutating func gasDimensions(of outcome: TransactionOutcome) {
        name("executionGasUsed")
        number(Int(clamping: outcome.executionGasUsed))
        name("stateGasUsed")
        number(Int(clamping: outcome.stateGasUsed))
        name("gasRefund")
        number(Int(clamping: outcome.peakGasUsed - outcome.gasUsed))
    }

    fileprivate mutating func selectors(_ tracer: SelectorTracer) {
        beginObject()
        for (selector, calls) in tracer.selectors {
            let digits = String(selector.function, radix: 16)
            let zeros = String(repeating: "0", count: 8 - digits.count)
            name(text: "0x\(zeros)\(digits)-\(selector.argumentBytes)")
            number(calls)
        }
        endObject()
    }
}

extension CallTracer? {
    /// The call that all others are within.
    func outermostCall(_ limits: RPCLimits) throws(RPCError) -> CallTracer.Call {
        if self?.isTruncated == true { throw .tooManyCalls(limits) }
        guard let outermost = self?.outermost else { throw .internalError("the trace has no call") }
        return outermost
    }
}

extension RPCError {
    fileprivate static func tooManyOpcodes(_ limits: RPCLimits) -> RPCError {
        answerTooLarge(
            limits.traceStepsMax, "opcodes, or \(limits.traceBytesMax.grouped) bytes for a single opcode",
            limit: "traceStepsMax, traceBytesMax",
            "reduce the number of opcodes with limit, omit enableMemory, or use callTracer to trace only calls")
    }

    fileprivate static func tooManyCalls(_ limits: RPCLimits) -> RPCError {
        answerTooLarge(
            limits.traceCallsMax, "calls, or \(limits.traceBytesMax.grouped) bytes of inputs, outputs and logs",
            limit: "traceCallsMax, traceBytesMax", "omit withLog, or set onlyTopCall to trace only the top-level call")
    }

    fileprivate static func tooMuchTouched(_ limits: RPCLimits) -> RPCError {
        answerTooLarge(
            limits.traceAccountsMax, "accounts, or \(limits.traceSlotsMax.grouped) slots",
            limit: "traceAccountsMax, traceSlotsMax", "use callTracer to trace only calls")
    }

    fileprivate static func tooManySelectors(_ limits: RPCLimits) -> RPCError {
        answerTooLarge(
            limits.traceSelectorsMax, "functions", limit: "traceSelectorsMax", "use callTracer to trace only calls")
    }
}
