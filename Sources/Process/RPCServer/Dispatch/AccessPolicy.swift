import Crypto
package import JSON
import NIOHTTP1
import Platform
package import Primitives

/// Decides which clients of a server may control the network or have it sign (docs/guides/access.md).
package struct AccessPolicy: Sendable {
    private let tokenHash: Hash32?
    /// The access of a client that presents no token.
    let anonymous: ClientAccess

    /// - Parameter refusesControl: Whether the server refuses all control even if it has no token.
    package init(token: Secret<String>? = nil, refusesControl: Bool = false) {
        tokenHash = token.map { keccak256(Bytes($0.revealed.utf8)) }
        anonymous = token != nil ? .tokenMissing : refusesControl ? .hardened : .full
    }

    func access(presenting token: Bytes) -> ClientAccess {
        guard let tokenHash else { return anonymous }
        // Comparing whole hashes reveals neither the token's length nor a matching prefix.
        let difference: UInt8 = zip(tokenHash.bytes, keccak256(token).bytes).reduce(0) { $0 | ($1.0 ^ $1.1) }
        return difference == 0 ? .full : .tokenWrong
    }

    /// Accepts a bearer token, or the password of basic authentication with any user name.
    func access(of request: HTTPRequestHead) -> ClientAccess {
        guard tokenHash != nil, let header = request.headers.first(name: "authorization") else { return anonymous }
        let words: [Substring] = header.split(separator: " ")
        guard words.count == 2 else { return .tokenWrong }
        if words[0].lowercased() == "bearer" { return access(presenting: Bytes(words[1].utf8)) }
        guard words[0].lowercased() == "basic", let pair = Data(base64Encoded: String(words[1])) else {
            return .tokenWrong
        }
        return access(presenting: Bytes(pair.drop { $0 != UInt8(ascii: ":") }.dropFirst()))
    }
}

/// Whether a client may use the methods that need the token, and if not, why.
package enum ClientAccess: Sendable {
    case full, tokenMissing, tokenWrong, hardened

    /// "Unauthorized" in EIP-1193.
    package static let unauthorizedCode: Int = 4100

    /// - Parameter action: The subject of the error message.
    package func requireFull(for action: String) throws(RPCError) {
        let problem: String
        switch self {
        case .full: return
        case .tokenWrong: problem = "the token that was sent is wrong"
        case .tokenMissing:
            problem =
                "send it as \"Authorization: Bearer TOKEN\" or as the URL's password, or set FIRETOWER_RPC_TOKEN for "
                + "firetower commands"
        case .hardened:
            throw RPCError(
                code: RPCError.methodNotFound(action).code,
                message:
                    "\(action) is not available: this node has \"development\" off, or its chain has no cheat codes"
            )
        }
        throw RPCError(code: Self.unauthorizedCode, message: "\(action) requires the network's rpcToken: \(problem)")
    }

    package func check(method: MethodIdentity) throws(RPCError) {
        guard self != .full, method.traits.effect.needsToken else { return }
        try requireFull(for: String(method.name.prefix(RPCError.echoedTextMax)))
    }
}
