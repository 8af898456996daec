package import Chain

extension ChainRules {
    /// The chain id that contracts see, for which off-chain messages must be signed. On a shard, it is the router's.
    package var contractChainID: UInt64 { shard?.rules.chainID ?? chainID }
}
