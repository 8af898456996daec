import Calls
import Chain
import EthereumChain
import JSON
import NodeAPI
package import Primitives
package import RPCServer
package import ToolProfiles
import Validation

/// eth_* about prices. Header, history and suggestions agree on the base fee.
package func ethFeeMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.gasPrice.description,
            .reading { arguments, writer throws(RPCError) in
                writer.quantity(try context.gasPrice(as: context.tool(arguments)))
            }),
        RPCMethod(
            EthMethod.eth_maxPriorityFeePerGas, "Returns the suggested priority fee (tip).", result: "quantity",
            .reading { arguments, writer throws(RPCError) in
                writer.quantity(try context.suggestedTip(as: context.tool(arguments)))
            }),
        RPCMethod(
            EthMethod.eth_baseFee, "Returns the base fee of the next block, or null before London.", result: "quantity",
            .reading { _, writer throws(RPCError) in
                guard !context.isBeforeLondon else { return writer.null() }
                try writer.quantity(context.nextBaseFee(after: try context.head().header))
            }),
        RPCMethod(
            EthMethod.eth_blobBaseFee, "Returns the blob base fee of the next block (EIP-4844).", result: "quantity",
            .reading { _, writer throws(RPCError) in
                if context.hasBlobs { return writer.quantity(try context.nextBlobBaseFee()) }
                // The fee is constant without blobs. An imported chain answers for its head, as geth does.
                writer.quantity(context.profile.blobBaseFee(of: try context.head().header))
            }),
        RPCMethod(
            EthAPI.feeHistory.description,
            .reading { arguments, writer throws(RPCError) in try context.feeHistory(arguments, &writer) }),
    ]
}

extension RPCContext {
    /// In peb. Clients estimate with it on the head, and then send with it into the next block: both must take it.
    package func gasPrice(as tool: ToolProfile = .geth) throws(RPCError) -> UInt256 {
        if isBeforeLondon,
            let price = try cheatCodes.changedGasPrice?.price() ?? cheatCodes.gasPrice ?? tool.legacyGasPrice
        {
            return price
        }
        let header = try head().header
        let (next, tip): (UInt256, UInt256) = try (nextBaseFee(after: header), suggestedTip(as: tool))
        let margin: UInt256 = next &* tool.priceMargin(withTip: tip) / 100
        return max(tool.pricesForNextBlock ? 0 : header.baseFee, next &+ margin) &+ tip
    }

    func nextBlobBaseFee() throws(RPCError) -> UInt256 {
        let header: EthereumHeader = try head().header
        return profile.blobBaseFee(after: header, at: header.timestamp)
    }

    func suggestedTip(as tool: ToolProfile) throws(RPCError) -> UInt256 {
        if let fixed = tool.suggestedTip { return fixed }
        if tool.waivesTipAtMinimumFee, case let header = try head().header,
            case .own(let spec) = try profile(above: header.number).rules,
            try nextBaseFee(after: header) <= spec.gas.bounding(0)
        {
            return tool.tipMin
        }
        return try tips.suggestion(self)
    }

    fileprivate func feeHistory(_ arguments: Arguments, _ writer: inout JSONWriter) throws(RPCError) {
        let percentiles = try percentiles(arguments)
        let newest = try newestBlock(arguments)
        let countMax = percentiles.isEmpty ? limits.feeHistoryBlocksMax : limits.feeHistoryRewardBlocksMax
        // The origin of a fork answers for its own blocks.
        let own: UInt64 = origin == nil ? newest + 1 : newest - min(newest, firstHeight)
        let count = min(try feeHistoryCount(arguments), UInt64(countMax), own)
        guard count > 0 else { return writer.emptyFeeHistory() }
        let heights = (newest + 1 - count)...newest
        let rewards = try percentiles.isEmpty ? nil : rewards(ofBlocksAt: heights, at: percentiles)
        var headers: [EthereumHeader] = []
        for height in heights {
            // Not the blocks: a thousand full ones take seconds.
            guard let header = try reading({ () throws(ChainReadError) in try chain.header(at: height) }) else {
                throw .internalError("block \(height) is missing")
            }
            headers.append(header)
        }
        let last = headers[headers.count - 1]
        let prices = FeeHistory(
            headers: headers, nextBaseFee: try nextBaseFee(after: last),
            blobBaseFees: headers.map { profile.blobBaseFee(of: $0) }
                + [profile.blobBaseFee(after: last, at: last.timestamp)],
            blobGasRatios: headers.map { header in
                let most = profile.blobGasMax(at: header.timestamp)
                return most == 0 ? 0 : Double(header.blobGasUsed ?? 0) / Double(most)
            },
            rewards: rewards ?? (tool(arguments).alwaysListsRewards ? [] : nil))
        writer.feeHistory(prices)
    }

