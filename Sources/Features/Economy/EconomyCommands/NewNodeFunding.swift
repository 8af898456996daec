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
private func fundAccount(of node: NodeRecord, in network: any NetworkView) async throws(TestnetError) {
    guard let economy = try network.rules().economy, let key = try network.accountKey(for: node) else { return }
    let bond = node.role == .ranger ? economy.rangerBond : 0
    _ = try await network.fund(key.address, with: (bond + Provision.purse).klay)
}

/// Funds the accounts of added nodes again, if a rollback has discarded that.
func restoreNodeFunds(in network: any NetworkView) async throws(TestnetError) {
    guard try network.rules().economy != nil else { return }
    for node in network.record.nodes {
        guard let key = try network.accountKey(for: node), try await network.hasLostFunding(key.address) else {
            continue
        }
        try await fundAccount(of: node, in: network)
    }
}

/// Raises the node's stake to the minimum for a validator, after any slashing that is due.
private func stake(
    for node: NodeRecord, in network: any NetworkView, on chain: ChainClient
) async throws(TestnetError) -> String? {
    guard let economy = try network.rules().economy, let owner = node.rewardAddress else { return nil }
    guard let key = try network.rewardKey(of: owner) else {
        throw .operation(
            "cannot stake for \(node.name)", reason: "this network does not have the private key of \(owner)")
    }
    let unclaimed = try await PendingSlashing(node: node, network: network, chain: chain, economy: economy)
        .settle(sendingFrom: key)
    let contract = SystemAddress.staking
    let (minimum, staked) = try await onChain { () throws(ChainError) in
        (
            try await chain.read(StakingABI.minimumStake, (), of: contract),
            try await chain.read(StakingABI.staking, (node.address, owner), of: contract)
        )
    }
    if staked < minimum {
        let deposit = ContractCall(StakingABI.delegate, node.address, to: contract, value: minimum - staked)
        try await network.fundForStaking(owner, with: deposit.value, for: node, on: chain)
        _ = try await onChain { () throws(ChainError) in try await chain.send(deposit, from: key) }
    }
    return "\(node.name) has staked \(max(staked, minimum).formattedKLAY)"
        + (unclaimed.map { ". No ranger has claimed its fault at height \($0); a later claim would remove it again" }
            ?? "")
}

extension NetworkView {
    /// Gives the owner of a node's stake `amount` peb and some more for gas, and waits until `chain` shows them.
    func fundForStaking(
        _ owner: Address, with amount: UInt256, for node: NodeRecord, on chain: ChainClient
    ) async throws(TestnetError) {
        let funded = try await fund(owner, with: amount + Provision.purse.klay)
        // The funds may have arrived through another node, which is a block ahead of this client's.
        try await wait(
            within: ChainClient.inclusionTimeout, orSay: "cannot stake for \(node.name)", "the funds did not arrive"
        ) { () async throws(TestnetError) in
            try await onChain { () throws(ChainError) in try await chain.balance(of: owner) >= funded }
        }
    }
}
