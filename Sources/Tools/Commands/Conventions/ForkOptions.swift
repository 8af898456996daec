package import ArgumentParser
import Chain
import ChainClient
package import Configuration
import Platform
import Primitives

/// The options of a fork that `up`, `anvil` and `chaos` share.
package struct ForkOptions: ParsableArguments {
    @Option(
        name: [.customShort("f"), .customLong("fork-url"), .customLong("rpc-url")],
        help: ArgumentHelp(
            "Continue from a block of the chain at this URL, or alias of foundry.toml. URL@NUMBER names the block. Repeat it for failover.",
            valueName: "url"), transform: OriginArgument.init)
    var origins: [OriginArgument] = []
    @Option(
        name: .customLong("fork-block-number"), parsing: .unconditional,
        help: ArgumentHelp(
            "The block to fork. A negative number counts back (default: the latest).", valueName: "number"))
    var blockNumber: Int64?
    @Option(
        name: .customLong("fork-transaction-hash"),
        help: ArgumentHelp("Fork after this transaction, by executing its block again up to it.", valueName: "hash"),
        transform: { try Hash32(hex: $0) })
    var transactionHash: Hash32?
    @Flag(
        name: .customLong("fork-allow-gas-difference"),
        help: "Start although a replayed transaction uses another amount of gas, so balances differ from the origin's.")
    var allowsGasDifference: Bool = false
    @Option(
        name: .customLong("fork-header"),
        help: ArgumentHelp("A header for the origin, such as 'Authorization: Bearer TOKEN'.", valueName: "header"))
    var headers: [String] = []
    @Option(
        name: .customLong("fork-chain-id"),
        help: ArgumentHelp("The fork's chain id. A cached block is then used without asking.", valueName: "number"))
    package var chainID: UInt64?
    @Option(
        name: .customLong("fork-cache"),
        help: ArgumentHelp("Cache the origin's values in this file, not in $FIRETOWER_CACHE.", valueName: "file"))
    var cacheFile: String?
    @Flag(name: .customLong("offline"), help: "Never connect to the origin. What is not cached is an error.")
    var isOffline: Bool = false
    @Flag(name: .customLong("no-storage-caching"), help: "Cache the origin's values only in the network's directory.")
    var cachesLocally: Bool = false
    @Flag(name: .customLong("fork-state-by-number"), help: "Ask the origin for state by block number, not by hash.")
    var readsByNumber: Bool = false
    @Flag(name: .customLong("no-fork-node-info"), help: "Do not call anvil_nodeInfo or anvil_metadata at the origin.")
    var skipsNodeInfo: Bool = false
    @Flag(
        name: .customLong("fork-as-ethereum"),
        help: "Do not read the origin's account keys, so a key that was replaced there signs on the fork.")
    var readsAsEthereum: Bool = false
    @Option(
        help: ArgumentHelp("How often a failed request to the origin is repeated (default: 5).", valueName: "number"))
    var retries: Int?
    @Option(
        name: .customLong("fork-retry-backoff"),
        help: ArgumentHelp("The delay before the first retry (default: 100).", valueName: "milliseconds"))
    var retryBackoff: UInt64?

    /// One `--fork-url`.
    struct OriginArgument: Sendable {
        /// As it was written, so that an alias keeps its key out of other command lines.
        let text: String
        let urls: [String]
        let blockNumber: Int64?

        init(_ text: String) throws {
            var parsed: ForkSettings = .init()
            parsed.setURL(text)
            (self.text, urls, blockNumber) = (
                text, try FoundryAliases().urls(for: parsed.url ?? text), parsed.blockNumber
            )
        }
    }

    package init() {}

    private var urls: [String] { origins.flatMap(\.urls) }

    /// Whether a transaction is named, but nothing about its origin.
    package var hasOnlyTransaction: Bool { transactionHash != nil && arguments.count == 1 }

    package func validate() throws {
        try checkOption(chainID, TestnetManifest.chainIDs, "fork-chain-id")
        try checkOption(retries, 0...ForkSettings.retriesMax, "retries")
        try checkOption(retryBackoff, 0...60_000, "fork-retry-backoff")
        // As a shell leaves it of a variable that is not set.
        guard !urls.contains("") else { throw ValidationError("--fork-url: expected a URL, found an empty string") }
        guard urls.count <= ForkSettings.urlsMax else {
            throw ValidationError("--fork-url: expected at most \(ForkSettings.urlsMax) URLs")
        }
        guard Set(origins.compactMap(\.blockNumber)).count <= 1 else {
            throw ValidationError("--fork-url: the URLs name different blocks")
        }
        guard transactionHash == nil || settings(over: nil)?.blockNumber == nil else {
            throw ValidationError("--fork-transaction-hash conflicts with a fork's block number")
        }
        guard !allowsGasDifference || transactionHash != nil else {
            throw ValidationError("--fork-allow-gas-difference requires --fork-transaction-hash")
        }
        guard !cachesLocally || cacheFile == nil else {
            throw ValidationError("--no-storage-caching conflicts with --fork-cache")
        }
    }

    /// The same for another command of this program.
    package var arguments: [String] {
        let values: [(String, String?)] =
            [
                ("fork-block-number", blockNumber.map(String.init)), ("fork-transaction-hash", transactionHash?.hex),
                ("fork-chain-id", chainID.map(String.init)), ("fork-cache", cacheFile),
                ("retries", retries.map(String.init)), ("fork-retry-backoff", retryBackoff.map(String.init)),
            ] + origins.map { ("fork-url", $0.text) } + headers.map { ("fork-header", $0) }
        let flags: [(String, Bool)] = [
            ("offline", isOffline), ("no-storage-caching", cachesLocally), ("fork-state-by-number", readsByNumber),
            ("no-fork-node-info", skipsNodeInfo && !origins.isEmpty), ("fork-as-ethereum", readsAsEthereum),
            ("fork-allow-gas-difference", allowsGasDifference),
        ]
        return values.compactMap { name, value in value.map { "--\(name)=\($0)" } }
            + flags.filter(\.1).map { "--\($0.0)" }
    }

    /// `base` with these options. Nil if neither asks for a fork.
    package func settings(over base: ForkSettings?) -> ForkSettings? {
        guard base != nil || !arguments.isEmpty else { return nil }
        var settings: ForkSettings = base ?? ForkSettings()
        if let first = urls.first {
            settings.url = first
            settings.fallbackURLs = Array(urls.dropFirst())
        }
        settings.blockNumber = blockNumber ?? origins.compactMap(\.blockNumber).first ?? settings.blockNumber
        if let transactionHash { (settings.transactionHash, settings.blockNumber) = (transactionHash, nil) }
        settings.allowsGasDifference = allowsGasDifference
        settings.headers += headers
        (settings.cacheFile, settings.retries) = (cacheFile ?? settings.cacheFile, retries ?? settings.retries)
        settings.retryBackoff = retryBackoff.map { .milliseconds($0) } ?? settings.retryBackoff
        if isOffline { settings.isOffline = true }
        if chainID != nil { settings.prefersCache = true }
        if readsByNumber { settings.readsByNumber = true }
        if skipsNodeInfo { settings.skipsNodeInfo = true }
        if readsAsEthereum { settings.readsAsEthereum = true }
        if cachesLocally { (settings.cacheFile, settings.cacheDirectory) = (nil, "") }
        return settings
    }
}
