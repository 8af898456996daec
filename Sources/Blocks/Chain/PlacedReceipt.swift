public import Primitives

/// A receipt with the totals of the receipts before it in its block.
public struct PlacedReceipt: Equatable, Sendable {
    public let receipt: Receipt
    /// The gas of this transaction alone.
    public let gasUsed: Gas
    /// The index in the block of its first log.
    public let logsBefore: Int

    /// - Precondition: `gasBefore` is not above the receipt's cumulative gas.
    public init(_ receipt: Receipt, gasBefore: Gas, logsBefore: Int) {
        (self.receipt, gasUsed, self.logsBefore) = (receipt, receipt.cumulativeGasUsed - gasBefore, logsBefore)
    }

    /// The receipt at `index` of a block's `receipts`.
    public init(at index: Int, of receipts: [Receipt]) {
        self.init(
            receipts[index], gasBefore: index == 0 ? 0 : receipts[index - 1].cumulativeGasUsed,
            logsBefore: receipts[..<index].reduce(0) { $0 + $1.logs.count })
    }
}
