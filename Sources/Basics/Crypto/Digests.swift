import COpenSSL
public import Primitives

/// SHA-256 (FIPS 180-4).
public func sha256(_ bytes: Bytes) -> Hash32 {
    Hash32(MessageDigest.sha256.digest(bytes))
}

/// SHA-256 of raw memory.
public func sha256(_ bytes: UnsafeRawBufferPointer) -> Hash32 {
    Hash32(unsafe MessageDigest.sha256.digest(bytes))
}

/// RIPEMD-160: 20 bytes.
public func ripemd160(_ bytes: Bytes) -> Bytes {
    MessageDigest.ripemd160.digest(bytes)
}

/// RIPEMD-160 of raw memory: 20 bytes.
public func ripemd160(_ bytes: UnsafeRawBufferPointer) -> Bytes {
    unsafe MessageDigest.ripemd160.digest(bytes)
}

/// HMAC-SHA-512 (RFC 2104): 64 bytes.
func hmacSHA512(key: Bytes, _ message: Bytes) -> Bytes {
    let code = unsafe Bytes(unsafeUninitializedCapacity: 64) { buffer, count in
        count = 64
        let done = unsafe EVP_Q_mac(
            nil, "HMAC", nil, "SHA512", nil, key, key.count, message, message.count, buffer.baseAddress, 64, nil)
        precondition(unsafe done != nil, "OpenSSL computes HMAC-SHA-512")
    }
    return code
}

/// PBKDF2 (RFC 8018) over HMAC-SHA-512: 64 bytes.
func pbkdf2SHA512(password: Bytes, salt: Bytes, rounds: Int32) -> Bytes {
    unsafe Bytes(unsafeUninitializedCapacity: 64) { buffer, count in
        count = 64
        let done = unsafe password.withUnsafeBytes { password in
            unsafe PKCS5_PBKDF2_HMAC(
                password.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(password.count),
                salt, Int32(salt.count), rounds, EVP_sha512(), 64, buffer.baseAddress)
        }
        precondition(done == 1, "OpenSSL computes PBKDF2")
    }
}

/// What this machine's OpenSSL lacks.
public struct MissingDigest: Error, CustomStringConvertible {
    public let description: String
}

/// Makes sure that contracts will find RIPEMD-160, so that a node says at its start what one call would end it for.
public func requireDigests() throws(MissingDigest) {
    guard MessageDigest.foundRIPEMD160 == nil else { return }
    throw MissingDigest(
        description: "OpenSSL lacks RIPEMD-160: install version 3.0.7 or newer, or its legacy provider")
}

/// A hash function of OpenSSL, looked up once: the look-up costs more than hashing a short message.
///
/// `@unchecked`: OpenSSL never changes an `EVP_MD` after fetching it, and any thread may use it.
@safe
struct MessageDigest: @unchecked Sendable {
    /// Which of OpenSSL's providers has a function.
    enum Provider {
        case usual
        /// What is out of use. Versions before 3.0.7, such as Ubuntu 22.04's, keep RIPEMD-160 there.
        case legacy
    }

    private let method: OpaquePointer
    private let byteCount: Int

    static let sha256: MessageDigest = {
        guard let digest = MessageDigest("SHA2-256", byteCount: 32) else { preconditionFailure("OpenSSL has SHA-256") }
        return digest
    }()
    static let ripemd160: MessageDigest = {
        guard let digest = foundRIPEMD160 else { preconditionFailure("`requireDigests` has found RIPEMD-160") }
        return digest
    }()
    fileprivate static let foundRIPEMD160 =
        MessageDigest("RIPEMD-160", byteCount: 20) ?? MessageDigest("RIPEMD-160", byteCount: 20, from: .legacy)

    /// nil where the provider has no function of that name.
    init?(_ name: String, byteCount: Int, from provider: Provider = .usual) {
        var context: OpaquePointer?
        if provider == .legacy {
            guard let legacy = unsafe Self.legacyContext else { return nil }
            unsafe context = legacy
        }
        guard let method = unsafe EVP_MD_fetch(context, name, nil) else {
            ERR_clear_error()
            return nil
        }
        unsafe self.method = method
        self.byteCount = byteCount
    }

    /// Apart from the context that everybody uses: there TLS must not find what is out of use.
    private nonisolated(unsafe) static let legacyContext: OpaquePointer? = {
        let context = unsafe OSSL_LIB_CTX_new()
        guard unsafe OSSL_PROVIDER_load(context, "legacy") != nil else {
            ERR_clear_error()
            unsafe OSSL_LIB_CTX_free(context)
            return nil
        }
        return unsafe context
    }()

    func digest(_ bytes: Bytes) -> Bytes {
        unsafe bytes.withUnsafeBytes { unsafe digest($0) }
    }

    func digest(_ bytes: UnsafeRawBufferPointer) -> Bytes {
        unsafe Bytes(unsafeUninitializedCapacity: byteCount) { buffer, count in
            count = byteCount
            let done = unsafe EVP_Digest(bytes.baseAddress, bytes.count, buffer.baseAddress, nil, method, nil)
            precondition(done == 1, "OpenSSL hashes")
        }
    }
}
