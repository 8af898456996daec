internal import COpenSSL
public import NIOCore
import Platform
import Primitives

/// TLS towards a web server, as https has it: the server proves by a certificate that it owns its name.
///
/// Who may sign such certificates is what the system says: OpenSSL's own folder, or `SSL_CERT_FILE` and `SSL_CERT_DIR`
/// in the environment. Used on one event loop, by any number of connections to one server.
@safe
public final class WebTLS: TLSTerms {
    /// Goes up a pipeline once the server has proved its name. Nothing may be written before.
    public struct Opened: Sendable {}

    let pointer: OpaquePointer
    var finding: DisconnectReason?
    private let host: String
    private let isAddress: Bool

    /// - Parameters:
    ///   - host: The name or IP address that the certificate must be for.
    ///   - authorities: A PEM file of the certificates to trust in place of the system's.
    public init(host: String, authorities: String? = nil) throws(NetworkFailure) {
        self.host = host
        isAddress = (try? SocketAddress(ipAddress: host, port: 0)) != nil
        guard let context = unsafe SSL_CTX_new(TLS_client_method()) else { throw .openSSL("TLS", opensslError()) }
        unsafe pointer = unsafe context
        ERR_clear_error()
        let authorities: String? = authorities ?? Self.fallbackBundle()
        let isTrusting =
            unsafe authorities.map { unsafe SSL_CTX_load_verify_file(context, $0) }
            ?? SSL_CTX_set_default_verify_paths(context)
        guard isTrusting == 1 else {
            throw .openSSL("the CA certificates of \(authorities ?? "the system")", opensslError())
        }
        guard restrict() else { throw .openSSL("TLS for \(host)", opensslError()) }
    }

    deinit { unsafe SSL_CTX_free(pointer) }

    /// The system's CA bundle, if OpenSSL would not find it. The wheel and the npm package contain Debian's OpenSSL,
    /// whose default directory does not exist on other distributions.
    static func fallbackBundle(
        environment: [String: String] = ProcessInfo.processInfo.environment,
        exists: (String) -> Bool = { FileManager.default.fileExists(atPath: $0) }
    ) -> String? {
        let defaults: [String] = unsafe [
            String(cString: X509_get_default_cert_file()), String(cString: X509_get_default_cert_dir()),
        ]
        let isOverridden: Bool = environment["SSL_CERT_FILE"] != nil || environment["SSL_CERT_DIR"] != nil
        return isOverridden || defaults.contains(where: exists) ? nil : systemBundles.first(where: exists)
    }

    /// The CA bundles of Red Hat and Amazon Linux, of SUSE, and of most other distributions.
    static let systemBundles: [String] = [
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/certs/ca-certificates.crt",
    ]

    private func restrict() -> Bool {
        let protocols = Bytes("\u{8}http/1.1".utf8)
        let rules = unsafe SSL_CTX_get0_param(pointer)
        unsafe SSL_CTX_set_verify(pointer, SSL_VERIFY_PEER, nil)
        unsafe X509_VERIFY_PARAM_set_hostflags(rules, Self.noPartialWildcards)
        let isNamed =
            unsafe isAddress
            ? X509_VERIFY_PARAM_set1_ip_asc(rules, host) : X509_VERIFY_PARAM_set1_host(rules, host, 0)
        // Of the second call 0 is success.
        return unsafe isNamed == 1 && SSL_CTX_set_alpn_protos(pointer, protocols, UInt32(protocols.count)) == 0
            && SSL_CTX_ctrl(pointer, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(TLS1_2_VERSION), nil) == 1
    }

    /// Puts TLS at the head of a new connection's pipeline.
    public func addHandler(to pipeline: ChannelPipeline.SynchronousOperations) throws {
        try pipeline.addHandler(
            TLSHandler(self, .client, handshakeBytesMax: Self.handshakeBytesMax), position: .first)
    }

    /// A star stands for a whole part of a name, never for a piece of one (RFC 6125); as OpenSSL's x509v3.h has it.
    private static let noPartialWildcards: UInt32 = 4

    /// Web servers show chains of several certificates, some kilobytes each.
    private static let handshakeBytesMax = 128 << 10

    /// Says whom we mean: one address serves many names.
    func prepare(_ session: OpaquePointer) throws(DisconnectReason) {
        guard !isAddress else { return }
        var name = Bytes(host.utf8) + [0]
        let isSet = unsafe SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, Int(TLSEXT_NAMETYPE_host_name), &name)
        guard isSet == 1 else { throw .handshakeFailed("\(host) is not a valid TLS host name") }
    }

    func proof(from session: OpaquePointer) -> any Sendable { Opened() }

    func reason(_ session: OpaquePointer, code: UInt, _ text: String) -> DisconnectReason {
        let verdict = unsafe SSL_get_verify_result(session)
        guard verdict != X509_V_OK, let why = unsafe X509_verify_cert_error_string(verdict) else {
            return .handshakeFailed(text)
        }
        return unsafe .handshakeFailed("the certificate of \(host) is refused: \(String(cString: why))")
    }
}
