import ChainAccess
import ChainClient
import Configuration
package import Crypto
import Launcher
import Primitives
import ServiceHost

extension ServiceFleet {
    /// Checks the name of a new service, and finds and funds an account that nobody else uses. Call it in `creating`.
    ///
    /// - Parameter account: A development account to take instead.
    package func key(forNew name: String, account: Int?) async throws -> AccountKey {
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
        guard let account else {
            guard let key = try await fundedServiceKey() else { throw refusal("all accounts for services are taken") }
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

    private func fundedServiceKey() async throws -> AccountKey? {
        let taken: [Address] = try ServiceFolder.accounts(in: network.folder.path)
        let (wallet, chain): (HDWallet, ChainClient) = (
            HDWallet(mnemonic: network.record.mnemonic), network.chainClient()
        )
        for index in DevelopmentWallet.serviceAccounts {
            let key: AccountKey = try Provision.account(index, of: wallet)
            guard !taken.contains(key.address) else { continue }
            guard !network.runningNodes.isEmpty else { throw network.isDown }
            guard try await chain.balance(of: key.address, at: .pending).isZero else { return key }
            // Half of what the richest development account has leaves enough for the next service.
            let balances: [UInt256] = try await chain.balances(of: network.record.accounts.map(\.address))
            guard let richest = balances.max(), !richest.isZero else {
                throw TestnetError.operation(
                    "no development account has KLAY for a \(Self.kind.noun)", reason: network.wayToMoney)
            }
            _ = try await network.fund(key.address, with: richest / 2)
            return key
        }
        return nil
    }
}
