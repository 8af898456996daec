import Configuration
package import Crypto
package import Launcher

extension LocalNetwork {
    /// The key in a file, or else that of a development account. Accounts beyond the funded ones have no KLAY.
    package func signer(account: UInt16, keyFile: String?) throws -> AccountKey {
        guard let keyFile else { return try HDWallet(mnemonic: record.mnemonic).account(UInt32(account)) }
        do throws(ConfigurationError) { return try NodeKeyFile.readAccount(keyFile) } catch {
            throw TestnetError.configuration(error)
        }
    }
}
