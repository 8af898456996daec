package import Chain
internal import JSON
package import Primitives

/// How a fork reaches its origin. A manifest's `fork` and a network's `origin.json` have these keys.
public struct ForkSettings: Hashable, Sendable {
    /// It and the headers may hold keys, so they are stored only in `origin.json` and in savepoints.
    public var url: String? { didSet { if url != oldValue { fallbackURLs = [] } } }
    /// Further URLs of the same chain. Another `url` may be another chain, so it clears them.
    public var fallbackURLs: [String] = []
    public var headers: [String] = []
    /// The headers from before a client changed the URL, and the scheme, host and port of each URL that they were for.
    package var firstHeaders: [String] = []
    package var firstHeaderServers: [String] = []
    /// Nil for the latest block. A negative number counts back from that.
    public var blockNumber: Int64?
    /// The fork starts after this transaction. It applies only to the first start, so no file has it.
    package var transactionHash: Hash32?
    /// Whether its replay may use other amounts of gas than the origin has.
    package var allowsGasDifference: Bool = false
    /// That transaction, once it is replayed. The same `up` command can then resume the network.
    package var replayedTransaction: Hash32?
    public var isOffline: Bool = false
    /// Whether a start takes the pinned block from the cache, if it is there, without asking the origin.
    public var prefersCache: Bool = false
    /// Whether state is asked for by block number, even if the origin takes hashes.
    public var readsByNumber: Bool = false
    /// Whether the origin is not asked for the metadata and the hardfork of a development node.
    public var skipsNodeInfo: Bool = false
    /// Whether a new fork reads its origin only through Ethereum's methods, and so without its account keys.
    public var readsAsEthereum: Bool = false
    /// A file to use instead of the shared cache.
    public var cacheFile: String?
    /// Nil for the default. Empty for a cache in the network's directory.
    public var cacheDirectory: String?
    /// Names the cache of a development node's state, in the network's directory. Such a node can have another state
    /// under the same block hash after a cheat code or a restart, so other forks must not use its values.
    package var developmentCache: Hash32?
    /// For each request.
    public var timeout: Duration = .seconds(45)
    public var retries: Int = 5
    /// Before the first retry. It doubles with each.
    public var retryBackoff: Duration = .milliseconds(100)
    /// Whether the user has named the hardfork, so that it stays when the fork moves to another block.
    public var keepsHardfork: Bool = false

    public static let retriesMax: Int = 1_000
    package static let urlsMax: Int = 32
    private static let headersMax: Int = 32

    /// The files in the directory of a network that is a fork.
    package static let (fileName, keyName, cacheName): (String, String, String) =
        ("origin.json", "fork.key", "fork-cache.sqlite")
    /// The directory there that has one directory for each `developmentCache`.
    package static let developmentCachesName: String = "origin-caches"

    public init() {}

    /// A URL alone, or an object.
    static let format: JSONFormat<ForkSettings> = table.reading { json, object throws(JSONMismatch) in
        var settings: ForkSettings =
            json.string == nil ? try (json.object == nil ? object.concealed : object).read(json) : .init()
        if let text = json.string ?? settings.url {
            let fallbacks: [String] = settings.fallbackURLs
            settings.setURL(text)
            settings.fallbackURLs = fallbacks
        }
        return settings
    }

    private static let table: JSONFormat<ForkSettings> = .settings("ForkSettings", blank: .init()) { fields in
        let milliseconds: JSONFormat<Duration> = .duration.written { .string("\($0.wholeMilliseconds)ms") }
        let number: JSONFormat<Int64> = .integer(in: 0...Int64(Origin.numberMax)).reading {
            json, unsigned throws(JSONMismatch) in
            if let signed = json.int64 { signed } else { try unsigned.read(json) }
        }
        fields.optional("url", \.url, .string.concealed)
        fields.defaulted("fallbackUrls", \.fallbackURLs, .array(.string, max: urlsMax - 1).concealed)
        fields.defaulted("headers", \.headers, .array(.string, max: headersMax).concealed)
        fields.sparse("firstHeaders", \.firstHeaders, .array(.string, max: headersMax).concealed)
        fields.sparse("firstHeaderServers", \.firstHeaderServers, .array(.string, max: urlsMax).concealed)
        fields.optional("blockNumber", \.blockNumber, number)
        fields.defaulted("offline", \.isOffline, .bool)
        fields.defaulted("prefersCache", \.prefersCache, .bool)
        fields.defaulted("stateByNumber", \.readsByNumber, .bool)
        fields.defaulted("noNodeInfo", \.skipsNodeInfo, .bool)
        fields.sparse("asEthereum", \.readsAsEthereum, .bool)
        fields.optional("cache", \.cacheFile, .string)
        fields.optional("cacheDirectory", \.cacheDirectory, .string)
        fields.optional("developmentCache", \.developmentCache, .hash)
        fields.defaulted("timeout", \.timeout, milliseconds)
        fields.defaulted("retries", \.retries, .integer(in: 0...retriesMax))
        fields.defaulted("retryBackoff", \.retryBackoff, milliseconds)
        fields.defaulted("keepsHardfork", \.keepsHardfork, .bool)
        fields.optional("replayedTransaction", \.replayedTransaction, .hash)
    }

    package init(file: String) throws(ConfigurationError) {
        self = try Self.format.load(file: file)
        resolvePaths(besides: file)
    }

    mutating func resolvePaths(besides file: String) {
        cacheFile = cacheFile.map { SettingsPath.resolve($0, besides: file) }
    }

    /// Takes a URL, or anvil's `URL@NUMBER`.
    package mutating func setURL(_ text: String) {
        guard let mark = text.lastIndex(of: "@"), let number = Int64(text[mark...].dropFirst()), number >= 0 else {
            return url = text
        }
        (url, blockNumber) = (String(text[..<mark]), number)
    }

    package func write(to file: String) throws(ConfigurationError) {
        try SettingsFile.write(Self.format.write(self).json(pretty: true), to: file, mode: 0o600)
    }
}

extension ForkSettings: CustomReflectable {
    public var customMirror: Mirror { Mirror(self, children: []) }
}

/// What the origin has said before a fork is created.
public struct PinnedFork: Hashable, Sendable {
    package let origin: Origin
    /// The private key of `Origin.signer`.
    package let key: Secret<Hash32>
    /// Of the development accounts.
    package var nonces: [Address: UInt64] = [:]
    /// The contract that stores account keys, with those that the accounts of `alloc` have on the origin. Empty without any.
    package var keyAccounts: [GenesisAccount] = []
    /// Whether the origin is Kaia before its Permissionless hardfork, so that the fork lacks the `roleRemoval` amendment.
    package var keepsRoles: Bool = false
    /// For the user: what was pinned, and what differs from the origin.
    package var notes: [String] = []
    package var warnings: [String] = []
    package var environment: InheritedEnvironment = .init()
    /// What `--fork-transaction-hash` replays.
    package var prefix: BlockPrefix?

    package init(_ origin: Origin, key: Hash32) { (self.origin, self.key) = (origin, Secret(key)) }
}
