internal import ChainAccess
internal import ChainClient
internal import Crypto
internal import JSON
internal import Launcher
internal import NodeAPI
internal import Primitives

/// The accounts that send load: further accounts of the network's mnemonic, funded by the development accounts.
struct LoadWallet {
    let network: any NetworkView
    let chain: ChainClient

    var faucet: Faucet { Faucet(network, on: chain) }

    struct Sender: Sendable {
        let key: AccountKey
        /// Of its next transaction.
        let nonce: UInt64

        /// Takes the tokens that are sent to this sender. It never sends, so what it has is what has arrived.
        var receiver: Address { LoadToken.receiver(for: key.address) }
    }

    /// Who pays for `count` senders in turn, with the money for that.
    func feePayers(for count: Int, needEach: UInt256) async throws(TestnetError) -> [AccountKey] {
        let payers = min(count, Provision.loadFeePayerAccounts.count)
        let need = needEach * UInt256(UInt64((count + payers - 1) / payers))
        return try await senders(payers, from: Provision.loadFeePayerAccounts.lowerBound, need: need).map(\.key)
    }

    /// `count` senders, each with at least `need` peb; funds what is missing and waits until it has arrived.
    func senders(_ count: Int, from first: UInt32 = Provision.loadAccountsFrom, need: UInt256)
        async throws(TestnetError) -> [Sender]
    {
        let keys = try await unhinderedKeys(count, from: first)
        let addresses = keys.map(\.address)
        let balances = try await onChain { () throws(ChainError) in try await chain.balances(of: addresses) }
        let missing = zip(addresses, balances).filter { $1 < need }.map { (to: $0, amount: need - $1) }
        if !missing.isEmpty { try await faucet.pay(missing) }
        let nonces = try await onChain { () throws(ChainError) in try await chain.nonces(of: addresses, at: .pending) }
        return zip(keys, nonces).map { Sender(key: $0, nonce: $1) }
    }

    /// The next `count` keys of the wallet of which nothing waits behind a gap: such a leftover of an earlier load would
    /// take the place of a new transaction. Pools are finite, so there are that many.
    private func unhinderedKeys(_ count: Int, from first: UInt32) async throws(TestnetError) -> [AccountKey] {
        let wallet = HDWallet(network.record.mnemonic)
        let isAnyQueued = try await onChain { () throws(ChainError) in
            try await chain.request(EthAPI.poolStatus()).queued > 0
        }
        var (keys, next): ([AccountKey], UInt32) = ([], first)
        while keys.count < count {
            let indices = next..<next + UInt32(count - keys.count)
            next = indices.upperBound
            let more = try await together(Array(indices)) { index throws(TestnetError) in
                try Provision.account(index, of: wallet)
            }
            guard isAnyQueued else { return more }
            let waiting = try await onChain { () throws(ChainError) in
                try await chain.request(more.map { EthAPI.poolContentFrom($0.address) })
            }
            keys += zip(more, waiting).filter { $1.isEmpty }.map(\.0)
        }
        return keys
    }
}
