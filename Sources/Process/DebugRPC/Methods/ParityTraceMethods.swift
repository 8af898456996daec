import Calls
import Chain
import EVM
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// trace_*: the flat call traces of Parity, anvil and reth, which indexers read.
package func parityTraceMethods(_ context: RPCContext) -> [RPCMethod] {
    listingMethods(context) + replayMethods(context)
}

private let smallerRequest = "request fewer blocks, or one transaction at a time"

private func listingMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "trace_transaction", "Returns the calls of a sealed transaction as a flat list, in Parity's format.",
            [.required("hash", .hash)], result: "array of objects or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0)) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, "use trace_get to get one call at a time")
                let (trace, outermost) = try context.flatTrace(of: found)
                try trace.write(outermost, to: &writer)
            }),
        RPCMethod(
            "trace_get", "Returns the call of a sealed transaction that has the given traceAddress.",
            [.required("hash", .hash), .required("traceAddress", .traceAddress)], result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                let place = try arguments.read(1) { value throws(JSONMismatch) in
                    try listArgument(value, countArgument)
                }
                guard let found = try context.sealed(arguments.hash(0)) else { return writer.null() }
                let (trace, outermost) = try context.flatTrace(of: found)
                var match: FlatCallTrace.Entry?
                try trace.forEach(in: outermost) { if $0.place == place { match = $0 } }
                if let match { try trace.write(match, to: &writer) } else { writer.null() }
            }),
        RPCMethod(
            "trace_block", "Returns the calls of all transactions in a block as a flat list.",
            [.required("block", .looseBlock)], result: "array of objects or null",
            .reading { arguments, writer throws(RPCError) in
                guard let block = try context.sealedBlock(arguments.looseBlock(0)) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, smallerRequest)
                var filter = TraceFilter()
                writer.beginArray()
                try context.writeCalls(in: block, &filter, to: &writer)
                writer.endArray()
            }),
        RPCMethod(
            "trace_filter", "Returns the calls in a range of blocks that match the given senders and recipients.",
            [.required("filter", .traceFilter)], result: "array of objects",
            .reading { arguments, writer throws(RPCError) in
                writer.mayGrow(context.largeAnswers, smallerRequest)
                try context.writeCalls(
                    matching: arguments.read(0) { value throws(JSONMismatch) in try TraceFilter(value) }, to: &writer)
            }),
    ]
}

private func replayMethods(_ context: RPCContext) -> [RPCMethod] {
    let result = "object: output, trace, stateDiff, vmTrace"
    return [
        RPCMethod(
            "trace_call", "Executes a call on the state of a block and returns its calls, its state changes or both.",
            [.required("transaction", .call), .required("traceTypes", .traceTypes), .optional("block", .looseBlock)],
            result: result,
            .asking { arguments, writer throws(RPCError) in
                let (types, block) = (try arguments.read(1, ReplayTypes.init), try arguments.looseBlock(2))
                let context = try await context.at(block)
                writer.mayGrow(context.largeAnswers, smallerRequest)
                let run = try context.run(arguments.read(0, CallRequest.init), at: context.stateHeight(block))
                let message = try context.tracedMessage(of: run)
                var stage = TraceStage(run.state, fork: run.fork)
                try stage.replay(message, types, context.limits, to: &writer)
            }),
        RPCMethod(
            "trace_replayTransaction",
            "Re-executes a sealed transaction and returns its calls, its state changes or both.",
            [.required("hash", .hash), .required("traceTypes", .traceTypes)], result: result,
            .reading { arguments, writer throws(RPCError) in
                let types = try arguments.read(1, ReplayTypes.init)
                let found = try context.tracedTransaction(arguments.hash(0))
                writer.mayGrow(context.largeAnswers, smallerRequest)
                var replay = try context.replay(before: found)
                try replay.stage.replay(replay.message(found.index), types, context.limits, to: &writer)
            }),
        RPCMethod(
            "trace_replayBlockTransactions", "Same as trace_replayTransaction, for all transactions of a block.",
            [.required("block", .looseBlock), .required("traceTypes", .traceTypes)], result: "array of objects or null",
            .reading { arguments, writer throws(RPCError) in
                let types = try arguments.read(1, ReplayTypes.init)
                guard let block = try context.sealedBlock(arguments.looseBlock(0)) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, smallerRequest)
                writer.beginArray()
                try context.eachMessage(in: block) { message, stage throws(RPCError) in
                    try stage.replay(message, types, context.limits, to: &writer)
                }
                writer.endArray()
            }),
    ]
}

