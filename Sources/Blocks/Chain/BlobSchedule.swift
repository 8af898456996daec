public import Primitives

/// How many blobs a block may and should have (EIP-7840), and how fast their price follows.
public struct BlobSchedule: Hashable, Sendable {
    /// Blobs a block, in the long run.
    public let target: UInt64
    /// Blobs a block, at most.
    public let max: UInt64
    /// BLOB_BASE_FEE_UPDATE_FRACTION
    public let baseFeeUpdateFraction: UInt64

    public init(target: UInt64, max: UInt64, baseFeeUpdateFraction: UInt64) {
        self.target = target
        self.max = max
        self.baseFeeUpdateFraction = baseFeeUpdateFraction
    }

    /// Before Cancun there are no blobs.
    public static let none = BlobSchedule(target: 0, max: 0, baseFeeUpdateFraction: 1)
    /// EIP-4844
    public static let cancun = BlobSchedule(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)
    /// EIP-7691; Osaka keeps it.
    public static let prague = BlobSchedule(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716)
    /// EIP-7892, the first of the forks that change this schedule alone.
    public static let firstBlobFork = BlobSchedule(target: 10, max: 15, baseFeeUpdateFraction: 8_346_193)
    /// EIP-7892, the second one.
    public static let secondBlobFork = BlobSchedule(target: 14, max: 21, baseFeeUpdateFraction: 11_684_671)
}

extension BlobSchedule {
    /// EIP-7918's BLOB_BASE_COST in gas, of which the reserve price of a blob is the base fee.
    package static let blobBaseCost: Gas = 1 << 13

    /// Ethereum's schedule at the start of `hardfork`.
    public init(_ hardfork: Hardfork) {
        self =
            switch hardfork {
            case ..<Hardfork.cancun: .none
            case .cancun: .cancun
            case .prague, .osaka: .prague
            default: .secondBlobFork
            }
    }

    /// The price of one blob gas: e to the power of excess over update fraction, in integers (EIP-4844).
    ///
    /// If the computation overflows, the result is 2²⁵⁶ − 1, which nobody can pay either.
    public func baseFee(excess: Gas) -> UInt256 {
        guard excess > 0 else { return 1 }
        let fraction: UInt256 = .init(baseFeeUpdateFraction)
        // Each term of the series is multiplied by the fraction.
        var (sum, term, index): (UInt256, UInt256, UInt256) = (0, fraction, 1)
        while !term.isZero {
            let (total, overflow) = sum.addingReportingOverflow(term)
            let (product, productOverflow) = term.multipliedReportingOverflow(by: UInt256(excess))
            guard !overflow, !productOverflow else { return .max }
            sum = total
            term = product / (fraction * index)
            index += 1
        }
        return sum / fraction
    }

    /// The excess blob gas after a block with these values (EIP-4844). It stops at 2⁶⁴ − 1.
    ///
    /// - Parameter reserveBaseFee: The block's base fee from Osaka on (EIP-7918), and zero before.
    public func excess(after excess: Gas, used: Gas, reserveBaseFee: UInt256) -> Gas {
        let total: Gas = excess + min(used, .max - excess)
        guard total >= target * GasSchedule.blob else { return 0 }
        guard isBelowReserve(excess, reserveBaseFee) else { return total - target * GasSchedule.blob }
        let growth: Gas = (UInt256(used) * UInt256(max - target) / UInt256(max)).asUInt64 ?? .max
        return excess + min(growth, .max - excess)
    }

    /// The same after `count` blocks without blobs, of which the first has `excess`. It takes logarithmic time.
    func excess(after excess: Gas, emptyBlocks count: UInt64, reserveBaseFee: UInt256) -> Gas {
        let step: Gas = target * GasSchedule.blob
        guard count > 0, step > 0 else { return excess }
        // Each block subtracts the target, until less than that is left or the price is below the reserve.
        var (low, high): (UInt64, UInt64) = (0, min(count - 1, excess / step))
        while low < high {
            let middle: UInt64 = low + (high - low) / 2
            if isBelowReserve(excess - middle * step, reserveBaseFee) { high = middle } else { low = middle + 1 }
        }
        return self.excess(after: excess - low * step, used: 0, reserveBaseFee: reserveBaseFee)
    }

    private func isBelowReserve(_ excess: Gas, _ reserveBaseFee: UInt256) -> Bool {
        guard !reserveBaseFee.isZero else { return false }
        let ratio: UInt256 = .init(GasSchedule.blob / Self.blobBaseCost)
        let (price, overflow) = baseFee(excess: excess).multipliedReportingOverflow(by: ratio)
        return !overflow && reserveBaseFee > price
    }
}
