package import Chain
package import Crypto
package import FaultProofs
package import Primitives
package import Validation

extension SystemCall {
    /// Reads the genesis of another chain, at its price.
    package mutating func genesis(_ encoded: Bytes) throws(Failure) -> Genesis {
        try charge(SystemGas.genesis(of: encoded.count))
        do throws(RLPError) { return try Genesis(rlp: encoded) } catch {
            throw reverted("this is no genesis: \(error)")
        }
    }

    /// Checks the proof of a fault, at the price of what that makes every node do.
    ///
    /// - Parameters:
    ///   - encoded: The proof as it travels between nodes. The call's data is paid for already.
    ///   - chain: What it is about.
    ///   - councils: Who was in the council at which height; that of genesis at all heights where nil.
    /// - Returns: What it shows, or why it shows nothing: the same on every node.
    package mutating func verify(
        _ encoded: Bytes, on chain: ChainSpec, councils: ProvenCouncils? = nil, scheme: some SignatureScheme = P256()
    ) throws(Failure) -> Result<ProvenFault, ProofRejection> {
        let proof: FaultProof
        do throws(ProofRejection) {
            proof = try FaultProof(checking: encoded)
        } catch {
            return .failure(error)
        }
        return try verify(proof, on: chain, councils: councils, scheme: scheme)
    }

    /// The same for a proof that is decoded already.
    package mutating func verify(
        _ proof: FaultProof, on chain: ChainSpec, councils: ProvenCouncils? = nil, scheme: some SignatureScheme
    ) throws(Failure) -> Result<ProvenFault, ProofRejection> {
        try charge(proof.verificationGas(ofBytes: proof.rlp.count))
        do throws(ProofRejection) {
            return .success(try FaultProofs.verify(proof, on: chain, councils: councils, scheme: scheme))
        } catch {
            return .failure(error)
        }
    }
}