extension Parameter.Kind {
    fileprivate static let traceAddress = Self("array of call indices (hex or decimal); empty for the top-level call")
    fileprivate static let traceTypes = Self(
        "array of trace and stateDiff", schema: ["type": "array", "items": ["enum": ["trace", "stateDiff"]]])
    fileprivate static let traceFilter = Self("object: fromBlock, toBlock, fromAddress, toAddress, mode, after, count")
}

/// The elements of an argument that is an array.
func listArgument<Element>(
    _ value: JSONValue, _ read: (JSONValue) throws(JSONMismatch) -> Element
) throws(JSONMismatch) -> [Element] {
    guard let elements = value.array else { throw JSONMismatch("expected an array, found \(value.kind)") }
    return try elements.map(read)
}

extension RPCContext {
    /// Nil if there is no such block.
    fileprivate func sealedBlock(_ reference: BlockReference) throws(RPCError) -> LoadedBlock? {
        try reference == .pending ? tracedBlock(reference) : block(reference)
    }

    fileprivate func flatTrace(of found: SealedTransaction) throws(RPCError) -> (FlatCallTrace, CallTracer.Call) {
        var replay = try replay(before: found)
        let message = replay.message(found.index)
        return (FlatCallTrace(parity: message, showsOrigin: true), try replay.stage.calls(of: message, limits))
    }

    /// Hands each transaction to `execute`, which must run it. A block without any, such as genesis, needs no state.
    fileprivate func eachMessage(
        in block: LoadedBlock, _ execute: (TracedMessage, inout TraceStage) throws(RPCError) -> Void
    ) throws(RPCError) {
        guard !block.block.transactions.isEmpty else { return }
        var replay = try replay(block)
        for index in block.block.transactions.indices {
            let message = replay.message(index)
            try execute(message, &replay.stage)
        }
    }

    fileprivate func writeCalls(
        in block: LoadedBlock, _ filter: inout TraceFilter, to writer: inout JSONWriter
    ) throws(RPCError) {
        try eachMessage(in: block) { message, stage throws(RPCError) in
            guard !filter.isFull else { return }
            let trace = FlatCallTrace(parity: message, showsOrigin: true)
            try trace.forEach(in: stage.calls(of: message, limits)) { entry throws(RPCError) in
                if filter.takes(entry.call) { try trace.write(entry, to: &writer) }
            }
        }
    }

    fileprivate func writeCalls(matching filter: TraceFilter, to writer: inout JSONWriter) throws(RPCError) {
        var filter = filter
        guard let first = try height(of: filter.fromBlock) else { throw .blockNotFound(filter.fromBlock) }
        guard let last = try height(of: filter.toBlock) else { throw .blockNotFound(filter.toBlock) }
        guard first <= last else { throw .invalidArgument(0, "fromBlock \(first) is after toBlock \(last)") }
        let tooWide = RPCError.invalidArgument(
            0, "the range has more than \(limits.logBlocksMax.grouped) blocks (logBlocksMax)")
        // A run of derived blocks counts as one, which only reading the range can tell.
        guard last - first < limits.logBlocksMax || cheatCodes.overrides != nil else { throw tooWide }
        let limit = TimeLimit.after(limits.traceReadTimeout)
        var (next, blocksLeft) = (first, limits.logBlocksMax)
        writer.beginArray()
        while case let height = next, height <= last, !filter.isFull {
            guard blocksLeft > 0 else { throw tooWide }
            guard !limit.isOver else { throw .server("execution timeout at block \(height): request fewer blocks") }
            guard let header = try reading({ () throws(ChainReadError) in try chain.header(at: height) }) else {
                throw .blockNotFound(.height(height))
            }
            (next, blocksLeft) = (try heightWorthReading(after: header), blocksLeft - 1)
            guard header.transactionsRoot != Header.emptyTrieRoot else { continue }
            try writeCalls(in: tracedBlock(.height(height)), &filter, to: &writer)
        }
        writer.endArray()
    }
}
