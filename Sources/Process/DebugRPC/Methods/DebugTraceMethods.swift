import CallDecoding
import Calls
import Chain
import Crypto
import EVM
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles
import Validation

/// debug_trace*: what sealed transactions did, opcode by opcode or call by call.
package func debugTraceMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugAPI.traceTransaction.description,
            .reading { arguments, writer throws(RPCError) in
                let hash = try arguments.hash(0)
                writer.mayGrow(context.largeAnswers, smallerTrace)
                let options = try TraceOptions(arguments, 1, context)
                if context.tool(arguments).tracesUnknownHashes, try context.sealed(hash) == nil {
                    return writer.value(emptyTrace)
                }
                try context.trace(transaction: hash, options, to: &writer)
            }),
        RPCMethod(
            "debug_traceBlockByNumber", "Re-executes all transactions of a block, by number, and returns their traces.",
            [.required("block", .block), .optional("options", .traceOptions)],
            result: "array of objects: txHash, result",
            .reading { arguments, writer throws(RPCError) in
                let reference = try arguments.block(0)
                writer.mayGrow(context.largeAnswers, smallerTrace)
                let options = try TraceOptions(arguments, 1, context)
                try context.trace(context.tracedBlock(reference), options, to: &writer)
            }),
        RPCMethod(
            "debug_traceBlockByHash", "Re-executes all transactions of a block, by hash, and returns their traces.",
            [.required("hash", .hash), .optional("options", .traceOptions)],
            result: "array of objects: txHash, result",
            .reading { arguments, writer throws(RPCError) in
                let reference = BlockReference.hash(try arguments.hash(0))
                writer.mayGrow(context.largeAnswers, smallerTrace)
                let options = try TraceOptions(arguments, 1, context)
                try context.trace(context.tracedBlock(reference), options, to: &writer)
            }),
        RPCMethod(
            "debug_traceBlock", "Like debug_traceBlockByHash, for a sealed block that is given as RLP.",
            [.required("block", .data), .optional("options", .traceOptions)],
            result: "array of objects: txHash, result",
            .reading { arguments, writer throws(RPCError) in
                let block: LoadedBlock = try context.tracedBlock(.hash(arguments.read(0, hashOfEncodedBlock)))
                writer.mayGrow(context.largeAnswers, smallerTrace)
                try context.trace(block, TraceOptions(arguments, 1, context), to: &writer)
            }),
        RPCMethod(
            "debug_traceCall",
            "Executes a call on the state of a block, without sending a transaction, and returns its trace.",
            [.required("transaction", .call), .optional("block", .blockOrHash), .optional("options", .traceOptions)],
            result: "trace in the format of the selected tracer",
            .asking { arguments, writer throws(RPCError) in
                let context = try await context.at(arguments.blockOrHash(1))
                writer.mayGrow(context.largeAnswers, smallerTrace)
                let options = try TraceOptions(arguments, 2, context)
                try context.traceCall(arguments, options, to: &writer)
            }),
        .reading(DebugAPI.decodeConsoleLog) { ConsoleCall.message(of: $0) },
    ]
}

private func hashOfEncodedBlock(_ value: JSONValue) throws(JSONMismatch) -> Hash32 {
    var decoder: RLPDecoder = RLPDecoder(try dataArgument(value))
    do throws(RLPError) {
        var block: RLPDecoder = try decoder.list()
        return keccak256(try block.rawItem())
    } catch {
        throw JSONMismatch("expected a block: \(error)")
    }
}

private let emptyTrace: JSONValue = [
    "failed": .bool(false), "gas": .integer(0), "returnValue": .string("0x"), "structLogs": .array([]),
]

private let smallerTrace =
    "omit enableMemory and enableReturnData, set disableStack and disableStorage, reduce the number of opcodes with "
    + "limit, or use callTracer to trace only calls"

extension Height {
    var checkedParent: Height? { self == 0 ? nil : self - 1 }
}

extension RPCContext {
    /// The transaction that is to be traced.
    func tracedTransaction(_ hash: Hash32) throws(RPCError) -> SealedTransaction {
        guard let found = try sealed(hash) else { throw .server("transaction not found") }
        return found
    }

    /// The block of a transaction, where those before it have run.
    func replay(before found: SealedTransaction) throws(RPCError) -> BlockReplay {
        var replay = try replay(found.block)
        try tracing { () throws(CallError) in _ = try replay.run(first: found.index) }
        return replay
    }

    /// The block that is to be traced.
    func tracedBlock(_ reference: BlockReference) throws(RPCError) -> LoadedBlock {
        if reference == .pending { throw .server("pending block is not available") }
        if let block = try block(reference) { return block }
        throw .blockNotFound(reference)
    }

    fileprivate func trace(
        transaction hash: Hash32, _ options: TraceOptions, to writer: inout JSONWriter
    ) throws(RPCError) {
        let found = try tracedTransaction(hash)
        var replay = try replay(before: found)
        try replay.stage.trace(replay.message(found.index), options, limits, to: &writer)
    }

    /// Traces the call of argument 0 on the state of argument 1, with what the options suppose.
    fileprivate func traceCall(
        _ arguments: Arguments, _ options: TraceOptions, to writer: inout JSONWriter
    ) throws(RPCError) {
        let run = try run(
            arguments.read(0, CallRequest.init), at: stateHeight(arguments.blockOrHash(1)),
            supposing: options.stateOverrides, block: options.blockOverrides.checkedForCall())
        let message = try tracedMessage(of: run)
        var stage = TraceStage(run.state, fork: run.fork)
        try stage.trace(message, options, limits, to: &writer)
    }

    /// The message of a call that is to be traced, if the call can begin.
    func tracedMessage(of run: CallRun) throws(RPCError) -> TracedMessage {
        let gas = run.gas(atMost: limits.callGasMax)
        let obstacle = try answering(limits) { () throws(CallError) in try run.obstacle(gas: gas) }
        if let obstacle { throw .server("tracing failed: \(obstacle.gethMessage)", cause: obstacle.reason.cause) }
        return run.message(gas: gas)
    }

    fileprivate func trace(
        _ block: LoadedBlock, _ options: TraceOptions, to writer: inout JSONWriter
    ) throws(RPCError) {
        var replay = try replay(block)
        writer.beginArray()
        for (index, transaction) in block.block.transactions.enumerated() {
            writer.beginObject()
            writer.name("txHash")
            writer.hex(transaction.hash)
            writer.name("result")
            try replay.stage.trace(replay.message(index), options, limits, to: &writer)
            writer.endObject()
            try writer.checkSize()
        }
        writer.endArray()
    }
}

extension RPCError {
    /// geth's words for a block that is to be traced and is not there.
    static func blockNotFound(_ reference: BlockReference) -> RPCError {
        switch reference {
        case .height(let height): .server("block #\(height) not found")
        case .hash(let hash): .server("block \(hash) not found")
        case .latest, .pending: .server("block not found")
        }
    }
}
