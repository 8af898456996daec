import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import NativeCalls
import Primitives

extension ChainClient {
    /// More reward addresses than a chain's councils can plausibly have had.
    private static let earnersMax: UInt64 = 100_000

    /// The reward token of a child of this chain. Nil if it has none.
    func rewardContracts(of child: UInt64) async throws(ChainError) -> RewardContracts? {
        guard try await genesis().rules.acceptsRewardTokens,
            try await read(RegistryABI.rewardToken, child, of: SystemAddress.chainRegistry).0 != .zero
        else { return nil }
        return RewardContracts(parent: chainID, child: child)
    }

    /// Whether a child has minted tokens, up to its last checkpoint, that are not on this chain.
    func hasRewardsAway(on child: UInt64) async throws(ChainError) -> Bool {
        guard let contracts = try await rewardContracts(of: child) else { return false }
        let perBlock: UInt256 = try await read(RewardTokenABI.perBlock, (), of: contracts.token)
        let locked: UInt256 = try await read(TokenEscrowABI.locked, contracts.token, of: contracts.bridge)
        return try await locked &+ perBlock &* UInt256(checkpointHeight(of: child)) > RewardContracts.initiallyLocked
    }

    /// The accounts that this chain has ever rewarded in its token.
    func earners(of token: Address, at block: BlockID) async throws(ChainError) -> [Address] {
        let count: UInt64 = try await read(RewardTokenABI.earnerCount, (), of: token, at: block)
        guard count <= Self.earnersMax else {
            throw .malformed("token \(token) lists \(count.grouped) earners, more than \(Self.earnersMax.grouped)")
        }
        guard count > 0 else { return [] }
        return try await read(RewardTokenABI.earners, each: (0..<count).map { UInt256($0) }, of: token, at: block)
    }
}
