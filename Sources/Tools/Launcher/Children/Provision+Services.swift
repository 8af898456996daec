import Chain
import Configuration
import Crypto
import Primitives

extension Provision {
    /// It keeps the supply from overflowing, whatever the development accounts have.
    private static let serviceKLAYMax: UInt64 = 1_000_000_000

    /// Channel and Plasma nodes are funded by the genesis, so that they can repeat their deposits after any rollback.
    func serviceAccounts(_ wallet: HDWallet, except named: Set<Address>) throws(TestnetError) -> [GenesisAccount] {
        guard manifest.accounts > 0, !manifest.accountBalance.isZero else { return [] }
        return try Self.fundedServices(of: wallet).filter { !named.contains($0) }.map {
            GenesisAccount(address: $0, balance: min(manifest.accountBalance, Self.serviceKLAYMax.klay))
        }
    }

    static func fundedServices(of wallet: HDWallet) throws(TestnetError) -> [Address] {
        try DevelopmentWallet.serviceAccounts.prefix(DevelopmentWallet.fundedServiceCount).map {
            index throws(TestnetError) in try account(index, of: wallet).address
        }
    }
}
