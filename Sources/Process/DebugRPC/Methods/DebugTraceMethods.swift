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
                // titanoboa detects tracing with this request, and expects an empty trace.
                if options.tool.tracesUnknownHashes, hash == .zero, case .calls = options.watcher {
                    return writer.value(emptyTrace)
                }
                try context.trace(transaction: hash, options, to: &writer)
            }),
        RPCMethod(
            DebugMethod.debug_traceBlockByNumber,
            "Re-executes all transactions of a block, by number, and returns their traces.",
            [.required("block", .block), .optional("options", .traceOptions)],
            result: "array of objects: txHash, result",
            .reading { arguments, writer throws(RPCError) in
                var reference = try arguments.block(0)
                if reference == .pending, context.tool(arguments).tracesPendingAsLatest {
                    // The chain has executed no block yet.
                    guard context.chain.headHeight > context.firstHeight else { return writer.value(.array([])) }
                    reference = .latest
                }
                try context.trace(block: reference, arguments, to: &writer)
            }),
        RPCMethod(
            DebugMethod.debug_traceBlockByHash,
            "Re-executes all transactions of a block, by hash, and returns their traces.",
            [.required("hash", .hash), .optional("options", .traceOptions)],
            result: "array of objects: txHash, result",
            .reading { arguments, writer throws(RPCError) in
                let reference = BlockReference.hash(try arguments.hash(0))
                try context.trace(block: reference, arguments, to: &writer)
            }),
        RPCMethod(
            DebugMethod.debug_traceBlock, "Like debug_traceBlockByHash, for a sealed block that is given as RLP.",
            [.required("block", .data), .optional("options", .traceOptions)],
            result: "array of objects: txHash, result",
            .reading { arguments, writer throws(RPCError) in
                try context.trace(block: .hash(arguments.read(0, hashOfEncodedBlock)), arguments, to: &writer)
            }),
        RPCMethod(
            DebugMethod.debug_traceCall,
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
    ] + debugAccountMethods(context)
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
    func tracedTransaction(_ hash: Hash32, as tool: ToolProfile = .geth) throws(RPCError) -> SealedTransaction {
        guard let found = try sealed(hash) else { throw tool.missing(.tracedTransactionNotFound) }
        return found
    }

    /// The block of a transaction, where those before it have run.
    ///
    /// - Parameter toEnd: Whether the caller will also run the transactions after it.
    func replay(before found: SealedTransaction, toEnd: Bool = false) throws(RPCError) -> BlockReplay {
        let block: LoadedBlock = try found.block()
        var replay = try replay(block, running: toEnd ? block.block.transactions.count : found.index + 1)
        try tracing { () throws(CallError) in _ = try replay.run(first: found.index) }
        return replay
    }

    /// The block that is to be traced.
    func tracedBlock(_ reference: BlockReference, as tool: ToolProfile = .geth) throws(RPCError) -> LoadedBlock {
        if reference == .pending {
            throw RPCError(
                code: tool.hasResourceErrors ? -32602 : RPCError.serverCode, message: "pending block is not available")
        }
        if let block = try block(reference) { return block }
        throw tool.missing(.blockNotFound(reference))
    }

    fileprivate func trace(
        transaction hash: Hash32, _ options: TraceOptions, to writer: inout JSONWriter
    ) throws(RPCError) {
        let found = try tracedTransaction(hash, as: options.tool)
        var replay = try replay(before: found)
        try replay.stage.trace(replay.message(found.index), options, limits, to: &writer)
    }

    /// Traces the call of argument 0 on the state of argument 1, with what the options suppose.
    fileprivate func traceCall(
        _ arguments: Arguments, _ options: TraceOptions, to writer: inout JSONWriter
    ) throws(RPCError) {
        let (request, reference) = (try arguments.read(0, CallRequest.init), try arguments.blockOrHash(1))
        let (height, state): (Height, CallState)
        if let index = options.transactionIndex {
            let block: LoadedBlock = try tracedBlock(reference, as: options.tool)
            var replay = try replay(before: block.transaction(at: index, inArgument: 2))
            (height, state) = (block.header.number, replay.stage.commit())
        } else {
            height = try stateHeight(reference)
            state = tracedState(at: height)
        }
        let message: TracedMessage = try tracedMessage(
            request, at: height, on: state, as: options.tool, supposing: options.stateOverrides,
            block: options.blockOverrides.checkedForCall())
        var stage = TraceStage(state, fork: message.context.block.fork)
        try stage.trace(message, options, limits, to: &writer)
    }

    /// Traces a block with the options of argument 1.
    fileprivate func trace(
        block reference: BlockReference, _ arguments: Arguments, to writer: inout JSONWriter
    ) throws(RPCError) {
        writer.mayGrow(largeAnswers, smallerTrace)
        let tool: ToolProfile = tool(arguments)
        guard tool.reportsTraceErrorsPerTransaction else {
            let (options, block) = (try TraceOptions(arguments, 1, self), try tracedBlock(reference))
            return try trace(block, replay(block), options, to: &writer)
        }
        let block: LoadedBlock = try tracedBlock(reference, as: tool)
        let options: TraceOptions
        let replay: BlockReplay
        do {
            options = try TraceOptions(arguments, 1, self)
            replay = try self.replay(block)
        } catch {
            // Block 0 is not traceable, and has no transaction that could report it.
            guard block.header.number > 0 else { throw error }
            return writer.array(block.block.transactions) { writer, transaction in
                writer.value(["txHash": .string(transaction.hash.hex), "error": .string(error.message)])
            }
        }
        try trace(block, replay, options, to: &writer)
    }

    private func trace(
        _ block: LoadedBlock, _ replay: consuming BlockReplay, _ options: TraceOptions, to writer: inout JSONWriter
    ) throws(RPCError) {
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

extension LoadedBlock {
    /// The transaction at an index that a caller has given.
    func transaction(at index: Int, inArgument argument: Int) throws(RPCError) -> SealedTransaction {
        guard index < block.transactions.count else {
            let count: String = block.transactions.count.counted("transaction")
            throw .invalidArgument(argument, "index \(index) is out of bounds: block \(header.number) has \(count)")
        }
        return SealedTransaction(block: self, index: index)
    }
}

extension RPCError {
    static let tracedTransactionNotFound: RPCError = .server("transaction not found")

    /// geth's words for a block that is to be traced and is not there.
    static func blockNotFound(_ reference: BlockReference) -> RPCError {
        switch reference {
        case .height(let height): .server("block #\(height) not found")
        case .hash(let hash): .server("block \(hash) not found")
        case .latest, .pending: .server("block not found")
        }
    }
}
