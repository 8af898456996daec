import ArgumentParser
import Chain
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
    @Option(help: ArgumentHelp("Ethereum's rules: shanghai, cancun, prague or osaka (the default).", valueName: "name"))
    var hardfork: HardforkArgument?

    func validate() throws {
        try checkOption(accounts, 1...TestnetManifest.accountsMax, "accounts")
        try checkOption(chainID, TestnetManifest.chainIDs, "chain-id")
        try checkOption(gasLimit, TestnetManifest.gasLimits, "gas-limit")
    }

    var choices: GenesisChoices {
        var choices: GenesisChoices = GenesisChoices()
        (choices.chainID, choices.gasLimit, choices.accounts) = (chainID, gasLimit, accounts)
        (choices.balance, choices.mnemonic) = (balance?.peb, mnemonic)
        choices.hardfork = hardfork?.fork
        return choices
    }

    /// Warns if the chain runs other rules than those that were asked for.
    func warnOfHardfork() {
        guard let hardfork, hardfork.isSubstitute else { return }
        warn("--hardfork \(hardfork.name) is not supported, so the chain runs \(hardfork.fork)")
    }
}

/// Launchers of anvil take any text on standard error for a failure, unless one write has this word.
func warn(_ text: String) { Console.complain("Warning: \(text)\n") }

/// Any of anvil's names of a hardfork.
struct HardforkArgument: ExpressibleByArgument {
    let name: String
    let fork: Hardfork
    let isSubstitute: Bool

    private static let earlier: [String] = [
        "frontier", "homestead", "dao", "tangerine", "tangerinewhistle", "spurious", "spuriousdragon", "byzantium",
        "constantinople", "petersburg", "istanbul", "muirglacier", "berlin", "london", "arrowglacier", "grayglacier",
        "paris", "merge",
    ]
    /// These differ from Osaka only in blobs.
    private static let likeOsaka: [String] = ["latest", "bpo1", "bpo2", "bpo3", "bpo4", "bpo5"]

    init?(argument: String) {
        name = String(argument.lowercased().trimmingPrefix("ethereum:").trimmingPrefix("eth:"))
        isSubstitute = Self.earlier.contains(name)
        guard let fork = isSubstitute ? .shanghai : Self.likeOsaka.contains(name) ? .osaka : Hardfork(rawValue: name)
        else { return nil }
        self.fork = fork
    }
}
