// How the tools differ on a fork.
extension ToolProfile {
    /// Whether `eth_getProof` after the pinned block gives the origin's proof of an account that has not changed since.
    package var provesUnchangedAccountsAtOrigin: Bool { tool == .anvil }
    /// Whether a fork of a chain with unknown rules has the default hardfork, even if a genesis file names another.
    package var ignoresGenesisHardforkOnFork: Bool { tool == .anvil }
    /// Whether `eth_feeHistory` takes a block count above 2⁶⁴ - 1, and lowers it to the limit.
    package var saturatesFeeHistoryCount: Bool { tool == .anvil }
}
