public import Primitives

extension Transaction {
    /// What the sender must own for the transaction to run: all gas and blob gas at the highest price, and the value,
    /// less `feePayerCostMax`. Nil if that does not fit 256 bits, which no balance reaches.
    public var costMax: UInt256? {
        let gas = maxFeePerGas.multipliedReportingOverflow(by: UInt256(gasLimit))
        var cost = gas.partialValue.addingReportingOverflow(value)
        guard !gas.overflow, !cost.overflow else { return nil }
        if kind == .blob {
            let blobGas = UInt256(Gas(blobVersionedHashes.count) * GasSchedule.blob)
            let blobs = maxFeePerBlobGas.multipliedReportingOverflow(by: blobGas)
            cost = cost.partialValue.addingReportingOverflow(blobs.partialValue)
            guard !blobs.overflow, !cost.overflow else { return nil }
        }
        return klaytn == nil ? cost.partialValue : cost.partialValue - feePayerCostMax
    }

    /// What another account than the sender must own for it, in peb: its share of all gas.
    public var feePayerCostMax: UInt256 {
        guard let klaytn, klaytn.fields.feePayer != klaytn.fields.from else { return 0 }
        let gas = maxFeePerGas.multipliedReportingOverflow(by: UInt256(gasLimit))
        return klaytn.fields.feePayerShare(of: gas.overflow ? .max : gas.partialValue)
    }
}
