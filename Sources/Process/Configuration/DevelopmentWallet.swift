import JSON
public import Primitives

/// The first accounts of a mnemonic (BIP-39, m/44'/60'/0'/0/i) that a test network's nodes sign for.
///
/// Whoever reaches the node's JSON-RPC may spend what the accounts own: they must never own more than play money.
public struct DevelopmentWallet: Hashable, Sendable {
    public var mnemonic: Secret<String>
    /// How many accounts, from 1 to `accountsMax`.
    public var accounts: Int

    /// Each costs a node some of its start.
    public static let accountsMax = 1000

    /// Further accounts of a test network's mnemonic: those that its members are paid to.
    public static let rewardAccounts: Range<UInt32> = 1000..<2000
    /// Those of channel and Plasma nodes. The genesis of a root chain funds the first `fundedServiceCount`.
    public static let serviceAccounts: Range<UInt32> = 3000..<3064
    public static let fundedServiceCount: Int = 16

    public init(mnemonic: Secret<String>, accounts: Int) {
        self.mnemonic = mnemonic
        self.accounts = accounts
    }

    static let format: JSONFormat<DevelopmentWallet> = .settings(
        "DevelopmentWallet", blank: .init(mnemonic: "", accounts: 0)
    ) { fields in
        fields.required("mnemonic", \.mnemonic, JSONFormat<String>.string.secret)
        fields.required("accounts", \.accounts, .integer(in: 1...accountsMax))
    }
}
