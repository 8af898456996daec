import ArgumentParser
import Chain
import ClientProfiles
import Commands
import Configuration
import Crypto
import Launcher
import Platform
import Primitives
import ToolProfiles

/// The options of anvil that the help lists.
struct AnvilOptions: ParsableArguments {
    @Option(name: .shortAndLong, help: "The port of the first node, for HTTP and WebSocket; 0 picks a free one.")
    var port: Int = 8545
    @Option(help: "The addresses to listen on, separated by commas (default: $ANVIL_IP_ADDR or 127.0.0.1).")
    var host: [String] = []
    @Option(
        name: [.long, .customLong("ipcpath")], defaultAsFlag: "/tmp/anvil.ipc",
        help: ArgumentHelp("Also listen on a Unix socket.", valueName: "path"))
    var ipc: String? = nil
    @Option(help: ArgumentHelp("A web origin that may call the nodes, or * for any.", valueName: "origin"))
    var allowOrigin: String?
    @Flag(help: "Accept requests that are large enough for any result of anvil_dumpState.")
    var noRequestSizeLimit: Bool = false
    @Option(help: ArgumentHelp("Write the accounts, keys and fees to this JSON file.", valueName: "file"))
    var configOut: String?

    @OptionGroup var genesis: GenesisOptions
    @Option(
        name: .customLong("init"),
        help: ArgumentHelp(
            "Take the accounts and settings from a genesis file of geth, Besu or GoQuorum.", valueName: "file"))
    var genesisFile: String?
    @Option(
        parsing: .upToNextOption, help: ArgumentHelp("Give further accounts a balance.", valueName: "address:KLAY"))
    var fundAccounts: [String] = []
    @Option(defaultAsFlag: 12, help: ArgumentHelp("Use a random mnemonic.", valueName: "words"))
    var mnemonicRandom: Int? = nil
    @Option(help: ArgumentHelp("Derive the mnemonic from a number. Anybody can guess the keys.", valueName: "number"))
    var mnemonicSeedUnsafe: UInt64?
    @Option(help: "The BIP-32 path below which the accounts are numbered.")
    var derivationPath: String = DerivationPath.ethereum.description
    @Option(help: ArgumentHelp("The time of block 0, from which the clock runs on.", valueName: "seconds"))
    var timestamp: UInt64?
    @Option(help: "The number of the latest block at the start.")
    var number: UInt64?
    @OptionGroup var state: AnvilStateOptions

    @Flag(name: [.long, .customLong("auto-unlock")], help: "Impersonate all accounts.")
    var autoImpersonate: Bool = false
    @Option(
        name: [.customLong("block-base-fee-per-gas"), .long],
        help: "The base fee of the first block, in peb. With 0, it stays 0 (default: 1 gwei).")
    var baseFee: UInt64?
    @Flag(name: [.long, .customLong("no-priority-fee")], help: "Suggest no tip.")
    var disableMinPriorityFee: Bool = false
    @Flag(name: [.long, .customLong("disable-gas-limit")], help: "Use the highest block gas limit.")
    var disableBlockGasLimit: Bool = false
    @Flag(name: [.long, .customLong("tx-gas-limit")], help: "Limit a transaction to 16777216 gas (EIP-7825).")
    var enableTxGasLimit: Bool = false
    @Option(help: "The maximum size of a contract, in bytes. More than 131072 means 131072.")
    var codeSizeLimit: UInt64?
    @Flag(help: "Allow contracts of the largest size that the chain supports, 131072 bytes.")
    var disableCodeSizeLimit: Bool = false
    @Flag(
        name: [.customLong("disable-default-create2-deployer"), .customLong("no-create2")],
        help: "Leave the CREATE2 deployer out of the genesis.")
    var omitsCreate2Deployer: Bool = false

    @Option(
        name: [.short, .long, .customLong("blockTime")],
        help: ArgumentHelp(
            "Mine a block at this interval, in seconds, instead of using automine.", valueName: "seconds"))
    var blockTime: Double?
    @Flag(help: "With --block-time: also mine a block for each transaction.")
    var mixedMining: Bool = false
    @Flag(name: [.long, .customLong("no-mine")], help: "Mine blocks only on request.")
    var noMining: Bool = false
    @Option(help: "The order of transactions in a block: fees or fifo.")
    var order: String = "fees"
    @Option(
        help: ArgumentHelp(
            "How far the safe block is behind the latest, and half as far as the finalized one (default: 32).",
            valueName: "blocks"))
    var slotsInAnEpoch: UInt64?

    @Option(help: ArgumentHelp("The number of validators. This option is not anvil's.", valueName: "number"))
    var validators: Int = 4
    @Option(help: ArgumentHelp("The number of rangers. This option is not anvil's.", valueName: "number"))
    var rangers: Int = 2
    @Option(help: ArgumentHelp("Behave like anvil or hardhat. This option is not anvil's.", valueName: "tool"))
    var like: String = "anvil"

