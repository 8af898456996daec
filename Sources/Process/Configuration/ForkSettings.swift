package import Chain
internal import JSON
package import Primitives

/// How a fork reaches its origin. A manifest's `fork` and a network's `origin.json` have these keys.
public struct ForkSettings: Hashable, Sendable {
    /// It and the headers may hold keys, so they are stored nowhere but in `origin.json`.
    public var url: String?
    public var headers: [String] = []
    /// Nil for the latest block. A negative number counts back from that.
    public var blockNumber: Int64?
    public var isOffline: Bool = false
    /// Whether a start takes the pinned block from the cache, if it is there, without asking the origin.
    public var prefersCache: Bool = false
    /// Whether state is asked for by block number, even if the origin takes hashes.
    public var readsByNumber: Bool = false
    /// A file to use instead of the shared cache.
    public var cacheFile: String?
    /// Nil for the default. Empty for a cache in the network's directory.
    public var cacheDirectory: String?
    /// For each request.
    public var timeout: Duration = .seconds(45)
    public var retries: Int = 5
    /// Before the first retry. It doubles with each.
    public var retryBackoff: Duration = .milliseconds(100)
    /// Whether the user has named the hardfork, so that it stays when the fork moves to another block.
    public var keepsHardfork: Bool = false

    public static let retriesMax: Int = 1_000
    private static let headersMax: Int = 32

    /// The files in the directory of a network that is a fork.
    package static let (fileName, keyName, cacheName): (String, String, String) =
        ("origin.json", "fork.key", "fork-cache.sqlite")

    public init() {}

    /// A URL alone, or an object.
    package init(_ field: JSONField) throws(ConfigurationError) {
        self.init()
        if case .string(let text) = field.value {
            setURL(text)
            return
        }
        try field.object([
            "url", "headers", "blockNumber", "offline", "prefersCache", "stateByNumber", "cache", "cacheDirectory",
            "timeout", "retries", "retryBackoff", "keepsHardfork",
        ])
        if let number = field["blockNumber"].value?.int64 {
            blockNumber = number
        } else if let number = try field["blockNumber"].present?.unsigned(0...Origin.numberMax) {
            blockNumber = Int64(number)
        }
        if let text = try field["url"].present?.string() { setURL(text) }
        for header in try field["headers"].present?.array(max: Self.headersMax) ?? [] {
            headers.append(try header.string())
        }
        isOffline = try field["offline"].present?.bool() ?? false
        prefersCache = try field["prefersCache"].present?.bool() ?? false
        readsByNumber = try field["stateByNumber"].present?.bool() ?? false
        cacheFile = try field["cache"].present.map { file throws(ConfigurationError) in
            SettingsPath.resolve(try file.string(), besides: field.file)
        }
        cacheDirectory = try field["cacheDirectory"].present?.string()
        timeout = try field["timeout"].present?.duration() ?? timeout
        retries = try field["retries"].present?.integer(0...Self.retriesMax) ?? retries
        retryBackoff = try field["retryBackoff"].present?.duration() ?? retryBackoff
        keepsHardfork = try field["keepsHardfork"].present?.bool() ?? false
    }

    package init(file: String) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { document throws(ConfigurationError) in
            try ForkSettings(JSONField(document, file: file))
        }
    }

    /// Takes a URL, or anvil's `URL@NUMBER`.
    package mutating func setURL(_ text: String) {
        guard let mark = text.lastIndex(of: "@"), let number = Int64(text[mark...].dropFirst()), number >= 0 else {
            return url = text
        }
        (url, blockNumber) = (String(text[..<mark]), number)
    }

    package func write(to file: String) throws(ConfigurationError) {
        var fields: [String: JSONValue] = [
            "headers": .texts(headers), "offline": .bool(isOffline), "prefersCache": .bool(prefersCache),
            "stateByNumber": .bool(readsByNumber), "timeout": .string("\(timeout.wholeMilliseconds)ms"),
            "retries": .integer(retries), "retryBackoff": .string("\(retryBackoff.wholeMilliseconds)ms"),
            "keepsHardfork": .bool(keepsHardfork),
        ]
        (fields["url"], fields["blockNumber"]) = (url.map(JSONValue.string), blockNumber.map(JSONValue.integer))
        fields["cache"] = cacheFile.map(JSONValue.string)
        fields["cacheDirectory"] = cacheDirectory.map(JSONValue.string)
        try SettingsFile.write(JSONValue.object(fields).json(pretty: true), to: file, mode: 0o600)
    }
}

/// What the origin has said before a fork is created.
public struct PinnedFork: Hashable, Sendable {
    package let origin: Origin
    /// The private key of `Origin.signer`.
    package let key: Hash32
    /// Of the development accounts.
    package var nonces: [Address: UInt64] = [:]
    /// For the user: what was pinned, and what differs from the origin.
    package var notes: [String] = []
    package var warnings: [String] = []

    package init(_ origin: Origin, key: Hash32) { (self.origin, self.key) = (origin, key) }
}
