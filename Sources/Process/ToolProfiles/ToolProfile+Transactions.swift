public import Primitives

// How anvil differs from geth and Hardhat in its pool, its fees and its gas estimates.
extension ToolProfile {
    /// Whether a block drops the pending transactions whose fee cap is below the base fee.
    public var dropsUnderpriced: Bool { tool == .anvil }
    /// Whether dropping a transaction also drops those that need its nonce.
    public var dropsSuccessors: Bool { tool == .anvil }
    /// Whether automine puts the transactions of a batch, and of parallel requests, into one block.
    public var coalescesSends: Bool { tool == .anvil }
    /// Whether the suggested price and the default fee cap are the next base fee plus the tip, without a margin.
    public var pricesForNextBlock: Bool { tool == .anvil }
    /// The suggested gas price before London, in peb. Nil if it is the suggested tip.
    public var legacyGasPrice: UInt256? { tool == .anvil ? 1_875_000_000 : nil }
    /// Whether invalid fees are signed as they are, so that only the pool refuses them.
    public var signsAsRequested: Bool { tool == .anvil }
    /// Whether `eth_estimateGas` returns the least sufficient gas limit, without geth's tolerance.
    public var estimatesExactly: Bool { tool == .anvil }
    /// A call that names only a tip gets a fee cap of that tip plus this many base fees. Nil if it is refused.
    public var baseFeesInCallFeeCap: UInt64? { tool == .anvil ? 1 : tool == .hardhat ? 2 : nil }
    /// Whether a call with `maxFeePerBlobGas` and no blobs is invalid, as execution-apis specifies.
    public var refusesBlobFeeWithoutBlobs: Bool { tool == nil || tool == .anvil }
    /// Whether the default gas of a transaction also suffices if it runs before other senders' pending ones.
    public var estimatesAheadOfOthers: Bool { tool == .anvil }
    /// Whether a call with a price and no gas limit gets only the gas that its sender can pay for.
    public var limitsCallsToBalance: Bool { tool == .anvil }
    /// Whether, from Amsterdam on, a call has only the execution gas of a transaction (EIP-8037).
    public var capsCallExecution: Bool { tool == .anvil }
    /// Whether `eth_getBlockAccessList` fails for a block above the head, instead of returning null.
    public var refusesFutureAccessLists: Bool { tool == .anvil }
    /// Whether `eth_createAccessList` sees the block's base fee even if the request names no price.
    public var listsAccessAtBaseFee: Bool { tool == .anvil }
    /// Whether `eth_feeHistory` always has `reward`.
    public var alwaysListsRewards: Bool { tool == .anvil }
    /// Whether the percentiles of `eth_feeHistory` must all differ.
    public var refusesRepeatedPercentiles: Bool { tool == .anvil }
    /// Whether a request for more gas than a transaction may have is refused, instead of getting the maximum.
    public var refusesExcessGas: Bool { tool == .anvil }
    /// Whether the raw receipts of an unknown block are an error instead of null.
    public var refusesUnknownReceipts: Bool { tool == .anvil }
}
