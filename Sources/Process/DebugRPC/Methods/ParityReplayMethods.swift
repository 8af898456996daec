import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles
import Validation

private let replayResult: String = "object: output, trace, stateDiff, vmTrace"
private let smallerReplay: String = "omit vmTrace, or request one transaction at a time"

/// The trace_ methods that execute sealed transactions again, and return the requested types of traces.
func parityReplayMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.trace_replayTransaction,
            "Re-executes a sealed transaction and returns its calls, state changes or opcodes.",
            [.required("hash", .hash), .required("traceTypes", .traceTypes)], result: replayResult,
            .reading { arguments, writer throws(RPCError) in
                let (types, tool) = (try arguments.read(1, ReplayTypes.init), context.tool(arguments))
                guard let found = try context.sealed(arguments.hash(0)) else {
                    guard tool.replaysUnknownAsNull else { throw .tracedTransactionNotFound }
                    return writer.null()
                }
                writer.mayGrow(context.largeAnswers, smallerReplay)
                var replay = try context.replay(before: found)
                try replay.stage.replay(replay.message(found.index), types, as: tool, context.limits, to: &writer)
            }),
        RPCMethod(
            DebugMethod.trace_replayBlockTransactions,
            "Same as trace_replayTransaction, for all transactions of a block.",
            [.required("block", .looseBlock), .required("traceTypes", .traceTypes)], result: "array of objects or null",
            .reading { arguments, writer throws(RPCError) in
                let (types, tool) = (try arguments.read(1, ReplayTypes.init), context.tool(arguments))
                guard let block = try context.sealedBlock(arguments.looseBlock(0), as: tool) else {
                    return writer.null()
                }
                writer.mayGrow(context.largeAnswers, smallerReplay)
                writer.beginArray()
                try context.eachMessage(in: block) { message, stage throws(RPCError) in
                    try stage.replay(message, types, as: tool, context.limits, to: &writer)
                }
                writer.endArray()
            }),
    ]
}

/// The same for calls and transactions that are not sent.
func parityCallMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.trace_call,
            "Executes a call on the state of a block and returns its calls, state changes or opcodes.",
            [.required("transaction", .call), .required("traceTypes", .traceTypes), .optional("block", .looseBlock)],
            result: replayResult,
            .asking { arguments, writer throws(RPCError) in
                let (types, block) = (try arguments.read(1, ReplayTypes.init), try arguments.looseBlock(2))
                let call: RequestedTrace = (try arguments.read(0, CallRequest.init), types)
                writer.mayGrow(context.largeAnswers, smallerReplay)
                try await context.at(block).replay([call], at: block, as: context.tool(arguments), to: &writer)
            }),
        RPCMethod(
            DebugMethod.trace_callMany,
            "Same as trace_call for several calls, each on the state that the previous one left.",
            [.required("calls", .tracedCalls), .optional("block", .looseBlock)], result: "array of objects",
            .asking { arguments, writer throws(RPCError) in
                let (calls, block) = (try context.requestedTraces(arguments), try arguments.looseBlock(1))
                writer.mayGrow(context.largeAnswers, smallerReplay)
                writer.beginArray()
                try await context.at(block).replay(calls, at: block, as: context.tool(arguments), to: &writer)
                writer.endArray()
            }),
        RPCMethod(
            DebugMethod.trace_rawTransaction,
            "Same as trace_call for a signed transaction, which is validated but not sent.",
            [.required("transaction", .data), .required("traceTypes", .traceTypes), .optional("block", .looseBlock)],
            result: replayResult,
            .asking { arguments, writer throws(RPCError) in
                let (types, block) = (try arguments.read(1, ReplayTypes.init), try arguments.looseBlock(2))
                let context: RPCContext = try await context.at(block)
                let height: Height = try context.tracedHeight(block, as: context.tool(arguments))
                let message: TracedMessage = try context.tracedMessage(signed: arguments.data(0), at: height)
                writer.mayGrow(context.largeAnswers, smallerReplay)
                var stage = TraceStage(context.tracedState(at: height), fork: message.context.block.fork)
                try stage.replay(message, types, as: context.tool(arguments), context.limits, to: &writer)
            }),
    ]
}

private typealias RequestedTrace = (request: CallRequest, types: ReplayTypes)

extension Parameter.Kind {
    fileprivate static let traceTypes: Self = .init(
        "array of trace, stateDiff and vmTrace",
        schema: JSONSchema.array(of: ["enum": .array(ReplayTypes.names.map(JSONValue.string))]))
    fileprivate static let tracedCalls: Self = .init("array of pairs: a call and its traceTypes")
}

extension RPCContext {
    /// Argument 0 of trace_callMany.
    fileprivate func requestedTraces(_ arguments: Arguments) throws(RPCError) -> [RequestedTrace] {
        let dialect: (any RequestDialect)? = arguments.usesDialect ? requestDialect : nil
        return try arguments.read(0) { value throws(JSONMismatch) in
            guard value.array?.count ?? 0 <= limits.simulatedCallsMax else {
                throw JSONMismatch("expected at most \(limits.simulatedCallsMax.grouped) calls (simulatedCallsMax)")
            }
            return try listArgument(value) { element throws(JSONMismatch) in
                guard let pair = element.array, pair.count == 2 else {
                    throw JSONMismatch("expected pairs of a call and its trace types")
                }
                return try (CallRequest(dialect?.adapt(pair[0], of: .call) ?? pair[0]), ReplayTypes(pair[1]))
            }
        }
    }

    /// The height of the state that a call is traced on.
    fileprivate func tracedHeight(_ block: BlockReference, as tool: ToolProfile) throws(RPCError) -> Height {
        if tool.hasResourceErrors, try height(of: block) == nil { throw tool.missing(.blockNotFound(block)) }
        return try stateHeight(block)
    }

    /// Writes a result for each call. They share one time limit.
    fileprivate func replay(
        _ calls: [RequestedTrace], at block: BlockReference, as tool: ToolProfile, to writer: inout JSONWriter
    ) throws(RPCError) {
        let height: Height = try tracedHeight(block, as: tool)
        let (state, time): (CallState, TimeLimit) = (tracedState(at: height), .after(limits.callTimeout))
        for call in calls {
            guard !time.isOver else { throw CallError.outOfTime.whileTracing }
            let message: TracedMessage = try tracedMessage(call.request, at: height, on: state, as: tool)
            var stage = TraceStage(state, fork: message.context.block.fork)
            try stage.replay(message, call.types, as: tool, limits, to: &writer)
            stage.commit()
        }
    }
}