    @Flag(name: [.long, .customLong("tracing")], help: "No effect: traces are always available.")
    var stepsTracing: Bool = false
    @OptionGroup var pool: AnvilPoolOptions
    @Option(
        defaultAsFlag: HistoryLimit.usual,
        help: ArgumentHelp(
            "Keep the state of only this many recent blocks. Off unless given, and at least \(HistoryLimit.range.lowerBound).",
            valueName: "states"))
    var pruneHistory: UInt64? = nil
    @Option(help: ArgumentHelp("Leave older empty blocks out of the state file.", valueName: "blocks"))
    var transactionBlockKeeper: UInt64?
    @Option(help: .hidden)
    var blockGasLimit: UInt64?
    @Option(help: .hidden)
    var chain: UInt64?

    @OptionGroup(title: "Fork") var fork: ForkOptions
    @Option(help: ArgumentHelp("The timeout of a request to the origin (default: 45000).", valueName: "milliseconds"))
    var timeout: UInt64?

    /// The addresses to listen on.
    var hosts: [String] {
        let given: [String] = host.isEmpty ? [ProcessInfo.processInfo.environment["ANVIL_IP_ADDR"] ?? ""] : host
        var hosts: [String] = []
        for name in given.flatMap({ $0.split { $0 == "," || $0.isWhitespace } }) {
            let address: String = name == "localhost" ? "127.0.0.1" : String(name)
            if !hosts.contains(address) { hosts.append(address) }
        }
        return hosts.isEmpty ? ["127.0.0.1"] : hosts
    }

    func validate() throws {
        func check(_ value: String, among known: [String], _ name: String) throws {
            guard !known.contains(value.lowercased()) else { return }
            throw ValidationError("--\(name): expected one of \(known.joined(separator: ", ")), found \(value)")
        }
        try checkOption(port, 0...65_535, "port")
        try checkOption(codeSizeLimit, UInt64(ChainRules.codeBytesUsual)...UInt64.max, "code-size-limit")
        try checkOption(blockTime, 0.001...Duration.settingMax.inSeconds, "block-time")
        try checkOption(validators, 1...TestnetManifest.councilMax, "validators")
        try checkOption(rangers, 0...TestnetManifest.rangersMax, "rangers")
        try checkOption(timestamp, 0...Override.timestampMax, "timestamp")
        try checkOption(number, 0...EmptyRun.countMax, "number")
        try checkOption(slotsInAnEpoch, 0...ToolEmulation.slotsPerEpochMax, "slots-in-an-epoch")
        try checkOption(blockGasLimit, TestnetManifest.gasLimits, "block-gas-limit")
        try checkOption(timeout, 1...86_400_000, "timeout")
        try checkOption(chain, TestnetManifest.chainIDs, "chain")
        _ = try walletPath()
        try check(order, among: ToolEmulation.TransactionOrder.allCases.map(\.rawValue), "order")
        try check(like, among: EmulatedTool.allCases.filter(\.isDevelopmentNode).map(\.rawValue), "like")
        try check("\(mnemonicRandom ?? 12)", among: Mnemonic.lengths.map(String.init), "mnemonic-random")
        _ = try funded()
        let settings: SettingValues = try genesis.values()
        let conflicts: [(Bool, String)] = [
            (
                ProcessInfo.processInfo.environment["FIRETOWER_EXACT"]?.isEmpty == false,
                "FIRETOWER_EXACT is not supported: unset it. For free transactions, pass --base-fee 0"
            ),
            (
                mnemonicSeedUnsafe != nil && (mnemonicRandom != nil || settings[given: \.mnemonic] != nil),
                "--mnemonic-seed-unsafe conflicts with --mnemonic and --mnemonic-random"
            ),
            (fork.hasOnlyTransaction, "--fork-transaction-hash needs --fork-url"),
            (blockTime != nil && noMining, "--no-mining conflicts with --block-time"),
            (
                genesisFile != nil && state.state ?? state.loadState ?? state.dumpState != nil,
                "--init conflicts with state files"
            ),
            (blockTime == nil && mixedMining, "--mixed-mining needs --block-time"),
            (
                mnemonicRandom != nil && settings[given: \.mnemonic] != nil,
                "--mnemonic-random conflicts with --mnemonic"
            ),
            (
                disableBlockGasLimit && settings[given: \.gasLimit] ?? blockGasLimit != nil,
                "--disable-block-gas-limit conflicts with --gas-limit"
            ),
        ]
        if let (_, message) = conflicts.first(where: \.0) { throw ValidationError(message) }
    }

    private func walletPath() throws -> DerivationPath {
        guard let path = DerivationPath(derivationPath) else {
            throw ValidationError(
                "--derivation-path: expected a path such as \(DerivationPath.ethereum), found \(derivationPath)")
        }
        return path
    }

    private func funded() throws -> [(address: Address, balance: UInt256)] {
        try fundAccounts.flatMap { $0.split(separator: " ") }.map { entry in
            let parts: [String] = entry.split(separator: ":").map(String.init)
            guard parts.count == 2, let address = try? Address(hex: parts[0]),
                let amount = KLAYArgument(argument: parts[1])
            else {
                throw ValidationError("--fund-accounts: expected an address, a colon and an amount, found \(entry)")
            }
            return (address, amount.peb)
        }
    }

