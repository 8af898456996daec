import Calls
import Chain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_new*Filter and what is asked of them: for clients that poll. Those that subscribe need none.
package func ethFilterMethods(_ context: RPCContext) -> [RPCMethod] {
    let id: [Parameter] = [.required("filterId", .wideQuantity)]
    return [
        RPCMethod(
            EthMethod.eth_newFilter, "Creates a log filter. The filter expires if it is not polled.",
            [.required("filter", .logFilter)], result: "filter id",
            .immediate { arguments, writer throws(RPCError) in
                var filter: LogFilter = try arguments.read(0, LogFilter.init)
                let head: Height = context.chain.headHeight
                var first: Height = head + 1
                if context.tool(arguments).replaysPastLogs {
                    if case .range(.latest, .height(let last)) = filter.span, last >= head {
                        filter.span = .range(from: .height(head), to: .height(last))
                    }
                    if filter.json["fromBlock"]?.isNull == false, case .height(let from) = filter.bounds.from {
                        first = min(from, first)
                    }
                }
                try filter.checkRange()
                let subject = FilterBook.Subject.logs(filter, next: LogPlace(height: first))
                writer.quantity(try context.filters.install(subject, of: arguments.caller))
            }),
        RPCMethod(
            EthMethod.eth_newBlockFilter, "Creates a filter for new blocks.", result: "filter id",
            .immediate { arguments, writer throws(RPCError) in
                let subject = FilterBook.Subject.blocks(next: context.chain.headHeight + 1)
                writer.quantity(try context.filters.install(subject, of: arguments.caller))
            }),
        RPCMethod(
            EthMethod.eth_newPendingTransactionFilter, "Creates a filter for new executable transactions in the pool.",
            [.optional("hydrated", .flag)], result: "filter id",
            .immediate { arguments, writer throws(RPCError) in
                let hydrated = try arguments.flag(0) ?? false
                writer.quantity(try context.filters.installPending(hydrated: hydrated, of: arguments.caller))
            }),
        RPCMethod(
            EthMethod.eth_uninstallFilter, "Removes a filter.", id, result: "true or false",
            .immediate { arguments, writer throws(RPCError) in
                writer.bool(context.filters.uninstall(try arguments.read(0, wideQuantityArgument)))
            }),
        RPCMethod(
            EthMethod.eth_getFilterChanges,
            "Returns the hashes, transactions or logs that are new since the filter was last polled.", id,
            result: "array of hashes, transactions or logs",
            .asking { arguments, writer throws(RPCError) in
                try await context.changes(of: arguments.read(0, wideQuantityArgument), &writer)
            }),
        RPCMethod(
            EthMethod.eth_getFilterLogs, "Returns all logs that match a log filter.", id, result: "array of logs",
            .reading { arguments, writer throws(RPCError) in
                let filter = try context.filters.logFilter(try arguments.read(0, wideQuantityArgument))
                try context.logs(of: filter, as: context.tool(arguments), to: &writer)
            }),
    ]
}

extension RPCContext {
    fileprivate func changes(of id: UInt256, _ writer: inout JSONWriter) async throws(RPCError) {
        switch try filters.take(id, headHeight: { chain.headHeight }) {
        case .nothing:
            writer.beginArray()
            writer.endArray()
        case .blocks(let heights):
            do throws(RPCError) {
                try hashes(ofBlocksAt: heights, to: &writer)
            } catch {
                filters.giveBack(id, from: heights.lowerBound)
                throw error
            }
        case .logs(let poll, let last):
            writer.beginArray()
            let start = writer.mark
            // A poll that a rollback or another poll has overtaken returns nothing; the next one has the changes.
            do throws(RPCError) {
                let (logs, next) = try logChanges(of: poll, through: last, to: &writer)
                if !filters.finish(poll, delivering: logs, next: next) { writer.rewind(to: start) }
            } catch {
                if filters.isCurrent(poll) { throw error }
                writer.rewind(to: start)
            }
            writer.endArray()
        case .pending(let hashes, hydrated: false):
            writer.array(hashes) { writer, hash in writer.hex(hash) }
        case .pending(let hashes, hydrated: true):
            try await transactions(hashes, to: &writer)
        }
    }

    private func hashes(ofBlocksAt heights: ClosedRange<Height>, to writer: inout JSONWriter) throws(RPCError) {
        writer.beginArray()
        for height in heights {
            let found = try reading { () throws(ChainReadError) in try chain.hash(ofBlockAt: height) }
            guard let hash = found else { throw .internalError("block \(height) is missing") }
            writer.hex(hash)
        }
        writer.endArray()
    }

    /// Writes the removed logs, and then as many new ones as the response has room for.
    ///
    /// - Returns: The new logs that were written, and the place at which the next poll starts.
    private func logChanges(
        of poll: FilterBook.LogPoll, through last: Height, to writer: inout JSONWriter
    ) throws(RPCError) -> (logs: [PlacedLog], next: LogPlace) {
        for log in poll.removed { writer.log(log, isRemoved: true) }
        let end = max(poll.start, LogPlace(height: last + 1))
        guard case (var first, let through)? = poll.filter.part(from: poll.start, through: last) else {
            return ([], end)
        }
        // No rollback reaches the blocks before the chain's own, so their logs need not be remembered.
        if let earlier = origin, case let boundary = earlier.lastBlock.number, first.height <= boundary {
            for log in try earlier.logs(of: poll.filter, in: first.height...min(through, boundary)) {
                writer.value(log)
            }
            first = LogPlace(height: boundary + 1)
        }
        var written: [PlacedLog] = []
        let rest = try logs(
            of: poll.filter, from: first, through: through, max: limits.logsMax - poll.removed.count, to: &writer
        ) { log, writer in
            // The largest log that a block has room for fits into the other half.
            guard writer.count <= limits.responseBytesMax / 2 else { return false }
            written.append(log)
            return true
        }
        // A response that cannot be sent must not advance the filter.
        try writer.checkSize()
        return (written, rest ?? end)
    }

    /// Those of the transactions that still wait or have been sealed, in full.
    private func transactions(_ hashes: [Hash32], to writer: inout JSONWriter) async throws(RPCError) {
        writer.beginArray()
        for hash in hashes {
            guard !Task.isCancelled else { throw .timeout }
            try await knownTransaction(hash, to: &writer)
            try writer.checkSize()
        }
        writer.endArray()
    }
}
