import Blobs
import Chain
import Crypto
import Primitives
import Validation

extension Verifier {
    // MARK: BLOB

    /// An honest validator signs only blobs that it has verified, so the proof needs neither the block nor its turn.
    func verify(_ evidence: BlobEvidence) throws(ProofRejection) -> ProvenFault {
        guard rulebook.chain.rules.blobs != nil else { throw .noFault }
        let (statement, signer): (BlobStatement, Address) = (
            evidence.attestation.statement, evidence.attestation.validator
        )
        guard let member = rulebook.councils.council(at: statement.height).member(signer) else {
            throw .foreignValidator(signer)
        }
        let signed: Hash32 = statement.digest(chain: rulebook.identity(at: statement.height))
        guard scheme.verify(evidence.attestation.signature, of: signed, by: member.publicKey) else {
            throw .vote(.badSignature(signer))
        }
        let (expected, found): (String, String) = try evidence.defect()
        return ProvenFault(
            kind: .blob, rule: ProvenFault.wrongBlobRule, height: statement.height, round: statement.round,
            block: statement.block, guilty: [signer], expected: expected, found: found, isSealed: false,
            transactionIndex: nil)
    }
}

extension BlobEvidence {
    fileprivate func defect() throws(ProofRejection) -> (expected: String, found: String) {
        let (digest, own): (Hash32, Hash32) = (blob.digest, blob.versionedHash)
        let claimed: [Hash32] = attestation.statement.entries.filter { $0.digest == digest }.map(\.versionedHash)
        guard !claimed.isEmpty else { throw .wrongAccusation(expected: "blob digest \(digest)", found: "other blobs") }
        if let other = claimed.first(where: { $0 != own }) {
            return ("the blob with versioned hash \(other)", "a commitment with versioned hash \(own)")
        }
        do { try blob.verify() } catch {
            return ("the blob with versioned hash \(own)", "data that fails KZG verification against its commitment")
        }
        throw .noFault
    }
}

extension ExplanationDraft {
    mutating func tell(_ evidence: BlobEvidence) {
        let signer: Address = evidence.attestation.validator
        headline = fault.headline
        meaning = "a proposer may sign only blobs that match their versioned hashes, commitments and KZG proofs"
        statements = [
            "\(signer.short): the blob with digest \(evidence.blob.digest) belongs to block \(fault.block.short)"
        ]
        story = [
            "Blobs travel separately from their block, so a proposer signs the digest of each blob that it has verified.",
            "\(signer) signed the digest of a wrong blob. Expected \(fault.expected), but found \(fault.found).",
            "The proof consists of that signature, the blob, its commitment and its KZG proofs.",
            "Votes and seals do not cover these bytes, so the proof accuses no other validator.",
        ]
        advice = [
            "No recovery is needed: a wrong blob does not make its block invalid. If the block was sealed, "
                + "`firetower status` shows whether its real blob is unavailable.",
            "Ask the operator of \(signer.short) which software it runs.",
        ]
    }
}
