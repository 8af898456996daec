import Calls
import Chain
import EVM
import EthRPC
import JSON
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// What a caller of trace_call or trace_replay* asks for.
struct ReplayTypes {
    let hasTrace: Bool
    let hasStateDiff: Bool
    let hasVMTrace: Bool

    static let names: [String] = ["trace", "stateDiff", "vmTrace"]

    init(_ value: JSONValue) throws(JSONMismatch) {
        let names = try listArgument(value, textArgument)
        if let unknown = names.first(where: { !Self.names.contains($0) }) {
            throw JSONMismatch(
                "expected trace, stateDiff or vmTrace, found \"\(unknown.prefix(RPCError.echoedTextMax))\"")
        }
        (hasTrace, hasStateDiff) = (names.contains("trace"), names.contains("stateDiff"))
        hasVMTrace = names.contains("vmTrace")
    }
}

extension TraceStage {
    /// Runs `message` and writes Parity's trace results.
    mutating func replay(
        _ message: TracedMessage, _ types: ReplayTypes, as tool: ToolProfile, _ limits: RPCLimits,
        to writer: inout JSONWriter
    ) throws(RPCError) {
        var watchers: [TraceOptions.Watcher] = [.calls(CallTracer.Options(onlyOutermost: !types.hasTrace))]
        if types.hasStateDiff { watchers.append(.prestate(TraceOptions.PrestateOptions())) }
        if types.hasVMTrace { watchers.append(.vm) }
        let (group, run) = try watch(message, by: watchers, limits, for: limits.traceTimeout)
        let outermost = try group.calls.outermostCall(limits)
        if group.vm?.isTruncated == true {
            throw .answerTooLarge(
                limits.traceBytesMax, "bytes of opcodes", limit: "traceBytesMax",
                "omit vmTrace, or use debug_traceTransaction")
        }
        writer.beginObject()
        writer.name("output")
        if case .halted = outermost.status { writer.hex([]) } else { writer.hex(outermost.output) }
        writer.name("stateDiff")
        if types.hasStateDiff {
            try writer.stateDiff(accounts(touchedBy: message, run, group, limits))
        } else {
            writer.null()
        }
        writer.name("trace")
        if types.hasTrace {
            try FlatCallTrace(parity: message, as: tool, showsOrigin: false).write(outermost, to: &writer)
        } else {
            writer.value([])
        }
        writer.name("vmTrace")
        let fork: Fork = message.context.block.fork
        if let vm = group.vm { try writer.vmTrace(vm.frames, under: fork) } else { writer.null() }
        if message.blockHash != nil {
            writer.name("transactionHash")
            writer.hex(message.transaction.hash)
        }
        writer.endObject()
        try writer.checkSize()
    }
}

extension JSONWriter {
    /// The accounts that changed, by address.
    fileprivate mutating func stateDiff(_ accounts: [TouchedAccount]) throws(RPCError) {
        beginObject()
        for account in accounts {
            let slots = account.slots.filter { $0.before != $0.after }
            guard account.before != account.after || !slots.isEmpty else { continue }
            let (old, new) = (account.before ?? Account(), account.after ?? Account())
            let storage = slots.map {
                JSONObject.Member($0.slot.hash.hex, account.delta($0.before.hash.hex, $0.after.hash.hex))
            }
            name(hex: account.address)
            value([
                "balance": account.delta(old.balance.quantity, new.balance.quantity),
                "code": account.delta(account.codeBefore.hex, account.codeAfter.hex),
                "nonce": account.delta(old.nonce.quantity, new.nonce.quantity), "storage": .object(JSONObject(storage)),
            ])
            try checkSize()
        }
        endObject()
    }
}

extension TouchedAccount {
    /// A field is "+" in a new account, "-" in a deleted one, and otherwise "*" (changed) or "=" (unchanged).
    fileprivate func delta(_ old: String, _ new: String) -> JSONValue {
        if before == nil { return ["+": .string(new)] }
        if after == nil { return ["-": .string(old)] }
        return old == new ? "=" : ["*": ["from": .string(old), "to": .string(new)]]
    }
}
