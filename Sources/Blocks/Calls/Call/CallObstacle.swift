import Chain
import Crypto
import EVM
public import Primitives
import Validation

/// Why a call cannot begin.
public struct CallObstacle: Hashable, Sendable {
    public enum Reason: Hashable, Sendable {
        case nonceTooLow(expected: UInt64, found: UInt64)
        case nonceTooHigh(expected: UInt64, found: UInt64)
        /// No transaction could come after it (EIP-2681).
        case nonceMax
        case tipAboveFeeCap(tip: UInt256, feeCap: UInt256)
        case feeCapTooLow(baseFee: UInt256, feeCap: UInt256)
        case blobFeeCapTooLow(blobBaseFee: UInt256, feeCap: UInt256)
        /// The sender cannot pay for value, gas and blobs.
        case funds(needed: UInt256, balance: UInt256)
        case initCodeTooLarge(bytes: Int, limit: Int)
        case intrinsicGas(required: Gas, limit: Gas)
        /// EIP-7623
        case floorGas(required: Gas, limit: Gas)
    }

    public let sender: Address
    public let reason: Reason

    /// Whether more gas would help.
    var isForGas: Bool {
        switch reason {
        case .intrinsicGas, .floorGas: true
        default: false
        }
    }
}

extension Transaction.Content {
    /// What keeps this from beginning with its gas limit in `block`; nil where nothing does.
    ///
    /// Where no price is named none is asked for, unless `isValidated` says that all is to be as in a block.
    ///
    /// - Parameter account: The account of `sender`.
    func obstacle(
        from sender: Address, _ account: Account?, in block: BlockEnvironment, under policy: TransactionPolicy,
        isValidated: Bool
    ) -> CallObstacle? {
        func told(_ reason: CallObstacle.Reason) -> CallObstacle { CallObstacle(sender: sender, reason: reason) }
        if isValidated, let obstacle = nonceObstacle(account?.nonce ?? 0) { return told(obstacle) }
        if isValidated || !isUnpriced, let obstacle = feeObstacle(in: block, isValidated: isValidated) {
            return told(obstacle)
        }
        let balance = account?.balance ?? 0
        let need = costMaxSaturating
        guard need <= balance else { return told(.funds(needed: need, balance: balance)) }
        if to == nil, block.fork >= .shanghai, data.count > block.initCodeBytesMax {
            return told(.initCodeTooLarge(bytes: data.count, limit: block.initCodeBytesMax))
        }
        let transaction: Transaction = Transaction(self, signature: .nobodys)
        let gasLimit: Gas = min(self.gasLimit, policy.executionGasMax ?? .max)
        let intrinsicGas: Gas = transaction.intrinsicGas(at: block.fork, from: sender)
        guard gasLimit >= intrinsicGas else { return told(.intrinsicGas(required: intrinsicGas, limit: gasLimit)) }
        let floorGas: Gas = transaction.floorGas(at: block.fork, from: sender)
        guard gasLimit >= floorGas else { return told(.floorGas(required: floorGas, limit: gasLimit)) }
        return nil
    }

    /// Whether nobody pays for gas.
    var isUnpriced: Bool { maxFeePerGas.isZero && maxPriorityFeePerGas.isZero }

    /// The gas that `balance` pays for after the value and the blobs. Nil if these alone exceed it.
    func affordableGas(balance: UInt256) -> Gas? {
        var withoutGas: Transaction.Content = self
        withoutGas.gasLimit = 0
        let reserved: UInt256 = withoutGas.costMaxSaturating
        guard reserved <= balance else { return nil }
        return maxFeePerGas.isZero ? .max : ((balance - reserved) / maxFeePerGas).asUInt64 ?? .max
    }

    /// Lowers `gas` to what `balance` pays for.
    func limiting(_ gas: Gas, toBalance balance: UInt256, at fork: Fork) -> Gas {
        let affordable: Gas = affordableGas(balance: balance) ?? 0
        // A sender who cannot pay for any transaction gets the error about funds, not one about gas.
        return affordable < fork.transactionGasMin ? gas : min(gas, affordable)
    }

    private func nonceObstacle(_ expected: UInt64) -> CallObstacle.Reason? {
        if nonce < expected { return .nonceTooLow(expected: expected, found: nonce) }
        if nonce > expected { return .nonceTooHigh(expected: expected, found: nonce) }
        return nonce == .max ? .nonceMax : nil
    }

    private func feeObstacle(in block: BlockEnvironment, isValidated: Bool) -> CallObstacle.Reason? {
        guard maxPriorityFeePerGas <= maxFeePerGas else {
            return .tipAboveFeeCap(tip: maxPriorityFeePerGas, feeCap: maxFeePerGas)
        }
        guard maxFeePerGas >= block.baseFeePerGas else {
            return .feeCapTooLow(baseFee: block.baseFeePerGas, feeCap: maxFeePerGas)
        }
        guard kind == .blob, isValidated || !maxFeePerBlobGas.isZero, maxFeePerBlobGas < block.blobBaseFee else {
            return nil
        }
        return .blobFeeCapTooLow(blobBaseFee: block.blobBaseFee, feeCap: maxFeePerBlobGas)
    }

    /// The most that the sender pays: gas, value and blobs.
    private var costMaxSaturating: UInt256 {
        func product(_ price: UInt256, _ gas: Gas) -> UInt256 {
            let (product, overflow) = price.multipliedReportingOverflow(by: UInt256(gas))
            return overflow ? .max : product
        }
        func sum(_ left: UInt256, _ right: UInt256) -> UInt256 {
            let (sum, overflow) = left.addingReportingOverflow(right)
            return overflow ? .max : sum
        }
        let blobGas = Gas(blobVersionedHashes.count) * GasSchedule.blob
        return sum(sum(product(maxFeePerGas, gasLimit), value), product(maxFeePerBlobGas, blobGas))
    }
}
