internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

extension LocalNetwork {
    /// Puts as much at stake for a node as a member of the council needs, with money of the development accounts.
    ///
    /// - Returns: What is at stake then, in peb; nil where nobody has to have anything.
    func stake(
        for node: NodeRecord, _ owner: Address, through client: RPCClient
    ) async throws(TestnetError) -> UInt256? {
        guard try genesis().rules.economy != nil else { return nil }
        guard let key = try rewardKey(of: owner) else {
            throw .operation(
                "cannot stake for \(node.name)", reason: "this network does not have the private key of \(owner)")
        }
        let session = AccountSession(network: self, client: client, key: key)
        func read(_ data: Bytes) async throws(TestnetError) -> UInt256 {
            let answer = try await session.ask(SystemAddress.staking, data)
            return (try? Hash32(checking: answer)).map { UInt256($0) } ?? 0
        }
        let minimum = try await read(StakingCall.minimum)
        let staked = try await read(StakingCall.question(.staking, of: node.address, owner))
        guard staked < minimum else { return staked }
        _ = try await fund(owner, with: minimum - staked + Provision.purse.klay)
        let receipt = try await session.send(
            StakingCall.delegate(for: node.address), to: SystemAddress.staking, value: minimum - staked)
        guard receipt["status"]?.text == "0x1" else {
            throw .operation("cannot stake for \(node.name)", reason: "the staking transaction failed")
        }
        return minimum
    }

    /// The key of an account that nodes are paid to; nil where the network's mnemonic does not have it.
    func rewardKey(of address: Address) throws(TestnetError) -> AccountKey? {
        try rewardAccount(address)?.key
    }

    private func rewardAccount(_ address: Address) throws(TestnetError) -> (index: UInt32, key: AccountKey)? {
        let wallet = HDWallet(mnemonic: record.mnemonic)
        for index in Provision.rewardAccountsFrom..<Provision.purseAccountsFrom {
            let key = try Provision.account(index, of: wallet)
            if key.address == address { return (index, key) }
        }
        return nil
    }

    /// The key of the account that a node takes care of: a ranger's own, or the purse of a member.
    func accountKey(for node: NodeRecord) throws(TestnetError) -> AccountKey? {
        guard let address = node.rewardAddress, let found = try rewardAccount(address) else { return nil }
        guard node.role == .council else { return found.key }
        let index = found.index - Provision.rewardAccountsFrom + Provision.purseAccountsFrom
        return try Provision.account(index, of: HDWallet(mnemonic: record.mnemonic))
    }
}
