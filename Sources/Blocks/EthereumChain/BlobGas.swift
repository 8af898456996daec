public import Chain
import EVM
public import Primitives

/// What one blob gas costs where the excess is `excessBlobGas`, in wei (EIP-4844).
public func blobBaseFee(excessBlobGas: Gas, under blobs: BlobSchedule) -> UInt256 {
    blobs.baseFee(excess: excessBlobGas)
}

/// The excess of blob gas that the child of `parent` has (EIP-4844, EIP-7691; EIP-7918 from Osaka on).
///
/// - Parameter phase: The rules of the child.
/// - Returns: In blob gas; 0 where the parent has no blobs yet. It stops at 2⁶⁴ − 1, which no chain reaches.
public func excessBlobGas(after parent: EthereumHeader, under phase: EthereumRules.Phase) -> Gas {
    phase.blobs.excess(
        after: parent.excessBlobGas ?? 0, used: parent.blobGasUsed ?? 0,
        reserveBaseFee: phase.fork >= .osaka ? parent.baseFee : 0)
}

extension UInt256 {
    func saturatingTimes(_ factor: UInt64) -> UInt256 {
        let (product, overflow) = multipliedReportingOverflow(by: UInt256(factor))
        return overflow ? .max : product
    }
}
