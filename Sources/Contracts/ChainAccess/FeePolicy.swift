public import Chain
public import Primitives

/// How much a sender pays for gas.
public enum FeePolicy: Hashable, Sendable {
    /// Pays what other transactions pay, so that the next block includes it.
    case prompt
    /// Pays as little as the chain accepts.
    case minimal
    /// Like `prompt`, with at least this fee cap: for a transaction that must survive a jump of the base fee unattended.
    case withCap(atLeast: UInt256)

    /// One gwei per gas for the proposer.
    public static let tip: UInt256 = 1_000_000_000

    /// The fees for a new transaction.
    public func offer(at level: FeeLevel, balance: UInt256) -> FeeOffer {
        // On a chain without fees an empty account can still send, even if others pay tips.
        let price = self == .minimal || balance.isZero ? level.baseFee : level.suggestedPrice
        let offer = FeeOffer(price: price, tip: price.isZero ? 0 : Self.tip)
        // All of a legacy price is paid, and there is no base fee that could rise.
        if level.isLegacy { return FeeOffer(tip: price, cap: price, isLegacy: true) }
        if case .withCap(let least) = self { return FeeOffer(tip: offer.tip, cap: max(least, offer.cap)) }
        return offer
    }
}

/// The fee fields of an EIP-1559 transaction, in peb per gas.
public struct FeeOffer: Hashable, Sendable {
    public let tip: UInt256
    public let cap: UInt256
    /// Whether the cap is the gas price of a legacy transaction.
    public let isLegacy: Bool

    public init(tip: UInt256, cap: UInt256, isLegacy: Bool = false) {
        (self.tip, self.cap, self.isLegacy) = (tip, cap, isLegacy)
    }

    /// An offer whose cap leaves room for `price` to double.
    public init(price: UInt256, tip: UInt256) { self.init(tip: tip, cap: price * 2 + tip) }

    /// At least this offer, and high enough to replace `old`: pools require 10% more in both fields.
    public func replacing(_ old: FeeOffer) -> FeeOffer {
        FeeOffer(tip: max(tip, old.tip + old.tip / 8 + 1), cap: max(cap, old.cap + old.cap / 8 + 1), isLegacy: isLegacy)
    }
}

extension Transaction.Content {
    public init(_ call: ContractCall, chainID: UInt64, nonce: UInt64, gasLimit: Gas, fees: FeeOffer) {
        self.init(
            kind: fees.isLegacy ? .legacy : .dynamicFee,
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: fees.tip, maxFeePerGas: fees.cap, gasLimit: gasLimit,
            to: call.to, value: call.value, data: call.data)
    }
}
