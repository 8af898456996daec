package enum PlasmaLimits {
    /// Transfers that wait for a block, and so also those in one block.
    package static let transfersMax = 32_768
    /// Entries in one request to the operator, and in one offer.
    package static let entriesMax = 4_096
    /// Coins in a wallet that have not left it.
    package static let coinsMax = 16_384
    // These are the contract's.
    package static let coinsPerDepositMax = 128
    static let rootsPerCallMax = 256
    static let entriesPerCallMax = 300
    /// It leaves room in a transaction of 128 KiB.
    static let historyBytesPerCallMax = 130_000
}
