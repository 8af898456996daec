import Platform
import Primitives
import Synchronization

/// The proxy that the environment names for a provider.
struct HTTPProxy: Hashable, Sendable {
    let endpoint: Endpoint
    /// The value of `Proxy-Authorization`.
    let authorization: String?
    let secrets: [String]

    /// The variables about which this process has warned.
    private static let ignored: Mutex<Set<String>> = .init([])

    /// Nil for a direct connection. A proxy that is not supported also leads to one, with a warning.
    init?(for server: RPCAddress, environment: [String: String]) {
        func variable(_ name: String) -> (name: String, value: String)? {
            [name, name.uppercased()].map { ($0, environment[$0] ?? "") }.first { !$0.1.isEmpty }
        }
        let exceptions: [Substring] = variable("no_proxy")?.value.lowercased().split { $0 == "," || $0 == " " } ?? []
        guard !server.isLoopback, !exceptions.contains(where: { Self.covers(String($0), server.endpoint) }),
            let (name, url) = variable(server.isSecure ? "https_proxy" : "http_proxy") ?? variable("all_proxy")
        else { return nil }
        guard name.lowercased() != "all_proxy", let address = try? RPCAddress(parsing: url), !address.isSecure else {
            Self.warn(ignoring: name)
            return nil
        }
        (endpoint, authorization, secrets) = (address.endpoint, address.headers.first?.value, address.secrets)
    }

    /// The value may contain a password, so only the name is shown.
    private static func warn(ignoring variable: String) {
        guard ignored.withLock({ $0.insert(variable).inserted }) else { return }
        let text: String =
            "Warning: \(variable) is ignored, and the provider is contacted directly. Only a proxy such as "
            + "http://host:3128 in HTTP_PROXY or HTTPS_PROXY is supported.\n"
        _ = Syscall.writeAll(Bytes(text.utf8), to: STDERR_FILENO)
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