    private func newestBlock(_ arguments: Arguments) throws(RPCError) -> Height {
        let head = chain.headHeight
        guard case .height(let asked) = try arguments.block(1) else { return head }
        guard asked <= head else {
            throw .server("request beyond head block: requested \(asked), head \(head)")
        }
        return asked
    }

    private func percentiles(_ arguments: Arguments) throws(RPCError) -> [Double] {
        guard let list = arguments[2] else { return [] }
        guard let values = list.array else { throw .invalidArgument(2, "expected an array, found \(list.kind)") }
        guard values.count <= limits.rewardPercentilesMax else {
            throw .server("over the query limit \(limits.rewardPercentilesMax)")
        }
        var percentiles: [Double] = []
        for value in values {
            guard let percentile = value.double else { throw .invalidArgument(2, "expected numbers") }
            let isRepeated: Bool = percentile == percentiles.last && tool(arguments).refusesRepeatedPercentiles
            guard (0...100).contains(percentile), percentile >= percentiles.last ?? 0, !isRepeated else {
                throw .server("invalid reward percentile: \(percentile)", cause: .invalidPercentiles)
            }
            percentiles.append(percentile)
        }
        return percentiles
    }

    /// For each block the tips at the percentiles of its gas.
    private func rewards(
        ofBlocksAt heights: ClosedRange<Height>, at percentiles: [Double]
    ) throws(RPCError) -> [[UInt256]] {
        var rewards: [[UInt256]] = []
        for height in heights {
            guard let block = try blocks.block(at: height) else {
                throw .internalError("block \(height) is missing")
            }
            rewards.append(try self.rewards(of: block, at: percentiles))
        }
        return rewards
    }

    private func rewards(of block: LoadedBlock, at percentiles: [Double]) throws(RPCError) -> [UInt256] {
        var gasBefore: Gas = 0
        var paid: [(tip: UInt256, gas: Gas)] = []
        for (transaction, receipt) in zip(block.block.transactions, try block.receipts()) {
            let tip = transaction.tip(baseFee: block.header.baseFee)
            paid.append((tip, receipt.cumulativeGasUsed - gasBefore))
            gasBefore = receipt.cumulativeGasUsed
        }
        guard !paid.isEmpty else { return percentiles.map { _ in .zero } }
        paid.sort { $0.tip < $1.tip }
        var place = 0
        var gas = paid[0].gas
        return percentiles.map { percentile in
            let threshold = Gas(exactly: (Double(gasBefore) * percentile / 100).rounded(.down)) ?? .max
            while gas < threshold, place < paid.count - 1 {
                place += 1
                gas += paid[place].gas
            }
            return paid[place].tip
        }
    }
}

/// What eth_feeHistory tells: a value a block, and of fees those of the next block too.
private struct FeeHistory {
    let headers: [EthereumHeader]
    let nextBaseFee: UInt256
    let blobBaseFees: [UInt256]
    let blobGasRatios: [Double]
    let rewards: [[UInt256]]?
}

/// A hex quantity, or a decimal number as JSON or as text.
private func blockCountArgument(_ value: JSONValue) throws(JSONMismatch) -> UInt64 {
    if case .number(let digits) = value, let count = UInt64(digits) { return count }
    if let text = value.string, let count = UInt64(text) { return count }
    return try quantityArgument(value)
}

extension RPCContext {
    /// How many blocks a request of `eth_feeHistory` asks for.
    package func feeHistoryCount(_ arguments: Arguments) throws(RPCError) -> UInt64 {
        guard tool(arguments).saturatesFeeHistoryCount else { return try arguments.read(0, blockCountArgument) }
        return try arguments.read(0, looseWideQuantity).asUInt64 ?? .max
    }
}

extension JSONWriter {
    fileprivate mutating func emptyFeeHistory() {
        beginObject()
        name("oldestBlock")
        quantity(0)
        for list in ["baseFeePerGas", "gasUsedRatio", "baseFeePerBlobGas", "blobGasUsedRatio"] as [StaticString] {
            name(list)
            beginArray()
            endArray()
        }
        endObject()
    }

    fileprivate mutating func feeHistory(_ history: FeeHistory) {
        beginObject()
        name("oldestBlock")
        quantity(history.headers[0].number)
        if let rewards = history.rewards {
            name("reward")
            array(rewards) { writer, tips in
                writer.array(tips) { writer, tip in writer.quantity(tip) }
            }
        }
        name("baseFeePerGas")
        array(history.headers.map(\.baseFee) + [history.nextBaseFee]) { writer, fee in writer.quantity(fee) }
        name("gasUsedRatio")
        array(history.headers) { writer, header in
            writer.number(header.gasLimit == 0 ? 0 : Double(header.gasUsed) / Double(header.gasLimit))
        }
        name("baseFeePerBlobGas")
        array(history.blobBaseFees) { writer, fee in writer.quantity(fee) }
        name("blobGasUsedRatio")
        array(history.blobGasRatios) { writer, ratio in writer.number(ratio) }
        endObject()
    }
}