    /// The network that the options describe. They take precedence over the genesis file.
    func plan() throws -> AnvilPlan {
        var plan: AnvilPlan = AnvilPlan()
        let tool: EmulatedTool = EmulatedTool(rawValue: like.lowercased()) ?? .anvil
        plan.manifest.emulate(tool)
        let file: GenesisDocument? = try genesisFile.map(GenesisDocument.init(file:))
        let first: (number: Height?, coinbase: Address?, slot: UInt64?)? = try file?.apply(to: &plan.manifest)
        plan.coinbase = first?.coinbase
        plan.height = number ?? first?.number
        // A fork continues with the height and the time of its pinned block.
        if !fork.arguments.isEmpty { (plan.height, plan.manifest.timestamp) = (nil, nil) }
        plan.manifest.continueSlots(from: first?.slot, at: plan.height ?? 0)
        if tool == .anvil { plan.manifest.earliestBlock = plan.height ?? 0 }
        try applyChainOptions(to: &plan.manifest)
        if !plan.manifest.isChosen(\.hardfork) { try file?.applyHardfork(to: &plan.manifest) }
        applyNodeOptions(to: &plan.manifest)
        // An indexer that is kept across restarts refuses another block 0. That of a fork is the origin's.
        plan.manifest.derivesNodeKeys = plan.manifest.timestamp != nil && fork.arguments.isEmpty
        return plan
    }

    private func applyChainOptions(to manifest: inout TestnetManifest) throws {
        if let id = chain ?? fork.chainID { manifest.choose(\.chainID, id) }
        if let blockGasLimit { manifest.choose(\.gasLimit, blockGasLimit) }
        manifest.fork = fork.settings(over: nil)
        if manifest.tool == .anvil, fork.chainID != nil, manifest.fork?.fallbackURLs.isEmpty == false {
            throw ValidationError(
                "multiple fork URLs cannot be validated with --fork-chain-id: omit one of these options")
        }
        if let timeout { manifest.fork?.timeout = .milliseconds(timeout) }
        manifest.apply(try genesis.values())
        if let mnemonicRandom { manifest.mnemonic = Secret(Mnemonic(randomWords: mnemonicRandom).text) }
        if let mnemonicSeedUnsafe { manifest.mnemonic = Secret(Mnemonic(unsafeSeed: mnemonicSeedUnsafe).text) }
        manifest.mnemonic = Secret(try walletPath().wallet(of: manifest.mnemonic.revealed))
        if let baseFee { manifest.choose(\.baseFeePerGas, UInt256(baseFee)) }
        if disableBlockGasLimit {
            // Hardhat's clients read the limit as a JavaScript number, or give a transaction all of it.
            manifest.choose(\.gasLimit, manifest.tool == .anvil ? .max : TestnetManifest.transactionGasMax)
        }
        manifest.timestamp = timestamp ?? manifest.timestamp
        (manifest.limitsTransactionGas, manifest.omitsCreate2Deployer) = (enableTxGasLimit, omitsCreate2Deployer)
        if let limit = disableCodeSizeLimit ? .max : codeSizeLimit {
            manifest.codeBytesMax = min(Int(clamping: limit), ChainRules.codeBytesLimit)
        }
        for (address, balance) in try funded() {
            if !manifest.alloc.contains(where: { $0.address == address }) {
                manifest.alloc.append(GenesisAccount(address: address))
            }
            for index in manifest.alloc.indices where manifest.alloc[index].address == address {
                manifest.alloc[index].balance = balance
            }
        }
    }

    private func applyNodeOptions(to manifest: inout TestnetManifest) {
        (manifest.council, manifest.rangers) = (validators, rangers)
        if let allowOrigin { manifest.rpcOrigins = [allowOrigin] }
        // Clients in other containers use whatever name this one has there.
        if hosts.contains(where: { !$0.hasPrefix("127.") && $0 != "::1" }) { manifest.rpcHostNames = ["*"] }
        if hosts.contains(Container.rpcHost) { manifest.rpcHost = Container.rpcHost }
        manifest.allowCallsOfBlockSize()
        if noRequestSizeLimit { manifest.limits[.requestBytesMax] = NodeLimit.requestBytesMax.range.upperBound }
        if let blockTime {
            let interval: Duration = .milliseconds(Int64((blockTime * 1_000).rounded()))
            if mixedMining { manifest.emptyBlockPeriod = interval } else { manifest.blockTime = interval }
        }
        manifest.pruneHistory = pruneHistory.map {
            min(max($0, HistoryLimit.range.lowerBound), HistoryLimit.range.upperBound)
        }
        pool.apply(to: &manifest)
        if noMining { manifest.automine = false }
        if disableMinPriorityFee { manifest.suggestedTip = 0 }
        (manifest.autoImpersonate, manifest.mixedMining) = (autoImpersonate, mixedMining)
        manifest.transactionOrder = .init(rawValue: order.lowercased()) ?? .fees
        manifest.slotsPerEpoch = slotsInAnEpoch
    }
}
