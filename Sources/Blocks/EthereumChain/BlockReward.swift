import Chain
import EVM
public import Primitives

/// What a block makes for somebody.
public struct BlockReward: Sendable {
    let to: Address
    /// Wei.
    let amount: UInt256

    /// What a block before the merge made for its miner and those of its ommers (Yellow Paper, section 11.3).
    static func mined(by block: EthereumBlock, _ fork: Fork) -> [BlockReward] {
        guard fork < .paris else { return [] }
        let full = perBlock(fork)
        var miners = full
        var rewards: [BlockReward] = []
        for ommer in block.ommers {
            // An eighth less for each generation that it is behind; it cannot be further behind than seven.
            let age = block.header.number &- ommer.number
            let share = age < 8 ? full * UInt256(8 - age) / 8 : 0
            rewards.append(BlockReward(to: ommer.beneficiary, amount: share))
            miners = miners + full / 32
        }
        return rewards + [BlockReward(to: block.header.beneficiary, amount: miners)]
    }

    /// What the operators of a permissioned network agreed on. A reward of nothing would make an account of its own.
    ///
    /// - Returns: Nil if the network pays mining rewards.
    static func agreed(_ rules: PermissionedRules, to beneficiary: Address) -> [BlockReward]? {
        guard !rules.paysMiningRewards else { return nil }
        return rules.blockReward.isZero ? [] : [BlockReward(to: beneficiary, amount: rules.blockReward)]
    }

    /// Ether by the fork: EIP-649, EIP-1234.
    private static func perBlock(_ fork: Fork) -> UInt256 {
        let ether = UInt256(1_000_000_000_000_000_000)
        if fork < .byzantium { return ether * 5 }
        return ether * (fork < .constantinople ? 3 : 2)
    }
}

extension EthereumRules {
    /// What a block made, in wei: for its miner or proposer, and for the miners of its ommers together.
    public func rewards(of block: EthereumBlock) -> (miner: UInt256, ommers: UInt256) {
        guard block.header.number > 0 else { return (0, 0) }
        if let rules = permissioned?[block.header], !rules.paysMiningRewards { return (rules.blockReward, 0) }
        let mined = BlockReward.mined(by: block, phase(of: block.header).fork)
        return (mined.last?.amount ?? 0, mined.dropLast().reduce(0) { $0 + $1.amount })
    }
}
