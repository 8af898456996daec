import Chain
import Configuration
import Crypto
import Primitives

extension Provision {
    /// It keeps the supply from overflowing, whatever the development accounts have.
    private static let serviceKLAYMax: UInt64 = 1_000_000_000

    /// Channel and Plasma nodes are funded by the genesis, so that they can repeat their deposits after any rollback.
    /// A network in another tool's place has only that tool's accounts.
    func serviceAccounts(_ wallet: HDWallet, except named: Set<Address>) throws(TestnetError) -> [GenesisAccount] {
        guard manifest.accounts > 0, !manifest.accountBalance.isZero, !manifest.emulation.isEnabled else { return [] }
        return try DevelopmentWallet.serviceAccounts.prefix(DevelopmentWallet.fundedServiceCount).map {
            index throws(TestnetError) in
            GenesisAccount(
                address: try Self.account(index, of: wallet).address,
                balance: min(manifest.accountBalance, Self.serviceKLAYMax.klay))
        }.filter { !named.contains($0.address) }
    }
}
