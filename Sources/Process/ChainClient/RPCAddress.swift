import Platform
public import Primitives

/// Where JSON-RPC is served, and what proves that we may ask: a URL such as `https://user:password@host/v3/key`.
///
/// Paths, queries and headers hold keys that cost money, so nothing but scheme, host and port is ever shown.
public struct RPCAddress: Hashable, Sendable {
    public let endpoint: Endpoint
    /// https or wss
    public let isSecure: Bool
    /// Path and query, as they are sent.
    let target: String
    /// What is sent beside the headers that every request has.
    var headers: [Header] = []
    /// All that nobody may read in an error.
    var secrets: [String] = []
    /// Whether the user has named it as an upstream. See `init(provider:)`.
    package internal(set) var isProvider: Bool = false
    var isWebSocket: Bool = false
    var proxy: HTTPProxy?

    /// The node to which the server passes each request on. Nil if it responds itself.
    package var relayTarget: RelayTarget?
    package var process: ServerProcess = ServerProcess()

    struct Header: Hashable, Sendable {
        let name, value: String
    }

    /// A server without a path and without secrets.
    public init(_ endpoint: Endpoint) {
        (self.endpoint, isSecure, target) = (endpoint, false, "/")
    }

    /// Reads `http[s]://[user[:password]@]host[:port][/path][?query]`. Without a scheme it is http, and a bare port is
    /// one of this machine.
    public init(parsing url: String) throws(RPCAddressError) {
        guard url.utf8.allSatisfy({ (33...126).contains($0) }) else { throw .badCharacter }
        var rest = (UInt16(url) == nil ? url : "127.0.0.1:\(url)")[...]
        var scheme = "http"
        if let mark = url.firstRange(of: "://"), url[..<mark.lowerBound].allSatisfy(\.isLetter) {
            scheme = url[..<mark.lowerBound].lowercased()
            rest = url[mark.upperBound...]
        }
        guard ["http", "https"].contains(scheme) else { throw .unknownScheme }
        let authority = rest.prefix { !"/?#".contains($0) }
        let path = rest[authority.endIndex...].prefix { $0 != "#" }
        var host = authority
        var credentials: [Bytes] = []
        if let mark = authority.lastIndex(of: "@") {
            host = authority[authority.index(after: mark)...]
            credentials = authority[..<mark].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
                .map(RPCAddress.decoded)
            if credentials.count == 1 { credentials.append([]) }
        }
        let hasPort = host.last == "]" ? false : host.contains(":")
        guard let endpoint = try? Endpoint(parsing: hasPort ? String(host) : "\(host):\(scheme == "https" ? 443 : 80)"),
            endpoint.port > 0
        else { throw .badHost }
        self.endpoint = endpoint
        isSecure = scheme == "https"
        target = path.first == "/" ? String(path) : "/" + path
        for part in target.split(whereSeparator: { "/?&".contains($0) }) { keepSecret(part.split(separator: "=")) }
        guard !credentials.isEmpty else { return }
        let pair = Data(credentials.joined(separator: [UInt8(ascii: ":")])).base64EncodedString()
        headers = [Header(name: "Authorization", value: "Basic " + pair)]
        secrets += ([pair] + credentials.map { String(decoding: $0, as: UTF8.self) }).filter { !$0.isEmpty }
    }

    /// How a request names the server.
    var host: String {
        let isUsual = endpoint.port == (isSecure ? 443 : 80)
        return isUsual ? String(endpoint.description.dropLast(isSecure ? 4 : 3)) : endpoint.description
    }

    /// The bytes that `%41` and the like stand for; an authorization is made of those.
    private static func decoded(_ text: Substring) -> Bytes {
        var (bytes, rest) = (Bytes(), text.utf8[...])
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), let high = rest.first.flatMap(hexValue),
                let low = rest.dropFirst().first.flatMap(hexValue)
            {
                bytes.append(high << 4 | low)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return bytes
    }

