// How the tools differ in cheat codes, state files and the start of a fork.
extension ToolProfile {
    /// Whether code on a fork of Arbitrum sees the height of the parent chain, and gets its own from ArbSys.
    package var keepsArbitrumNumbers: Bool { tool == .anvil }
    /// Whether a fork is refused if the origin's contracts are not EVM bytecode.
    package var refusesOtherBytecode: Bool { tool == .anvil }

    /// Whether the metadata lists the snapshots.
    package var showsSession: Bool { isDevelopmentNode }
    /// Whether `anvil_nodeInfo` has the fee and gas limit of the next block, and a capitalized hardfork.
    package var describesNextBlock: Bool { tool == .anvil }

    /// How many blocks at the end of a mining call are sealed, so that `anvil_reorg` can replace any number of them.
    /// These are the blocks that anvil does not yet call finalized.
    package var sealedTail: UInt64 { tool == .anvil ? 64 : 0 }

    /// Whether snapshots are numbered from 0, and a revert uses up its snapshot and all later ones.
    package var numbersSnapshots: Bool { isDevelopmentNode }
    /// Whether a revert leaves the mining mode as it is.
    package var revertKeepsMiningMode: Bool { tool == .anvil }
    /// Whether the pending transactions and the mining mode outlast `anvil_rollback` and `anvil_reorg`.
    package var rollbackKeepsPool: Bool { tool == .anvil }

    /// Whether adding too much to a balance gives the maximum instead of an error.
    package var saturatesBalances: Bool { tool == .anvil }

    /// Whether `eth_accounts` includes the impersonated accounts. ethers gives no signer for an account that it lacks.
    package var listsImpersonatedAccounts: Bool { tool == .anvil }

    /// Whether a client gets no block that Ethereum would reject for its execution requests (EIP-7685).
    package var checksExecutionRequests: Bool { tool == .anvil }

    /// Whether any object of options makes a reset fork, whatever its fields. Hardhat needs `forking`.
    package var forksOnAnyResetOptions: Bool { tool == .anvil }

    /// Whether a dump without blocks also moves the head back to the height and time that it names.
    package var rewindsOnLoad: Bool { tool == .anvil }

    /// Whether the clock continues from the latest block after a dump of accounts only is loaded.
    package var restartsClockOnLoad: Bool { tool == .anvil }

    /// Whether a reset may give a chain without fees a base fee, and may lower the gas limit.
    package var resetsGasTerms: Bool { tool == .anvil }
}
