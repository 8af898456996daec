import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import NativeCalls
import Primitives
import Validation

extension RewardContracts {
    /// Accounts from which nobody can ever move the token, so that what they hold is as good as burned.
    var ownerless: [Address] { [.zero, token, bridge] }
}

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

    /// How much of what a child has minted up to its last checkpoint is not on this chain.
    func rewardsAway(on child: UInt64) async throws(ChainError) -> UInt256 {
        guard let contracts = try await rewardContracts(of: child) else { return 0 }
        let perBlock: UInt256 = try await read(RewardTokenABI.perBlock, (), of: contracts.token)
        let locked: UInt256 = try await read(TokenEscrowABI.locked, contracts.token, of: contracts.bridge)
        let backing: UInt256 = try await locked &+ perBlock &* UInt256(checkpointHeight(of: child))
        return backing - min(backing, RewardContracts.initiallyLocked)
    }

    /// The contracts that hold this chain's own token now.
    func contracts(holding rewards: RewardContracts) async throws(ChainError) -> [Address] {
        let head: Height = try await height()
        let query: LogQuery = .init(contract: rewards.token, topics: [[TokenExit.transferTopic]])
        let receivers: [Address] = try await allLogs(matching: query, in: 0...head)
            .compactMap { $0.topics.last.map { Address(lastBytesOf: $0) } }
        let rewarded: [Address] = try await earners(of: rewards.token, at: .height(head))
        var found: [Address] = []
        for account in Set(receivers + rewarded).subtracting(rewards.ownerless).sorted() {
            let code: Bytes = try await code(of: account, at: .height(head))
            guard !code.isEmpty, !isDelegation(code) else { continue }
            let balance: UInt256 = try await read(
                RewardTokenABI.balanceOf, account, of: rewards.token, at: .height(head))
            if !balance.isZero { found.append(account) }
        }
        return found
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
