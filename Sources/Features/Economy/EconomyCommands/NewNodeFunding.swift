import ABI
import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import EconomyContracts
import Launcher
import Primitives

extension MembershipHooks {
    /// Gives a node that joins a running network what the nodes of the genesis started with.
    static let economy = MembershipHooks(afterStart: fundAccount, beforeVote: stake)
}

/// Pays for the node's gas, and for a ranger's bond.
private func fundAccount(of node: NodeRecord, in network: LocalNetwork) async throws(TestnetError) {
    guard let economy = try network.genesis().rules.economy, let key = try network.accountKey(for: node) else { return }
    let bond = node.role == .ranger ? economy.rangerBond : 0
    _ = try await network.fund(key.address, with: (bond + Provision.purse).klay)
}

/// Raises the node's stake to the minimum for a validator.
private func stake(
    for node: NodeRecord, in network: LocalNetwork, on chain: ChainClient
) async throws(TestnetError) -> String? {
    guard try network.genesis().rules.economy != nil, let owner = node.rewardAddress else { return nil }
    guard let key = try network.rewardKey(of: owner) else {
        throw .operation(
            "cannot stake for \(node.name)", reason: "this network does not have the private key of \(owner)")
    }
    let contract = SystemAddress.staking
    let (minimum, staked) = try await onChain { () throws(ChainError) in
        (
            try await chain.read(StakingABI.minimumStake, (), of: contract),
            try await chain.read(StakingABI.staking, (node.address, owner), of: contract)
        )
    }
    if staked < minimum {
        let deposit = ContractCall(StakingABI.delegate, node.address, to: contract, value: minimum - staked)
        let funded = try await network.fund(owner, with: deposit.value + Provision.purse.klay)
        // The funds may have arrived through another node, which is a block ahead of this client's.
        try await network.wait(
            within: ChainClient.inclusionTimeout, orSay: "cannot stake for \(node.name)", "the funds did not arrive"
        ) { () async throws(TestnetError) in
            try await onChain { () throws(ChainError) in try await chain.balance(of: owner) >= funded }
        }
        _ = try await onChain { () throws(ChainError) in try await chain.send(deposit, from: key) }
    }
    return "\(node.name) has staked \(max(staked, minimum).formattedKLAY)"
}
