import ChainAccess
import ChainClient
import Configuration
import Crypto
import Launcher
import Primitives

extension Up.Wishes {
    /// A child chain's first account pays on the parent chain. If that of the default mnemonic has nothing there, the
    /// child gets the parent's mnemonic.
    mutating func inheritMnemonic(from parent: any NetworkView) async throws {
        guard self.mnemonic == nil, manifest?.isChosen(\.mnemonic) != true, merged.mnemonic != parent.record.mnemonic
        else { return }
        let payer: Address = try Provision.account(0, of: HDWallet(mnemonic: merged.mnemonic)).address
        if try await parent.chainClient().balance(of: payer).isZero { self.mnemonic = parent.record.mnemonic }
    }
}
