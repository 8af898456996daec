import Chain
import ChainAccess
import ChainClient
import Configuration
package import Crypto
import Launcher
import Primitives
import ServiceHost

extension ServiceFleet {
    /// Checks the name of a new service, and finds an account that nobody else uses. Call it in `creating`.
    ///
    /// - Parameter account: A development account to take instead.
    package func key(forNew name: String, account: Int?) throws -> AccountKey {
        let (existing, keys): ([ServiceFolder], [AccountKey]) = (try nodes, try network.developmentKeys())
        func refusal(_ reason: String) -> TestnetError {
            .operation("cannot add the \(Self.kind.noun) \(name)", reason: reason)
        }
        guard PlainName.isOne(name), name == name.lowercased(), !name.hasPrefix("0x") else {
            throw refusal("expected lower-case letters, digits, dots, hyphens and underscores")
        }
        guard !existing.contains(where: { $0.name == name }) else { throw refusal("it exists") }
        guard existing.count < ServiceFolder.countMax else {
            throw refusal("a network has at most \(ServiceFolder.countMax)")
        }
        if supervised != nil {
            try Deployment(network.folder).checkNew("\(Self.kind.name)-\(name)", in: network.folder)
        }
        guard let account else {
            guard let key = try freeServiceKey() else { throw refusal("all accounts for services are taken") }
            return key
        }
        guard keys.indices.contains(account) else {
            throw refusal("the network has \(keys.count) development accounts")
        }
        // Two services of one kind with one account would sign conflicting messages.
        if let other = try existing.first(where: { try $0.account() == keys[account].address }) {
            throw refusal("\(other.name) has account \(account)")
        }
        return keys[account]
    }

    private func freeServiceKey() throws -> AccountKey? {
        let taken: [Address] = try ServiceFolder.accounts(in: network.folder.path)
        let wallet: HDWallet = HDWallet(network.record.mnemonic)
        let shard: ShardIdentity? = try network.genesis().rules.shard
        for index in DevelopmentWallet.serviceAccounts {
            let key: AccountKey = try Provision.account(index, of: wallet)
            if !taken.contains(key.address), shard?.rules.defaultHome(of: key.address) == shard?.number { return key }
        }
        return nil
    }

    /// Funds the services whose accounts the chain does not have: the genesis lacks them, or a rollback has removed them.
    package func fundMissingAccounts() async throws {
        let (chain, donors): (ChainClient, [Address]) = (view.chainClient(), network.record.accounts.map(\.address))
        for account in try nodes.map({ try $0.account() }) where !donors.contains(account) {
            guard try await chain.balance(of: account, at: .pending).isZero,
                try await chain.nonce(of: account, at: .latest) == 0
            else { continue }
            // The deposits of a new child chain may be in transit.
            var richest: UInt256 = 0
            let hasFunds: Bool = try await chain.wait(atMost: network.parentNode == nil ? .zero : Self.timeout) {
                () throws(ChainError) in
                richest = try await chain.balances(of: donors).max() ?? 0
                return !richest.isZero
            }
            guard hasFunds else {
                throw TestnetError.operation(
                    "no development account has KLAY for a \(Self.kind.noun)", reason: network.wayToMoney)
            }
            // Half leaves enough for the next service.
            _ = try await Submissions.preparing { try await view.fund(account, with: richest / 2) }
        }
    }
}
