import Curves
public import Primitives

/// Verifies the proofs of EIP-7594. A blob is extended to twice its size and cut into cells, each with its own proof.
public enum KZGCellProofs {
    /// The claim that a cell of the committed blob contains `data`.
    struct CellClaim {
        let commitment: Bytes
        let index: Int
        let data: Bytes
        let proof: Bytes
    }

    /// Verifies all cells of the blobs with one pairing check. `proofs` has 128 proofs for each blob in turn.
    public static func verify(blobs: [Bytes], commitments: [Bytes], proofs: [Bytes]) throws(KZGError) {
        guard commitments.count == blobs.count, proofs.count == blobs.count * KZGSize.cellsPerBlob else {
            throw .unevenBatch
        }
        var claims: [CellClaim] = []
        for (blob, commitment) in zip(blobs, commitments) {
            for (index, cell) in try cells(of: blob).enumerated() {
                claims.append(CellClaim(commitment: commitment, index: index, data: cell, proof: proofs[claims.count]))
            }
        }
        try verify(claims)
    }

    static func cells(of blob: Bytes) throws(KZGError) -> [Bytes] {
        let polynomial = Polynomial(values: try fieldElements(of: blob, count: KZGSize.elementsPerBlob), coset: 0)
        var extended: Bytes = blob
        for value in polynomial.values(coset: 1) { extended += value.number.bigEndianBytes }
        let size: Int = KZGSize.cellBytes
        return (0..<KZGSize.cellsPerBlob).map { Bytes(extended[($0 * size)..<(($0 + 1) * size)]) }
    }

    /// If I interpolates a cell on the solutions of X⁶⁴ = h, its proof π satisfies τ⁶⁴·π = C - I(τ)·G + h·π. The batch
    /// checks a random combination of these equations.
    static func verify(_ claims: [CellClaim]) throws(KZGError) {
        var (commitments, rows): ([Bytes], [Int]) = ([], [])
        var (points, proofs): ([BLSPoint], [BLSPoint]) = ([], [])
        for claim in claims {
            guard (0..<KZGSize.cellsPerBlob).contains(claim.index) else { throw .cellIndex(claim.index) }
            let row: Int = commitments.lastIndex(of: claim.commitment) ?? commitments.count
            if row == commitments.count {
                commitments.append(claim.commitment)
                points.append(try BLSPoint(commitment: claim.commitment))
            }
            rows.append(row)
            proofs.append(try BLSPoint(proof: claim.proof, index: proofs.count))
        }
        let weights: [BLSScalar] = challenge(claims, commitments: commitments, rows: rows).powers(claims.count)
        var factors = [BLSScalar](repeating: .zero, count: commitments.count)
        for (row, weight) in zip(rows, weights) { factors[row] = factors[row] + weight }
        points += TrustedSetup.monomialPoints
        factors += try interpolation(of: claims, weights: weights).map { -$0 }
        points += proofs
        factors += zip(claims, weights).map { Polynomial.roots[$0.index] * $1 }
        let proof: BLSPoint = .sum(of: proofs, times: weights)
        guard TrustedSetup.cellPower.multiplies(proof, into: .sum(of: points, times: factors)) else {
            throw .proofMismatch
        }
    }

    /// - Parameter rows: The position of each claim's commitment in `commitments`.
    static func challenge(_ claims: [CellClaim], commitments: [Bytes], rows: [Int]) -> BLSScalar {
        var transcript = ChallengeTranscript(domain: "RCKZGCBATCH__V1_")
        transcript.append(numbers: KZGSize.elementsPerBlob, KZGSize.elementsPerCell, commitments.count, claims.count)
        for commitment in commitments { transcript.append(commitment) }
        for (claim, row) in zip(claims, rows) {
            transcript.append(numbers: row, claim.index)
            transcript.append(claim.data)
            transcript.append(claim.proof)
        }
        return transcript.challenge
    }

    /// The coefficients of the weighted sum of the cells' polynomials. Cells of one index share a transform.
    private static func interpolation(of claims: [CellClaim], weights: [BLSScalar]) throws(KZGError) -> [BLSScalar] {
        let zeros = [BLSScalar](repeating: .zero, count: KZGSize.elementsPerCell)
        var columns = [[BLSScalar]](repeating: zeros, count: KZGSize.cellsPerBlob)
        for (claim, weight) in zip(claims, weights) {
            let values: [BLSScalar] = try fieldElements(of: claim.data, count: KZGSize.elementsPerCell)
            columns[claim.index] = zip(columns[claim.index], values).map { $0 + $1 * weight }
        }
        return columns.enumerated().reduce(zeros) { sum, column in
            zip(sum, Polynomial(values: column.element, coset: column.offset).coefficients).map(+)
        }
    }
}