    /// The same with a header, given as `Name: value`. It takes the place of one with its name.
    public func sending(_ header: String) throws(RPCAddressError) -> RPCAddress {
        let parts = header.split(separator: ":", maxSplits: 1)
        guard parts.count == 2, !parts[0].isEmpty,
            parts[0].utf8.allSatisfy({ hexValue($0) != nil || (65...90).contains($0 & 0xdf) || $0 == 45 || $0 == 95 }),
            !RPCAddress.ownHeaders.contains(parts[0].lowercased())
        else { throw .badHeader }
        let value = parts[1].drop { $0 == " " }
        guard !value.isEmpty, value.utf8.allSatisfy({ (32...126).contains($0) }) else { throw .badHeader }
        var address = self
        address.headers.removeAll { $0.name.lowercased() == parts[0].lowercased() }
        address.headers.append(Header(name: String(parts[0]), value: String(value)))
        address.keepSecret(value.split(separator: " "))
        return address
    }

    /// The same with a network's `rpcToken`, unless the address has credentials of its own.
    package func authorized(by token: Secret<String>?) -> RPCAddress {
        guard let token, !headers.contains(where: { $0.name.lowercased() == "authorization" }) else { return self }
        var address: RPCAddress = self
        address.headers.append(Header(name: "Authorization", value: "Bearer " + token.revealed))
        address.secrets.append(token.revealed)
        return address
    }

    /// Whoever set these would break the exchange.
    private static let ownHeaders: Set<String> = [
        "accept-encoding", "connection", "content-length", "content-type", "host", "transfer-encoding",
    ]

    /// A shorter secret may also be a piece of an ordinary word, as "rpc" and "eth" are.
    private static let distinctBytesMin: Int = 8

    /// `text` without the secrets, because servers repeat a key that they refuse. A short one must be a whole word.
    func redacting(_ text: String, keepsShortWords: Bool = false) -> String {
        var text: String = text
        for secret in secrets.sorted(by: { $0.utf8.count > $1.utf8.count }) where !secret.isEmpty {
            let isShort: Bool = secret.utf8.count < Self.distinctBytesMin
            if isShort, keepsShortWords { break }
            let pieces: [Substring] = text.split(separator: secret, omittingEmptySubsequences: false)
            text = String(pieces[0])
            for piece in pieces.dropFirst() {
                let isInWord: Bool = [text.last, piece.first].contains { neighbor in
                    neighbor.map { $0.isLetter || $0.isNumber || $0 == "_" } ?? false
                }
                text += (isShort && isInWord ? secret : "…") + piece
            }
        }
        return text
    }

    /// A short first word of several is a name, as in `key=VALUE` and `Bearer TOKEN`.
    private mutating func keepSecret(_ words: [Substring]) {
        let hasName: Bool = words.count > 1 && words[0].utf8.count < Self.distinctBytesMin
        secrets += words.dropFirst(hasName ? 1 : 0).map(String.init)
    }
}

/// A member of a network that is reached through another node.
package struct RelayTarget: Hashable, Sendable {
    /// Its name, after that of its chain: "cn2" or "shop/cn1".
    let path: String
    /// Its address inside the network, for error messages.
    package let endpoint: Endpoint

    package init(_ path: String, at endpoint: Endpoint) { (self.path, self.endpoint) = (path, endpoint) }
}

extension RPCAddress: CustomStringConvertible, CustomReflectable {
    var scheme: String { (isWebSocket ? "ws" : "http") + (isSecure ? "s" : "") }
    public var description: String { "\(scheme)://\(endpoint)" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}

/// Why a text is no address of JSON-RPC, without the text, which may hold secrets.
public enum RPCAddressError: Error, Hashable, Sendable, CustomStringConvertible {
    case badCharacter
    case unknownScheme
    case badHost
    case badHeader
    case unknownProviderScheme
    case badRedirect(String)
    case unsupportedProxy(variable: String)

    public var description: String {
        switch self {
        case .badCharacter: "a URL must contain only ASCII characters and no spaces"
        case .unknownScheme: "the URL must begin with http:// or https://"
        case .badHost: "invalid host or port; expected a URL such as http://host:8545/path"
        case .badHeader: "expected a header such as 'Authorization: Bearer TOKEN'"
        case .unknownProviderScheme: "the URL must begin with http://, https://, ws:// or wss://"
        case .badRedirect(let problem): "it redirects \(problem)"
        case .unsupportedProxy(let variable):
            "the proxy in \(variable) is not supported. Name an HTTP proxy, such as http://host:3128, or add the "
                + "provider to NO_PROXY"
        }
    }
}
