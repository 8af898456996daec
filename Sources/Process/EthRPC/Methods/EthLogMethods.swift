import Calls
import Chain
package import EthereumChain
package import JSON
import NodeAPI
package import Primitives
package import RPCServer
import ToolProfiles

/// eth_getLogs. The filters that a node remembers ask the same.
package func ethLogMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.logs.description,
            .reading { arguments, writer throws(RPCError) in
                let (filter, tool) = (try arguments.read(0, LogFilter.init), context.tool(arguments))
                if tool.refusesFutureLogs, case .range(let from, let to) = filter.span {
                    for case .height(let height) in [from, to] where height > context.chain.headHeight {
                        throw .server(
                            "block range extends beyond current head block",
                            cause: .blockOutOfRange(head: context.chain.headHeight, found: height))
                    }
                }
                try context.logs(of: filter, as: tool, to: &writer)
            })
    ]
}

extension RPCContext {
    /// Like `logs(of:to:)`, but a tool may allow a range that ends after the head.
    func logs(of filter: LogFilter, as tool: ToolProfile, to writer: inout JSONWriter) throws(RPCError) {
        var filter: LogFilter = filter
        if tool.clampsLogRange, case .range(let from, .height(let to)) = filter.span, to > chain.headHeight {
            filter.span = .range(from: from, to: .latest)
        }
        try logs(of: filter, to: &writer)
    }

    /// All logs that `filter` means, as an array: of one block all there are, since nobody can ask for less.
    package func logs(of filter: LogFilter, to writer: inout JSONWriter) throws(RPCError) {
        guard var heights = try heights(filter.span) else {
            writer.beginArray()
            return writer.endArray()
        }
        let isOneBlock = heights.count == 1
        if isOneBlock { writer.mayGrow(largeAnswers, "filter by address or topic") }
        writer.beginArray()
        if let earlier = origin, heights.lowerBound <= earlier.lastBlock.number {
            let last: Height = earlier.lastBlock.number
            for log in try earlier.logs(of: filter, in: heights.clamped(to: 0...last)) { writer.value(log) }
            guard heights.upperBound > last else { return writer.endArray() }
            heights = last + 1...heights.upperBound
        }
        let first = heights.lowerBound
        var count = 0
        let rest = try logs(
            of: filter, from: LogPlace(height: first), through: heights.upperBound,
            max: isOneBlock ? .max : limits.logsMax, to: &writer
        ) { _, writer throws(RPCError) in
            try writer.checkSize()
            count += 1
            return true
        }
        if rest != nil, count < limits.logsMax { throw rangeTooWide }
        if let rest {
            // In words that indexers look for to ask again for less.
            let range = "[\(UInt256(first).quantity), \(UInt256(max(first, rest.height - 1)).quantity)]"
            throw .server("query returned more than \(limits.logsMax) results. Try with this block range \(range).")
        }
        writer.endArray()
    }

    private var rangeTooWide: RPCError { .invalidParameters("exceed maximum block range: \(limits.logBlocksMax)") }

    /// Writes the logs that match, from `start` through the block at `last`, at most `max` of them. It looks
    /// at no more than `RPCLimits.logBlocksMax` blocks. A run of derived blocks counts as one, and blocks that the chain's
    /// log index rules out do not count.
    ///
    /// - Parameter admits: Asked before each log whether the response may take it.
    /// - Returns: The first log for which there was no room; nil where all were written.
    package func logs(
        of filter: LogFilter, from start: LogPlace, through last: Height, max: Int, to writer: inout JSONWriter,
        admits: (PlacedLog, inout JSONWriter) throws(RPCError) -> Bool
    ) throws(RPCError) -> LogPlace? {
        var (room, next, blocksLeft) = (max, start.height, limits.logBlocksMax)
        var indexed: ArraySlice<Height> = []
        var cacheRoom: Int = limits.cachedBlocksMax
        while next <= last {
            if chain.hasLogIndex, indexed.isEmpty {
                let range = next...last
                indexed = try reading { () throws(ChainReadError) in
                    try chain.heightsWithLogs(of: filter.addresses, in: range, countMax: Self.indexedHeightsMax)
                }[...]
                if indexed.isEmpty { break }
            }
            let height = indexed.popFirst() ?? next
            guard blocksLeft > 0 else { return LogPlace(height: height) }
            blocksLeft -= 1
            // Whoever waited for the answer has been told that it does not come.
            guard !Task.isCancelled else { throw .timeout }
            let header = try reading { () throws(ChainReadError) in try chain.header(at: height) }
            guard let header else { throw .internalError("block \(height) is missing") }
            next = try heightWorthReading(after: header)
            guard filter.mayMatch(header.logsBloom), header.logsBloom != .empty else { continue }
            cacheRoom -= 1
            for log in try logs(of: filter, in: header, caching: cacheRoom >= 0) where log.place >= start {
                guard room > 0, try admits(log, &writer) else { return log.place }
                room -= 1
                writer.log(log)
            }
        }
        return nil
    }

    /// - Parameter caching: False once a query has filled the block cache, because further blocks would only evict those.
    private func logs(of filter: LogFilter, in header: EthereumHeader, caching: Bool) throws(RPCError) -> [PlacedLog] {
        let height: Height = header.number
        if !caching,
            let found = try reading({ () throws(ChainReadError) in try chain.logs(at: height) { filter.matches($0) } })
        {
            let inclusion: Inclusion = Inclusion(header, hash: found.blockHash, under: profile)
            return found.logs.map { PlacedLog($0, in: inclusion) }
        }
        guard let block = try blocks.block(at: height) else { throw .internalError("block \(height) is missing") }
        return try block.logs(where: filter.matches)
    }

    /// Heights that are read from the log index at once.
    private static var indexedHeightsMax: Int { 256 }

    /// The first height above `header` that is not in the same run of derived blocks.
    package func heightWorthReading(after header: EthereumHeader) throws(RPCError) -> Height {
        (try reading { () throws(ChainReadError) in try chain.runEnd(header) } ?? header.number) + 1
    }

    /// Nil where somebody asks from a block on that has yet to come.
    private func heights(_ span: LogFilter.Span) throws(RPCError) -> ClosedRange<Height>? {
        let head = chain.headHeight
        switch span {
        case .block(let hash):
            guard let height = try height(of: .hash(hash)) else { throw .server("unknown block") }
            return height...height
        case .range(.pending, _), .range(_, .pending): throw .pendingLogs
        case .range(.height(let from), .latest) where from > head: return nil
        case .range(let from, let to):
            let (from, to) = (asked(from, head), asked(to, head))
            guard from <= to else { throw .invalidBlockRange }
            guard to <= head else { throw .invalidParameters("block range extends beyond current head block") }
            guard chain.hasLogIndex || to - from < limits.logBlocksMax || cheatCodes.overrides != nil || origin != nil
            else {
                throw rangeTooWide
            }
            return from...to
        }
    }

    private func asked(_ reference: BlockReference, _ head: Height) -> Height {
        if case .height(let height) = reference { height } else { head }
    }
}
