package import Primitives

/// Shows that a node has the network's `rpcToken`, without revealing the token (docs/guides/access.md).
package struct TokenKey: Sendable {
    /// Anybody can get a proof or the fingerprint, so testing a guess against them must be slow.
    private static let rounds: Int32 = 50_000
    private static let fingerprintBytes: Int = 8
    /// Each health check needs the key again.
    private static let derived: Memo<[Bytes], Bytes> = .init(generationMax: 8)

    private let secret: Bytes

    package init(token: Secret<String>, genesis: Hash32) {
        let (password, salt): (Bytes, Bytes) = (
            Bytes(token.revealed.utf8), Bytes("firetower/token".utf8) + genesis.bytes
        )
        secret = Self.derived.value(for: [password, salt]) {
            pbkdf2SHA512(password: password, salt: salt, rounds: Self.rounds)
        }
    }

    /// Tells whether two nodes of a chain have the same token.
    package var fingerprint: Bytes {
        Bytes(hmacSHA512(key: secret, Bytes("fingerprint".utf8)).prefix(Self.fingerprintBytes))
    }

    /// TLS authenticates both addresses, so the receiver can neither pass the proof on nor send it back.
    package func proof(from sender: Address, to receiver: Address) -> Hash32 {
        Hash32(Bytes(hmacSHA512(key: secret, Bytes("peer".utf8) + sender.bytes + receiver.bytes).prefix(32)))
    }

    package func accepts(_ claimed: Hash32, from sender: Address, to receiver: Address) -> Bool {
        // The time of comparing hashes does not reveal a matching prefix of the proof.
        keccak256(claimed) == keccak256(proof(from: sender, to: receiver))
    }
}
