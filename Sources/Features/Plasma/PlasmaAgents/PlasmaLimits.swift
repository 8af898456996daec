import Primitives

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
    /// It leaves room in a child chain's transaction of 96 KiB.
    static let historyBytesPerCallMax: Int = 97_000

    /// More than each root of a call takes, and each coin of a deposit.
    static let (rootGas, coinGas): (Gas, Gas) = (28_000, 75_000)
}
