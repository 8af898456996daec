import ArgumentParser
import Configuration
import Launcher

/// The options that `up`, `prepare` and `anvil` share.
struct GenesisOptions: ParsableArguments {
    @Option(
        name: .customLong("chain-id"),
        help: ArgumentHelp("The chain id (default: 1337, or 31337 like anvil).", valueName: "number"))
    var chainID: UInt64?
    @Option(
        help: ArgumentHelp("The gas limit of a block (default: 60000000, or 30000000 like anvil).", valueName: "number")
    )
    var gasLimit: UInt64?
    @Option(
        name: .shortAndLong, help: ArgumentHelp("The number of funded accounts (default: 10).", valueName: "number"))
    var accounts: Int?
    @Option(help: ArgumentHelp("The balance of each account (default: 10000).", valueName: "KLAY"))
    var balance: KLAYArgument?
    @Option(name: .shortAndLong, help: ArgumentHelp("The BIP-39 mnemonic of the accounts.", valueName: "words"))
    var mnemonic: String?

    func validate() throws {
        try checkOption(accounts, 1...TestnetManifest.accountsMax, "accounts")
        try checkOption(chainID, TestnetManifest.chainIDs, "chain-id")
        try checkOption(gasLimit, TestnetManifest.gasLimits, "gas-limit")
    }

    var choices: GenesisChoices {
        var choices: GenesisChoices = GenesisChoices()
        (choices.chainID, choices.gasLimit, choices.accounts) = (chainID, gasLimit, accounts)
        (choices.balance, choices.mnemonic) = (balance?.peb, mnemonic)
        return choices
    }
}
