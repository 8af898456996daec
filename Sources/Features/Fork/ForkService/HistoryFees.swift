import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// `eth_feeHistory` for a range that begins before the chain's own blocks.
struct HistoryFees {
    private let context: RPCContext
    private let history: any ChainHistory
    private let heights: ClosedRange<Height>
    private let percentiles: [JSONValue]
    private let joins: Bool

    /// How many blocks are read one by one if the source has no fee history.
    private static let computedBlocksMax: Int = 128

    /// Nil if the range has only the chain's own blocks, or if the arguments are invalid.
    init?(_ arguments: Arguments, _ context: RPCContext, _ history: any ChainHistory) {
        guard let reference = try? arguments.block(1), let asked = try? context.feeHistoryCount(arguments), asked > 0
        else { return nil }
        let newest: Height = if case .height(let height) = reference { height } else { context.chain.headHeight }
        (self.context, self.history, percentiles) = (context, history, arguments[2]?.array ?? [])
        joins = context.tool(arguments).joinsFeeHistories
        heights = newest - min(newest, min(asked, UInt64(context.limits.feeHistoryBlocksMax)) - 1)...newest
        guard heights.lowerBound <= history.lastBlock.number else { return nil }
    }

    /// A fee history may be shorter than was asked for, and `oldestBlock` says so. Clients need the latest fees for
    /// each transaction that they send, so those are returned even if the earlier ones are not available.
    ///
    /// - Parameter own: The result of the chain's own method.
    func result(joining own: JSONValue) throws(RPCError) -> JSONValue {
        let last: Height = history.lastBlock.number
        guard heights.upperBound >= last else { return try earlier(heights).json }
        let wanted: ClosedRange<Height> = heights.lowerBound...last
        guard heights.upperBound > last else {
            guard let header = try context.blocks.block(at: last)?.header else { throw .headerNotFound }
            let found: FeeTable? = joins || !percentiles.isEmpty ? try? earlier(wanted) : nil
            var table: FeeTable = if let found { found } else { try computed(last...last) }
            table.setNext(
                baseFee: try context.nextBaseFee(after: header),
                blobBaseFee: context.profile.blobBaseFee(after: header, at: header.timestamp))
            return table.json
        }
        guard let later = FeeTable(own)?.from(last + 1) else { return own }
        guard joins, later.oldest == last + 1, let table = try? earlier(wanted) else { return later.json }
        return table.followed(by: later).json
    }

    private func earlier(_ range: ClosedRange<Height>) throws(RPCError) -> FeeTable {
        let request: RawRequest = .init(
            EthAPI.feeHistory.name, .quantity(UInt64(range.count)), .quantity(range.upperBound), .array(percentiles))
        let result: JSONValue
        do { result = try history.result(of: request, about: .height(range.upperBound)) } catch {
            guard error.isUnknownMethod else { throw error }
            return try computed(range)
        }
        guard var table = FeeTable(result), table.oldest &+ Height(table.count - 1) == range.upperBound,
            percentiles.isEmpty || table.columns[.reward]?.isEmpty == false
        else { throw .server("the origin has returned no valid fee history up to block \(range.upperBound)") }
        if percentiles.isEmpty { table.columns[.reward]?.removeAll() }
        return table
    }

    /// From blocks and receipts. It begins after the latest block that the source lacks.
    private func computed(_ range: ClosedRange<Height>) throws(RPCError) -> FeeTable {
        let end: Height = range.upperBound + 1
        // The caller knows the fee after the source's last block.
        let next: JSONValue = end > history.lastBlock.number ? .null : try history.block(named: .height(end))
        var table: FeeTable = .init(oldest: end, columns: [.baseFeePerGas: [next["baseFeePerGas"] ?? "0x0"]])
        for height in range.reversed().prefix(Self.computedBlocksMax) {
            let block: JSONValue = try history.block(named: .height(height))
            guard let used = block["gasUsed"]?.word?.asUInt64, let limit = block["gasLimit"]?.word?.asUInt64 else {
                break
            }
            let fee: UInt256 = block["baseFeePerGas"]?.word ?? 0
            var row: [FeeTable.Column: JSONValue] = [
                .baseFeePerGas: .string(fee.quantity),
                .gasUsedRatio: .number(String(Double(used) / Double(max(limit, 1)))),
            ]
            if !percentiles.isEmpty {
                row[.reward] = try tips(of: used == 0 ? [] : history.blockReceipts(.height(height)), above: fee)
            }
            for (column, value) in row { table.columns[column, default: []].insert(value, at: 0) }
            table.oldest = height
        }
        guard table.count > 0 else { throw .server("block \(range.upperBound) is not available") }
        return table
    }

