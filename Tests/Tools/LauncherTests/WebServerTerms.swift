import COpenSSL
import Primitives

@testable import Network

/// The other side of https: a server with a certificate of its own, which asks for none.
@safe
final class WebServerTerms: TLSTerms {
    struct Failure: Error {}

    let pointer: OpaquePointer
    var finding: DisconnectReason?
    /// The certificate, which has signed itself, as a client may be told to trust it.
    let pem: String

    /// - Parameters:
    ///   - names: What the certificate is for: host names and IPv4 addresses.
    ///   - lastDay: When it ends, as ASN.1 writes times.
    init(names: [String], lastDay: String = "99991231235959Z") throws {
        guard let context = unsafe SSL_CTX_new(TLS_server_method()) else { throw Failure() }
        unsafe pointer = unsafe context
        var key: OpaquePointer?
        let maker = unsafe EVP_PKEY_CTX_new_id(EVP_PKEY_ED25519, nil)
        defer { unsafe EVP_PKEY_CTX_free(maker) }
        guard unsafe EVP_PKEY_keygen_init(maker) == 1, unsafe EVP_PKEY_keygen(maker, &key) == 1,
            let certificate = unsafe X509_new()
        else { throw Failure() }
        defer {
            unsafe X509_free(certificate)
            unsafe EVP_PKEY_free(key)
        }
        let name = unsafe X509_get_subject_name(certificate)
        let isMade =
            unsafe X509_set_version(certificate, 2) == 1
            && ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1
            && ASN1_TIME_set_string(X509_getm_notBefore(certificate), "20000101000000Z") == 1
            && ASN1_TIME_set_string(X509_getm_notAfter(certificate), lastDay) == 1
            && X509_NAME_add_entry_by_txt(name, "CN", V_ASN1_UTF8STRING, "test", -1, -1, 0) == 1
            && X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1
            && Self.add(names, to: certificate) && X509_sign(certificate, key, nil) > 0
            && SSL_CTX_use_certificate(context, certificate) == 1 && SSL_CTX_use_PrivateKey(context, key) == 1
        let output = unsafe BIO_new(BIO_s_mem())
        defer { unsafe BIO_free(output) }
        guard isMade, unsafe PEM_write_bio_X509(output, certificate) == 1 else { throw Failure() }
        var text = unsafe Bytes(repeating: 0, count: BIO_ctrl_pending(output))
        unsafe BIO_read(output, &text, Int32(text.count))
        pem = String(decoding: text, as: UTF8.self)
    }

    deinit { unsafe SSL_CTX_free(pointer) }

    /// The names that the certificate is for (RFC 5280, section 4.2.1.6): texts with tag 2, addresses with tag 7.
    private static func add(_ names: [String], to certificate: OpaquePointer) -> Bool {
        var list: Bytes = []
        for name in names {
            let address = name.split(separator: ".").compactMap { UInt8($0) }
            let value = address.count == 4 ? address : Bytes(name.utf8)
            list += [address.count == 4 ? 0x87 : 0x82, UInt8(value.count)] + value
        }
        let encoded = [0x30, UInt8(list.count)] + list
        let text = unsafe ASN1_OCTET_STRING_new()
        defer { unsafe ASN1_OCTET_STRING_free(text) }
        guard unsafe ASN1_OCTET_STRING_set(text, encoded, Int32(encoded.count)) == 1 else { return false }
        let extra = unsafe X509_EXTENSION_create_by_NID(nil, NID_subject_alt_name, 0, text)
        defer { unsafe X509_EXTENSION_free(extra) }
        return unsafe X509_add_ext(certificate, extra, -1) == 1
    }

    func prepare(_ session: OpaquePointer) {}

    /// The name that the client asked for (SNI).
    struct Asked: Sendable {
        let name: String?
    }

    func proof(from session: OpaquePointer) -> any Sendable {
        let name = unsafe SSL_get_servername(session, TLSEXT_NAMETYPE_host_name)
        return Asked(name: unsafe name.map { unsafe String(cString: $0) })
    }

    func reason(_ session: OpaquePointer, code: UInt, _ text: String) -> DisconnectReason { .handshakeFailed(text) }
}
