package import Chain
package import Crypto
package import FaultProofs
package import Primitives
package import Validation

extension SystemCall {
    /// Reads the genesis of another chain, at its price.
    ///
    /// The result must not depend on what a node's program knows beyond this chain's own rules. So a chain of versions
    /// 2 to 10 rejects version 11, and a chain of version 11 accepts only features that it has itself, in the same
    /// version.
    package mutating func genesis(_ encoded: Bytes, on chain: ChainContext) throws(Failure) -> Genesis {
        try charge(SystemGas.genesis(of: encoded.count))
        let genesis: Genesis
        do throws(RLPError) {
            genesis = try Genesis(rlp: encoded, versionMax: max(ChainRules.versions.upperBound, chain.rules.version))
        } catch {
            throw reverted("this is no genesis: \(error)")
        }
        try requireFeatures(genesis.rules.features, on: chain)
        do throws(FeatureError) { _ = try chain.features.enabled(in: genesis) } catch {
            throw reverted("this is no genesis: \(error)")
        }
        return genesis
    }

    /// Reverts unless this chain has these features of another chain's genesis, in the same versions.
    func requireFeatures(_ entries: [FeatureEntry], on chain: ChainContext) throws(Failure) {
        for entry in entries {
            try require(
                chain.rules.feature(named: entry.name)?.version == entry.version,
                "the genesis has version \(entry.version) of the feature \(entry.name), and this chain does not")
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
            proof = try FaultProof(checking: encoded, under: chain.rules)
        } catch {
            return .failure(error)
        }
        return try verify(proof, on: chain, councils: councils, scheme: scheme)
    }

    /// The same for a proof that is decoded already, about a chain that `ChainContext` has assembled.
    package mutating func verify(
        _ proof: FaultProof, on chain: ReplayedChain, councils: ProvenCouncils, scheme: some SignatureScheme
    ) throws(Failure) -> Result<ProvenFault, ProofRejection> {
        let outcome = try verify(proof, on: chain.spec, councils: councils, scheme: scheme)
        try requireFaithfulReplay(on: chain)
        return outcome
    }

    private mutating func verify(
        _ proof: FaultProof, on chain: ChainSpec, councils: ProvenCouncils?, scheme: some SignatureScheme
    ) throws(Failure) -> Result<ProvenFault, ProofRejection> {
        try charge(proof.verificationGas(ofBytes: proof.rlp.count))
        do throws(ProofRejection) {
            return .success(try FaultProofs.verify(proof, on: chain, councils: councils, scheme: scheme))
        } catch {
            return .failure(error)
        }
    }
}
