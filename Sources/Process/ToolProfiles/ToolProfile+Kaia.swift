public import Primitives

// How Kaia's node differs from geth in its fees and its pool.
extension ToolProfile {
    /// The initial bounds of the base fee, in peb: 25 and 750 gkei on Kaia's networks (KIP-71).
    public var baseFeeBounds: ClosedRange<UInt256>? { tool == .kaia ? 25_000_000_000...750_000_000_000 : nil }
    /// The default gas limit of a block. Kaia's blocks have none, and its pool takes transactions up to this.
    public var blockGasLimit: UInt64? { tool == .kaia ? 500_000_000 : nil }
    /// Whether no tip is suggested while the base fee is at its minimum.
    public var waivesTipAtMinimumFee: Bool { tool == .kaia }
    /// Whether a replacement needs only a higher fee cap, and no minimum increase.
    public var replacesAtAnyHigherPrice: Bool { tool == .kaia }

    /// The percentage by which the suggested gas price exceeds the next base fee, before `tip` is added.
    public func priceMargin(withTip tip: UInt256) -> UInt256 { tool != .kaia ? 0 : tip.isZero ? 10 : 15 }
}

extension ErrorWording {
    /// The pool's refusals depend on the transaction, and are in `RPCError.asKaiaRefuses`.
    static let kaia: ErrorWording = .init(nestsData: false) { cause in kaiaMessage(cause).map { (-32000, $0) } }

    private static func kaiaMessage(_ cause: ErrorCause) -> String? {
        switch cause {
        case .nonceTooLow: "nonce too low"
        case .wrongChain: "invalid chain id"
        case .intrinsicGas: "intrinsic gas too low"
        case .replacementUnderpriced: "there is another tx which has the same nonce in the tx pool"
        // Kaia names the two fields in this order.
        case .tipAboveFeeCap: "max fee per gas higher than max priority fee per gas"
        default: nil
        }
    }
}
