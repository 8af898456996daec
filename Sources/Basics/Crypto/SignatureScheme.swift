public import Primitives

/// How signatures of nodes are checked. Networks use `P256`; a simulation may plug in a cheaper scheme.
public protocol SignatureScheme: Sendable {
    /// Whether `key` made `signature` over `digest`.
    func verify(_ signature: NodeSignature, of digest: Hash32, by key: NodePublicKey) -> Bool
}

/// ECDSA over P-256 on a 32-byte digest, low s only: a signature has exactly one valid form.
public struct P256: SignatureScheme {
    private struct Question: Hashable {
        let signature: NodeSignature
        let digest: Hash32
        let key: NodePublicKey
    }

    /// Shared by all copies.
    private let answers: Memo<Question, Bool>?

    public init() { answers = nil }

    /// Checks none of the latest `count` signatures a second time: a commit comes again as a seal, and other threads can
    /// work ahead.
    public init(remembering count: Int) { answers = Memo(generationMax: count) }

    /// Signs `digest`, and remembers that the signature is valid.
    public func sign(_ digest: Hash32, with key: NodeKey) -> NodeSignature {
        let signature: NodeSignature = key.sign(digest)
        answers?.keep(true, for: Question(signature: signature, digest: digest, key: key.publicKey))
        return signature
    }

    public func verify(_ signature: NodeSignature, of digest: Hash32, by key: NodePublicKey) -> Bool {
        guard signature.r > .zero, signature.r < P256Curve.order else { return false }
        guard signature.s > .zero, signature.s <= P256Curve.halfOrder else { return false }
        func check() -> Bool {
            Self.verifiers.value(for: key) { P256Operation(.verifying, key) }?.verify(signature, of: digest) ?? false
        }
        return answers?.value(for: Question(signature: signature, digest: digest, key: key), check) ?? check()
    }

    /// Loading a key costs OpenSSL a quarter of a verification, and nodes hear the same few keys all day.
    private static let verifiers: Memo<NodePublicKey, P256Operation?> = Memo(generationMax: 256)
}
