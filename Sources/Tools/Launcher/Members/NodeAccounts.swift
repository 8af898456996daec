internal import Configuration
package import Crypto
package import Primitives

extension NetworkView {
    /// The key of an account that nodes are paid to; nil where the network's mnemonic does not have it.
    package func rewardKey(of address: Address) throws(TestnetError) -> AccountKey? {
        try rewardAccount(address)?.key
    }

    private func rewardAccount(_ address: Address) throws(TestnetError) -> (index: UInt32, key: AccountKey)? {
        let wallet = HDWallet(record.mnemonic)
        for index in Provision.rewardAccountsFrom..<Provision.purseAccountsFrom {
            let key = try Provision.account(index, of: wallet)
            if key.address == address { return (index, key) }
        }
        return nil
    }

    /// The key of the account that a node takes care of: a ranger's own, or the purse of a member.
    package func accountKey(for node: NodeRecord) throws(TestnetError) -> AccountKey? {
        guard let address = node.rewardAddress, let found = try rewardAccount(address) else { return nil }
        guard node.role == .council else { return found.key }
        let index = found.index - Provision.rewardAccountsFrom + Provision.purseAccountsFrom
        return try Provision.account(index, of: HDWallet(record.mnemonic))
    }
}