    /// The tips at the percentiles of a block's gas.
    private func tips(of receipts: [JSONValue], above baseFee: UInt256) throws(RPCError) -> JSONValue {
        var paid: [(tip: UInt256, gas: Double)] = []
        for receipt in receipts {
            guard let price = receipt["effectiveGasPrice"]?.word, let gas = receipt["gasUsed"]?.word?.asUInt64 else {
                throw .server("a receipt of an earlier block lacks effectiveGasPrice or gasUsed")
            }
            paid.append((price - min(price, baseFee), Double(gas)))
        }
        paid.sort { $0.tip < $1.tip }
        for index in paid.indices.dropFirst() { paid[index].gas += paid[index - 1].gas }
        let thresholds: [Double] = percentiles.compactMap(\.double).map { (paid.last?.gas ?? 0) * ($0 / 100) }
        return .array(thresholds.map { gas in .string(paid.first { $0.gas >= gas }?.tip.quantity ?? "0x0") })
    }
}

/// A result of `eth_feeHistory`.
private struct FeeTable {
    enum Column: String, CaseIterable {
        case reward, baseFeePerGas, gasUsedRatio, baseFeePerBlobGas, blobGasUsedRatio

        /// Fees have one more entry, for the block after the range.
        var extra: Int { self == .baseFeePerGas || self == .baseFeePerBlobGas ? 1 : 0 }
    }

    var oldest: Height
    var columns: [Column: [JSONValue]]

    var count: Int { columns[.gasUsedRatio]?.count ?? 0 }

    var json: JSONValue {
        let lists: [JSONObject.Member] = Column.allCases.compactMap { column in
            columns[column].map { .init(column.rawValue, .array($0)) }
        }
        return .object(JSONObject([.init("oldestBlock", .quantity(oldest))] + lists))
    }

    func from(_ first: Height) -> FeeTable {
        let surplus: Int = Int(min(first - min(first, oldest), Height(count)))
        return FeeTable(oldest: oldest + Height(surplus), columns: columns.mapValues { Array($0.dropFirst(surplus)) })
    }

    mutating func setNext(baseFee: UInt256, blobBaseFee: UInt256) {
        let index: Int = count
        columns[.baseFeePerGas]?[index] = .string(baseFee.quantity)
        columns[.baseFeePerBlobGas]?[index] = .string(blobBaseFee.quantity)
    }

    /// A column that this table lacks is filled with zeros, as for blocks from before London or Cancun.
    func followed(by later: FeeTable) -> FeeTable {
        var joined: FeeTable = .init(oldest: oldest, columns: [:])
        for (column, values) in later.columns {
            let zeros: [JSONValue] = .init(repeating: column.extra == 1 ? "0x0" : .integer(0), count: count)
            joined.columns[column] = values.isEmpty ? [] : (columns[column] ?? zeros).prefix(count) + values
        }
        return joined
    }
}

extension FeeTable {
    /// Nil unless it has a block. Columns of the wrong length are left out.
    init?(_ json: JSONValue) {
        guard let oldest = json["oldestBlock"].flatMap({ try? looseQuantity($0) }),
            let count = json["gasUsedRatio"]?.array?.count, count > 0
        else { return nil }
        self.init(oldest: oldest, columns: [:])
        // anvil has an empty list if no percentiles were asked for.
        if json[Column.reward.rawValue]?.array?.isEmpty == true { columns[.reward] = [] }
        for column in Column.allCases {
            if let values = json[column.rawValue]?.array, values.count == count + column.extra {
                columns[column] = values
            }
        }
    }
}
