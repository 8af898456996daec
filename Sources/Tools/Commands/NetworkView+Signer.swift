import Configuration
package import Crypto
package import Launcher

extension NetworkView {
    /// - Throws: If the network is known only by URL, and its accounts are from another mnemonic.
    package func wallet() throws(TestnetError) -> HDWallet {
        if local == nil { _ = try developmentKeys() }
        return HDWallet(record.mnemonic)
    }

    /// The key in a file, or else that of a development account. Accounts beyond the funded ones have no KLAY.
    package func signer(account: UInt16, keyFile: String?) throws -> AccountKey {
        guard let keyFile else { return try wallet().account(UInt32(account)) }
        do throws(ConfigurationError) { return try NodeKeyFile.readAccount(keyFile) } catch {
            throw TestnetError.configuration(error)
        }
    }
}
