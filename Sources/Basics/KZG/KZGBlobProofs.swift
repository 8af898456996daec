import Curves
public import Primitives

/// Commitments to blobs, and the proofs of EIP-4844, which open a commitment at one point derived from the blob.
public enum KZGBlobProofs {
    public static func commitment(to blob: Bytes) throws(KZGError) -> Bytes {
        commit(to: try fieldElements(of: blob, count: KZGSize.elementsPerBlob))
    }

    /// The commitment to the blob whose elements all equal `value`. It needs no trusted setup.
    public static func commitment(toConstant value: UInt64) -> Bytes {
        BLSPoint.sum(of: [.generator], times: [BLSScalar(reducing: UInt256(value))]).compressed
    }

    /// The proof verifies only if `commitment` is the blob's.
    public static func proof(of blob: Bytes, commitment: Bytes) throws(KZGError) -> Bytes {
        _ = try BLSPoint(commitment: commitment)
        var quotient = Polynomial(values: try fieldElements(of: blob, count: KZGSize.elementsPerBlob), coset: 0)
        quotient.divide(byRootAt: challenge(blob: blob, commitment: commitment))
        return commit(to: quotient.values(coset: 0))
    }

    /// Verifies any number of blobs with one pairing check.
    ///
    /// A proof π of p(z) = y satisfies τ·π = C - y·G + z·π. The batch checks a random combination of these equations.
    public static func verify(blobs: [Bytes], commitments: [Bytes], proofs: [Bytes]) throws(KZGError) {
        guard commitments.count == blobs.count, proofs.count == blobs.count else { throw .unevenBatch }
        var transcript = ChallengeTranscript(domain: "RCKZGBATCH___V1_")
        transcript.append(numbers: KZGSize.elementsPerBlob, blobs.count)
        var openings: [(commitment: BLSPoint, proof: BLSPoint, z: BLSScalar, y: BLSScalar)] = []
        for (index, blob) in blobs.enumerated() {
            let (commitment, proof) = (commitments[index], proofs[index])
            let z: BLSScalar = challenge(blob: blob, commitment: commitment)
            let y: BLSScalar = Polynomial.evaluate(try fieldElements(of: blob, count: KZGSize.elementsPerBlob), at: z)
            openings.append((try BLSPoint(commitment: commitment), try BLSPoint(proof: proof, index: index), z, y))
            for part in [commitment, z.number.bigEndianBytes, y.number.bigEndianBytes, proof] {
                transcript.append(part)
            }
        }
        let weights: [BLSScalar] = transcript.challenge.powers(openings.count)
        var (points, factors): ([BLSPoint], [BLSScalar]) = ([.generator], [.zero])
        for (opening, weight) in zip(openings, weights) {
            factors[0] = factors[0] - weight * opening.y
            points += [opening.commitment, opening.proof]
            factors += [weight, weight * opening.z]
        }
        let proof: BLSPoint = .sum(of: openings.map(\.proof), times: weights)
        guard HiddenScalar.tau.multiplies(proof, into: .sum(of: points, times: factors)) else { throw .proofMismatch }
    }

    static func challenge(blob: Bytes, commitment: Bytes) -> BLSScalar {
        var transcript = ChallengeTranscript(domain: "FSBLOBVERIFY_V1_")
        // The degree has 16 bytes here.
        transcript.append(numbers: 0, KZGSize.elementsPerBlob)
        transcript.append(blob)
        transcript.append(commitment)
        return transcript.challenge
    }

    private static func commit(to values: [BLSScalar]) -> Bytes {
        BLSPoint.sum(of: TrustedSetup.lagrangePoints, times: values).compressed
    }
}
