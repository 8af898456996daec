internal import Chain
internal import ChainAccess
package import ChainClient
internal import Configuration
package import Crypto
package import Primitives

/// Pays other accounts from a network's development accounts.
package struct Faucet: Sendable {
    private let network: any NetworkView
    private let chain: ChainClient

    private static let depositTimeout = Duration.seconds(30)

    package init(_ network: any NetworkView, on chain: ChainClient) { (self.network, self.chain) = (network, chain) }

    /// The keys of the development accounts that no account update has replaced.
    package func usableKeys() async throws(TestnetError) -> [AccountKey] {
        let keys = try network.developmentKeys()
        let stored = try await onChain { () throws(ChainError) in
            let slots = keys.map { StoredKey.slot(of: $0.address) }
            return try await chain.storage(of: SystemAddress.accountKeys, slots, at: .latest)
        }
        return zip(keys, stored).filter { $1.isZero }.map(\.0)
    }

    /// The total balance of the usable accounts, in peb.
    package func budget() async throws(TestnetError) -> UInt256 {
        try await balancesAfterDeposits(of: usableKeys()).reduce(0, +)
    }

    /// Transfers each amount, in peb, and returns when blocks include all transfers.
    package func pay(_ payments: [(to: Address, amount: UInt256)]) async throws(TestnetError) {
        let payers = try await usableKeys()
        guard !payers.isEmpty else {
            throw .operation(
                "cannot fund accounts",
                reason: "the network has no development accounts, or all have changed their keys")
        }
        var balances = try await balancesAfterDeposits(of: payers)
        let level = try await onChain { () throws(ChainError) in try await chain.fees() }
        let gas: Gas = GasAllowance.funding.limit(under: try network.rules())
        // Twice the offer, so that the transfer can be repriced.
        let fee = FeePolicy.prompt.offer(at: level, balance: .max).cap * UInt256(2 * gas)
        var transfers = [[ContractCall]](repeating: [], count: payers.count)
        for payment in payments {
            // The richest account pays, so that none runs out before the others.
            let others: [Int] = payers.indices.filter { payers[$0].address != payment.to }
            guard let payer = others.max(by: { balances[$0] < balances[$1] }), balances[payer] >= payment.amount,
                balances[payer] - payment.amount >= fee
            else {
                throw .operation(
                    "cannot fund accounts",
                    reason: "the development accounts have insufficient funds: the richest has "
                        + "\((others.map { balances[$0] }.max() ?? 0).formattedKLAY). Ask for less, or \(network.wayToMoney)"
                )
            }
            balances[payer] = balances[payer] - payment.amount - fee
            transfers[payer].append(ContractCall(to: payment.to, value: payment.amount))
        }
        _ = try await together(Array(zip(payers, transfers))) { (batch) throws(TestnetError) in
            try await onChain { () throws(ChainError) in
                try await chain.sendAll(batch.1, from: batch.0, gasLimit: gas)
            }
        }
    }

    /// A new child chain has no KLAY until its first deposits arrive, a few seconds after `up`.
    private func balancesAfterDeposits(of keys: [AccountKey]) async throws(TestnetError) -> [UInt256] {
        let (isChild, end) = (network.hasParent, ContinuousClock.now + Self.depositTimeout)
        var notice = WaitNotice(chain)
        while true {
            let found = try await balances(of: keys)
            guard isChild, found.allSatisfy(\.isZero), ContinuousClock.now < end, !Task.isCancelled else {
                return found
            }
            await notice.waitForChange("the first deposits from the parent chain have not arrived")
        }
    }

    private func balances(of keys: [AccountKey]) async throws(TestnetError) -> [UInt256] {
        try await onChain { () throws(ChainError) in try await chain.balances(of: keys.map(\.address)) }
    }
}

extension LocalNetwork {
    /// The keys of the development accounts.
    package func developmentKeys() throws(TestnetError) -> [AccountKey] {
        do throws(KeyError) {
            return try record.accounts.map { (account) throws(KeyError) in try AccountKey(account.secret.revealed) }
        } catch {
            throw .operation("a development account has an invalid private key", reason: error.description)
        }
    }
}

extension NetworkView {
    /// Advice for when the development accounts have too little.
    package var wayToMoney: String {
        !hasParent
            ? "start over with a new chain: \(command("reset"))"
            : "deposit funds from the parent chain, or wait for pending deposits"
    }
}
