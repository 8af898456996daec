import JSON
import Platform
import Primitives
import Providers

// Addresses that the user gives to a fork, to `follow` or to the gateway. Only these use proxies and follow redirects.
extension RPCAddress {
    /// A shorter part of a path is a word such as "ethereum", which a redirect may repeat.
    private static let keyBytesMin: Int = 12

    /// Reads a URL whose scheme may also be `ws` or `wss`.
    ///
    /// - Parameter environment: It names the proxies. Nil for that of the process.
    package init(provider url: String, headers: [String] = [], environment: [String: String]? = nil)
        throws(RPCAddressError)
    {
        let isWebSocket: Bool = ["ws://", "wss://"].contains(where: url.lowercased().hasPrefix)
        do { try self.init(parsing: isWebSocket ? "http" + url.dropFirst("ws".count) : url) } catch {
            throw error == .unknownScheme ? .unknownProviderScheme : error
        }
        (isProvider, self.isWebSocket) = (true, isWebSocket)
        proxy = try HTTPProxy(for: self, environment: environment ?? ProcessInfo.processInfo.environment)
        secrets += proxy?.secrets ?? []
        for header in headers { self = try sending(header) }
    }

    var isLoopback: Bool { HTTPProxy.isLoopback(endpoint) }
    /// Where the socket connects.
    var firstHop: Endpoint { proxy?.endpoint ?? endpoint }
    /// A proxy forwards only plain HTTP by itself.
    var needsTunnel: Bool { isSecure || isWebSocket }

    var overWebSocket: RPCAddress {
        var address: RPCAddress = self
        address.isWebSocket = true
        return address
    }

    /// Where a `Location` header leads. The headers, including the URL's password, stay with their own server.
    func redirected(to location: String) throws(RPCAddressError) -> RPCAddress {
        var next: RPCAddress
        do { next = try RPCAddress(provider: absolute(location)) } catch {
            throw .badRedirect("to a URL that cannot be used: \(error)")
        }
        let isUpgrade: Bool = next.isSecure && (endpoint.port, next.endpoint.port) == (80, 443)
        let isSameServer: Bool =
            next.endpoint.host.lowercased() == endpoint.host.lowercased()
            && (next.endpoint.port == endpoint.port || isUpgrade)
        guard next.isSecure || !isSecure else { throw .badRedirect("to a URL without TLS") }
        guard isLoopback || !next.isLoopback else { throw .badRedirect("to this machine") }
        guard isSameServer || !HTTPProxy.hasLegacyNotation(next.endpoint) else {
            throw .badRedirect("to an IP address that is not written as four decimal numbers")
        }
        guard isSameServer || !secrets.contains(where: { $0.utf8.count >= Self.keyBytesMin && location.contains($0) })
        else {
            throw .badRedirect("with your key to \(redacting(next.description)); if you trust that server, use its URL")
        }
        (next.headers, next.secrets) = (isSameServer ? headers : [], secrets)
        return isWebSocket ? next.overWebSocket : next
    }

    /// Resolves a reference as RFC 3986 does, but leaves dot segments to the server.
    private func absolute(_ reference: String) -> String {
        guard !reference.drop(while: \.isLetter).hasPrefix(":") else { return reference }
        guard !reference.hasPrefix("//") else { return "\(scheme):\(reference)" }
        let path: Substring = target.prefix { $0 != "?" }
        let directory: Substring = path[...(path.lastIndex(of: "/") ?? path.startIndex)]
        return "\(self)\(reference.hasPrefix("/") ? "" : reference.hasPrefix("?") ? path : directory)\(reference)"
    }

    /// A response, or a batch of them, without secrets in its errors. Results and a contract's output stay as they are.
    func redactingErrors(in document: JSONValue) -> JSONValue {
        guard !secrets.isEmpty else { return document }
        if let responses = document.array { return .array(responses.map(redactingErrors)) }
        guard let error = document["error"] else { return document }
        // A contract's reason may have a word of the path, such as "eth", and never has the key.
        let hasRun: Bool = ProviderError(json: error).cause == .execution
        func redacted(_ value: JSONValue) -> JSONValue {
            if let text = value.string {
                return text.hasPrefix("0x") ? value : .string(redacting(text, keepsShortWords: hasRun))
            }
            if let items = value.array { return .array(items.map(redacted)) }
            return value.object.map { .object(JSONObject($0.members.map { .init($0.name, redacted($0.value)) })) }
                ?? value
        }
        let clean: JSONValue = redacted(error)
        return clean == error ? document : document.setting(["error": clean])
    }
}
