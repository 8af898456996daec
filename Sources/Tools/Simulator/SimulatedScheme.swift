public import Crypto
public import Primitives

/// Signatures that cost next to nothing: enough to tell validators and statements apart, where nobody computes
/// against us.
///
/// A signature mixes the words of public key and digest; the simulator's liars never make one for somebody else.
public struct SimulatedScheme: SignatureScheme {
    public init() {}

    public func verify(_ signature: NodeSignature, of digest: Hash32, by key: NodePublicKey) -> Bool {
        signature == sign(digest, by: key)
    }

    func sign(_ digest: Hash32, by key: NodePublicKey) -> NodeSignature {
        let half = Hash32(
            SeededGenerator.mix(digest.word0 ^ key.x.word0), SeededGenerator.mix(digest.word1 ^ key.x.word1),
            SeededGenerator.mix(digest.word2 ^ key.x.word2), SeededGenerator.mix(digest.word3 ^ key.x.word3))
        return NodeSignature(r: half, s: half)
    }
}
