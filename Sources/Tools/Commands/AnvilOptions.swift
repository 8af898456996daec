import ArgumentParser
import Chain
import Configuration
import Launcher
import Primitives

/// The options of anvil that make sense for a network, and the manifest that they describe.
struct AnvilOptions: ParsableArguments {
    static let derivationPath = "m/44'/60'/0'/0"
    /// Forks whose contracts run unchanged on Osaka.
    private static let earlierForks = ["paris", "shanghai", "cancun", "prague"]
    private static let hosts = ["127.0.0.1", "localhost", "0.0.0.0"]

    @Option(name: .shortAndLong, help: "The port of the first node, for HTTP and WebSocket; 0 picks a free one.")
    var port = 8545
    @Option(help: "The address to listen on: 127.0.0.1, or 0.0.0.0 to accept clients on other machines.")
    var host = "127.0.0.1"
    @Option(help: ArgumentHelp("A web origin that may call the nodes, or * for any.", valueName: "origin"))
    var allowOrigin: String?
    @OptionGroup var genesis: GenesisOptions
    @Option(help: "Only the default is supported.")
    var derivationPath = Self.derivationPath
    @Flag(name: [.long, .customLong("auto-unlock")], help: "Impersonate all accounts.")
    var autoImpersonate = false
    @Option(
        name: [.customLong("block-base-fee-per-gas"), .long],
        help: "The base fee of the first block, in peb. With 0, it stays 0 (default: 0).")
    var baseFee: UInt64?
    @Option(help: "The maximum size of a contract, in bytes.")
    var codeSizeLimit: Int?
    @Flag(help: "Allow contracts of the largest size that the chain supports, 131072 bytes.")
    var disableCodeSizeLimit = false
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Mine a block at this interval, in seconds, instead of using automine.", valueName: "seconds"))
    var blockTime: Double?
    @Flag(name: [.long, .customLong("no-mine")], help: "Mine blocks only on request.")
    var noMining = false
    @Option(help: "The chain always runs Osaka. Forks since Paris are accepted with a warning.")
    var hardfork = "osaka"
    @Option(help: ArgumentHelp("The number of validators. This option is not anvil's.", valueName: "number"))
    var validators = 4
    @Option(help: ArgumentHelp("The number of rangers. This option is not anvil's.", valueName: "number"))
    var rangers = 2

    @Flag(name: [.long, .customLong("tracing")], help: "No effect: traces are always available.")
    var stepsTracing = false
    @Option(help: "No effect, as in anvil since EIP-1559.")
    var gasPrice: UInt64?
    @Option(help: ArgumentHelp("No effect: history is kept on disk.", valueName: "states"))
    var pruneHistory: UInt64?
    @Option(help: ArgumentHelp("No effect: history is kept on disk.", valueName: "blocks"))
    var transactionBlockKeeper: UInt64?
    @Option(name: [.customShort("f"), .customLong("fork-url"), .customLong("rpc-url")], help: .hidden)
    var forkURL: String?

    func validate() throws {
        func check(_ value: String, among known: [String], _ name: String) throws {
            guard !known.contains(value) else { return }
            throw ValidationError("--\(name): expected one of \(known.joined(separator: ", ")), found \(value)")
        }
        guard forkURL == nil else {
            throw ValidationError("--fork-url is not supported: a network cannot fork another chain")
        }
        try checkOption(port, 0...65_535, "port")
        try checkOption(codeSizeLimit, ChainRules.codeBytesUsual...ChainRules.codeBytesLimit, "code-size-limit")
        try checkOption(blockTime, 0.001...Duration.settingMax.inSeconds, "block-time")
        try checkOption(validators, 1...TestnetManifest.councilMax, "validators")
        try checkOption(rangers, 0...TestnetManifest.rangersMax, "rangers")
        try check(host, among: Self.hosts, "host")
        try check(derivationPath, among: [Self.derivationPath, Self.derivationPath + "/"], "derivation-path")
        try check(hardfork.lowercased(), among: Self.earlierForks + ["osaka", "latest"], "hardfork")
        guard blockTime == nil || !noMining else { throw ValidationError("--no-mining conflicts with --block-time") }
    }

    var warning: String? {
        Self.earlierForks.contains(hardfork.lowercased()) ? "--hardfork \(hardfork): the chain runs Osaka" : nil
    }

    var manifest: TestnetManifest {
        var manifest = TestnetManifest()
        manifest.emulate(.anvil)
        (manifest.council, manifest.rangers) = (validators, rangers)
        manifest.firstRPCPort = port == 0 ? nil : port
        // Clients in other containers use whatever name this one has there.
        if host == Container.rpcHost { (manifest.rpcHost, manifest.rpcHostNames) = (host, ["*"]) }
        if let allowOrigin { manifest.rpcOrigins = [allowOrigin] }
        genesis.choices.apply(to: &manifest)
        if let baseFee { manifest.baseFeePerGas = UInt256(baseFee) }
        manifest.codeBytesMax = disableCodeSizeLimit ? ChainRules.codeBytesLimit : codeSizeLimit
        if let blockTime { manifest.blockTime = .milliseconds(Int64((blockTime * 1_000).rounded())) }
        if noMining { manifest.emulation.automine = false }
        manifest.emulation.autoImpersonate = autoImpersonate
        return manifest
    }
}
