import Blobs
import Chain
import Crypto
import FaultProofs
import Primitives
import SampleChain
import Testing

struct `A BLOB proof` {
    private let chain: SampleChain
    private static let real: CommittedBlob = BlobSidecar.constant(7).blobs[0]
    private static let other: CommittedBlob = BlobSidecar.constant(8).blobs[0]

    init() throws {
        chain = try SampleChain(changingRules: { rules in
            rules.features.append(BlobRules(schedule: .prague).entry)
        })
    }

    /// The first validator's claim that `blob` is the real one.
    private func attestation(of blob: CommittedBlob, on chain: SampleChain, signer: Int = 0) -> BlobAttestation {
        let statement: BlobStatement = .init(
            for: .proposal(height: 3, round: 1, block: keccak256([1])),
            entries: [.init(versionedHash: Self.real.versionedHash, digest: blob.digest)])
        return BlobAttestation(
            statement, validator: chain.nodeKeys[0].publicKey.address,
            signature: chain.nodeKeys[signer].sign(statement.digest(chain: chain.genesis.identity)))
    }

    private func verdict(_ attestation: BlobAttestation, _ blob: CommittedBlob) throws(ProofRejection) -> ProvenFault {
        let bytes: Bytes = FaultProof(.blob(BlobEvidence(attestation, blob: blob))).rlp
        return try verify(FaultProof(checking: bytes, under: chain.genesis.rules), on: chain.spec, scheme: P256())
    }

    @Test(arguments: BlobSidecar.Version.allCases)
    func `convicts the signer of wrong data or wrong proofs, and not of the real blob`(version: BlobSidecar.Version)
        throws
    {
        let real: CommittedBlob = BlobSidecar.constant(7, version: version).blobs[0]
        #expect(throws: ProofRejection.noFault) { try verdict(attestation(of: real, on: chain), real) }
        let wrong: [CommittedBlob] = try [
            .init(data: Self.other.data, commitment: real.commitment, proofs: real.proofs),
            .init(data: real.data, commitment: real.commitment, proofs: real.proofs.dropLast() + [real.commitment]),
            Self.other,
        ]
        for blob in wrong {
            let fault: ProvenFault = try verdict(attestation(of: blob, on: chain), blob)
            #expect(fault.guilty == [chain.nodeKeys[0].publicKey.address])
            #expect(fault.kind == .blob && fault.rule == "wrongBlob" && !fault.isSealed)
        }
    }

    @Test func `does not accuse a proposer whose blob a peer has replaced`() {
        let rejection: ProofRejection = .wrongAccusation(
            expected: "blob digest \(Self.other.digest)", found: "other blobs")
        #expect(throws: rejection) { try verdict(attestation(of: Self.real, on: chain), Self.other) }
    }

    @Test func `needs the signature of the accused for this chain`() throws {
        for forged in [
            attestation(of: Self.other, on: chain, signer: 1), attestation(of: Self.other, on: try SampleChain()),
        ] {
            #expect(throws: ProofRejection.vote(.badSignature(forged.validator))) { try verdict(forged, Self.other) }
        }
    }

    @Test func `stays unknown to the contracts of a chain without blobs`() throws {
        let old: SampleChain = try .init()
        let proof: FaultProof = .init(.blob(BlobEvidence(attestation(of: Self.other, on: old), blob: Self.other)))
        #expect(throws: ProofRejection.malformed(.invalidValue(at: 0, "fault proof form 7"))) {
            try FaultProof(checking: proof.rlp, under: old.genesis.rules)
        }
        #expect(throws: ProofRejection.noFault) { try verify(proof, on: old.spec, scheme: P256()) }
    }
}
