import Calls
import Chain
import EVM
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// trace_*: the flat call traces of Parity, anvil and reth, which indexers read.
package func parityTraceMethods(_ context: RPCContext) -> [RPCMethod] {
    listingMethods(context) + parityCallMethods(context) + parityReplayMethods(context) + opcodeGasMethods(context)
}

private let smallerRequest = "request fewer blocks, or one transaction at a time"

/// The blocks before the chain's first one that a trace_filter covers. Each of them is a request to a fork's origin.
private let earlierBlocksMax: UInt64 = 1_000

private func listingMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.trace_transaction,
            "Returns the calls of a sealed transaction as a flat list, in Parity's format.",
            [.required("hash", .hash)], result: "array of objects or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0)) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, "use trace_get to get one call at a time")
                let (trace, outermost) = try context.flatTrace(of: found, as: context.tool(arguments))
                try trace.write(outermost, to: &writer)
            }),
        RPCMethod(
            DebugMethod.trace_get, "Returns the call of a sealed transaction that has the given traceAddress.",
            [.required("hash", .hash), .required("traceAddress", .traceAddress)], result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                let place = try arguments.read(1) { value throws(JSONMismatch) in
                    if context.tool(arguments).refusesNumericTraceIndices {
                        _ = try listArgument(value, quantityArgument)
                    }
                    return try listArgument(value, countArgument)
                }
                guard let found = try context.sealed(arguments.hash(0)) else { return writer.null() }
                let (trace, outermost) = try context.flatTrace(of: found, as: context.tool(arguments))
                var match: FlatCallTrace.Entry?
                try trace.forEach(in: outermost) { if $0.place == place { match = $0 } }
                if let match { try trace.write(match, to: &writer) } else { writer.null() }
            }),
        RPCMethod(
            DebugMethod.trace_block, "Returns the calls of all transactions in a block as a flat list.",
            [.required("block", .looseBlock)], result: "array of objects or null",
            .reading { arguments, writer throws(RPCError) in
                let (reference, tool) = (try arguments.looseBlock(0), context.tool(arguments))
                guard let block = try context.sealedBlock(reference, as: tool) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, smallerRequest)
                var filter = TraceFilter()
                writer.beginArray()
                try context.writeCalls(in: block, &filter, as: tool, to: &writer)
                writer.endArray()
            }),
        RPCMethod(
            DebugMethod.trace_filter,
            "Returns the calls in a range of blocks that match the given senders and recipients.",
            [.required("filter", .traceFilter)], result: "array of objects",
            .reading { arguments, writer throws(RPCError) in
                writer.mayGrow(context.largeAnswers, smallerRequest)
                try context.writeCalls(
                    matching: arguments.read(0) { value throws(JSONMismatch) in try TraceFilter(value) },
                    as: context.tool(arguments), to: &writer)
            }),
    ]
}

extension Parameter.Kind {
    fileprivate static let traceAddress = Self("array of call indices (hex or decimal); empty for the top-level call")
}

/// The elements of an argument that is an array.
func listArgument<Element>(
    _ value: JSONValue, _ read: (JSONValue) throws(JSONMismatch) -> Element
) throws(JSONMismatch) -> [Element] {
    guard let elements = value.array else { throw JSONMismatch("expected an array, found \(value.kind)") }
    return try elements.map(read)
}

extension RPCContext {
    /// Nil if there is no such block, unless that is an error for the tool.
    func sealedBlock(_ reference: BlockReference, as tool: ToolProfile) throws(RPCError) -> LoadedBlock? {
        try reference == .pending || tool.refusesUnknownBlockTraces
            ? tracedBlock(reference, as: tool) : block(reference)
    }

    fileprivate func flatTrace(of found: SealedTransaction, as tool: ToolProfile) throws(RPCError) -> (
        FlatCallTrace, CallTracer.Call
    ) {
        let (message, outermost): MessageCalls = try messageCalls(of: found)
        return (FlatCallTrace(parity: message, as: tool, showsOrigin: true), outermost)
    }

    /// Hands each transaction to `execute`, which must run it. A block without any, such as genesis, needs no state.
    func eachMessage(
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
        in block: LoadedBlock, _ filter: inout TraceFilter, as tool: ToolProfile, to writer: inout JSONWriter
    ) throws(RPCError) {
        try visitCalls(in: block) { _, found throws(RPCError) in
            let trace = FlatCallTrace(parity: found.message, as: tool, showsOrigin: true)
            try trace.forEach(in: found.outermost) { entry throws(RPCError) in
                if filter.takes(entry.call) { try trace.write(entry, to: &writer) }
            }
            return !filter.isFull
        }
    }

    fileprivate func writeCalls(matching filter: TraceFilter, as tool: ToolProfile, to writer: inout JSONWriter)
        throws(RPCError)
    {
        var filter = filter
        let history: (any ChainHistory)? = origin
        func bound(_ reference: BlockReference) throws(RPCError) -> Height {
            if case .height(let height) = reference, let history, height <= history.lastBlock.number { return height }
            if let height = try height(of: reference) { return height }
            if case .hash(let hash) = reference, let height = try history?.canonicalHeight(of: hash) { return height }
            throw tool.missing(.blockNotFound(reference))
        }
        let first: Height = try bound(filter.fromBlock ?? (tool.filtersTracesFromLatest ? .latest : .height(0)))
        let last: Height = try bound(filter.toBlock)
        guard first <= last else { throw .invalidArgument(0, "fromBlock \(first) is after toBlock \(last)") }
        if let end = history?.lastBlock.number, first <= end, min(last, end) - first >= earlierBlocksMax {
            throw .invalidArgument(
                0,
                "the range has more than \(earlierBlocksMax.grouped) blocks up to block \(end), where this chain begins"
            )
        }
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
            if let history, height <= history.lastBlock.number {
                try history.writeCalls(at: height, &filter, to: &writer)
                next += 1
                continue
            }
            guard let header = try reading({ () throws(ChainReadError) in try chain.header(at: height) }) else {
                throw .blockNotFound(.height(height))
            }
            (next, blocksLeft) = (try heightWorthReading(after: header), blocksLeft - 1)
            guard header.transactionsRoot != Header.emptyTrieRoot else { continue }
            try writeCalls(in: tracedBlock(.height(height)), &filter, as: tool, to: &writer)
        }
        writer.endArray()
    }
}

extension ChainHistory {
    /// Traces are requested by height, so a block that a reorganization has replaced must count as unknown.
    fileprivate func canonicalHeight(of hash: Hash32) throws(RPCError) -> Height? {
        guard let height = try height(ofBlock: hash) else { return nil }
        let request: RawRequest = .init(EthAPI.blockByNumber.name, .string(height.quantity), .bool(false))
        return try result(of: request, about: .height(height))["hash"]?.string?.lowercased() == hash.hex ? height : nil
    }

    fileprivate func writeCalls(at height: Height, _ filter: inout TraceFilter, to writer: inout JSONWriter)
        throws(RPCError)
    {
        let request = RawRequest(DebugMethod.trace_block.rawValue, .string(height.quantity))
        guard let traces = try result(of: request, about: .height(height)).array else {
            throw .server("the traces of block \(height) are not available")
        }
        for trace in traces where filter.takes(listed: trace) { writer.value(trace) }
        try writer.checkSize()
    }
}
