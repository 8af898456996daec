import Platform
import Primitives

/// The proxy that the environment names for a provider.
struct HTTPProxy: Hashable, Sendable {
    let endpoint: Endpoint
    /// The value of `Proxy-Authorization`.
    let authorization: String?
    let secrets: [String]

    /// Nil for a direct connection.
    init?(for server: RPCAddress, environment: [String: String]) throws(RPCAddressError) {
        func variable(_ name: String) -> (name: String, value: String)? {
            [name, name.uppercased()].map { ($0, environment[$0] ?? "") }.first { !$0.1.isEmpty }
        }
        let exceptions: [Substring] = variable("no_proxy")?.value.lowercased().split { $0 == "," || $0 == " " } ?? []
        guard !server.isLoopback, !exceptions.contains(where: { Self.covers(String($0), server.endpoint) }),
            let (name, url) = variable(server.isSecure ? "https_proxy" : "http_proxy") ?? variable("all_proxy")
        else { return nil }
        guard let address = try? RPCAddress(parsing: url), !address.isSecure else {
            throw .unsupportedProxy(variable: name)
        }
        (endpoint, authorization, secrets) = (address.endpoint, address.headers.first?.value, address.secrets)
    }

    /// Whether an entry of `NO_PROXY` applies: `*`, a domain, an IP address or a network, with an optional port.
    private static func covers(_ entry: String, _ server: Endpoint) -> Bool {
        guard entry != "*" else { return true }
        var pattern: String = entry.filter { $0 != "[" && $0 != "]" }
        if bits(ofAddress: entry) == nil, let named = try? Endpoint(parsing: String(entry.drop { "*.".contains($0) })) {
            guard named.port == server.port else { return false }
            pattern = named.host
        }
        guard let own = bits(ofAddress: server.host) else {
            return ".\(server.host.lowercased())".hasSuffix(".\(pattern.drop { "*.".contains($0) })")
        }
        let parts: [Substring] = pattern.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let network = bits(ofAddress: String(parts[0])), network.count == own.count,
            let length = parts.count == 1 ? own.count : UInt8(parts[1]).map(Int.init)
        else { return false }
        return own.prefix(length) == network.prefix(length)
    }

    /// Nil unless the text is an IP address.
    private static func bits(ofAddress text: String) -> [Bool]? {
        var bytes: Bytes = .init(repeating: 0, count: text.contains(":") ? 16 : 4)
        guard unsafe inet_pton(bytes.count == 4 ? AF_INET : AF_INET6, text, &bytes) == 1 else { return nil }
        return bytes.flatMap { byte in (0..<8).map { byte & (0x80 >> $0) != 0 } }
    }

    /// Whether the resolver reads the host as an IPv4 address in an old notation, such as 127.1 or 0x7f000001.
    static func hasLegacyNotation(_ server: Endpoint) -> Bool {
        var address: in_addr = .init()
        return unsafe inet_aton(server.host, &address) != 0 && bits(ofAddress: server.host) == nil
    }

    static func isLoopback(_ server: Endpoint) -> Bool {
        ["localhost", "127.0.0.0/8", "0.0.0.0", "::1", "::", "::ffff:127.0.0.0/104"].contains { covers($0, server) }
    }
}
