package import Chain
package import Configuration
package import Primitives

/// The settings of a new chain that options can give in place of a manifest.
package struct GenesisChoices: Sendable {
    package var chainID: UInt64?
    package var gasLimit: UInt64?
    package var accounts: Int?
    package var balance: UInt256?
    package var mnemonic: String?
    package var hardfork: Hardfork?

    package init() {}

    /// The manifest's keys for those that are given.
    var keys: [String] {
        [
            "chainId": chainID != nil, "gasLimit": gasLimit != nil, "accounts": accounts != nil,
            "accountBalance": balance != nil, "mnemonic": mnemonic != nil, "hardfork": hardfork != nil,
        ].filter(\.value).map(\.key)
    }

    package func apply(to manifest: inout TestnetManifest) {
        manifest.optionKeys.formUnion(keys)
        manifest.chainID = chainID ?? manifest.chainID
        manifest.gasLimit = gasLimit ?? manifest.gasLimit
        manifest.accounts = accounts ?? manifest.accounts
        manifest.accountBalance = balance ?? manifest.accountBalance
        manifest.mnemonic = mnemonic ?? manifest.mnemonic
        manifest.hardfork = hardfork ?? manifest.hardfork
    }
}
