import Blobs
import Curves
import Fixtures
import Primitives
import Testing

@testable import KZG

@Suite(.enabled(if: Fixtures.include(KZGVector.folder))) struct KZGVectorTests {
    @Test func `commitments equal the reference`() throws {
        for vector in try KZGVector.all("blob_to_kzg_commitment", count: 11) {
            try vector.expectResult { try KZGBlobProofs.commitment(to: vector.bytes("blob")) }
        }
    }

    @Test func `blob proofs equal the reference`() throws {
        for vector in try KZGVector.all("compute_blob_kzg_proof", count: 15) {
            try vector.expectResult {
                try KZGBlobProofs.proof(of: vector.bytes("blob"), commitment: vector.bytes("commitment"))
            }
        }
    }

    @Test func `cells equal the reference`() throws {
        for vector in try KZGVector.all("compute_cells", count: 11) {
            try vector.expectResult { try KZGCellProofs.cells(of: vector.bytes("blob")).reduce(into: [], +=) }
        }
    }

    @Test func `challenges equal the reference`() throws {
        for vector in try KZGVector.all("compute_challenge", count: 9) {
            let found = try KZGBlobProofs.challenge(blob: vector.bytes("blob"), commitment: vector.bytes("commitment"))
            try vector.expectResult { found.number.bigEndianBytes }
        }
        for vector in try KZGVector.all("compute_verify_cell_kzg_proof_batch_challenge", count: 10) {
            let (commitments, rows) = try (vector.list("commitments"), vector.numbers("commitment_indices"))
            let claims = try claims(of: vector, commitments: rows.map { commitments[$0] }, cells: "cosets_evals")
            let found = KZGCellProofs.challenge(try #require(claims), commitments: commitments, rows: rows)
            try vector.expectResult { found.number.bigEndianBytes }
        }
    }

    @Test func `blob proofs get the reference's verdict, alone and in batches`() throws {
        for vector in try KZGVector.all("verify_blob_kzg_proof", count: 29) {
            try vector.expectVerdict {
                try KZGBlobProofs.verify(
                    blobs: [vector.bytes("blob")], commitments: [vector.bytes("commitment")],
                    proofs: [vector.bytes("proof")])
            }
        }
        for vector in try KZGVector.all("verify_blob_kzg_proof_batch", count: 24) {
            try vector.expectVerdict {
                try KZGBlobProofs.verify(
                    blobs: vector.list("blobs"), commitments: vector.list("commitments"), proofs: vector.list("proofs"))
            }
        }
    }

    @Test func `cell proofs get the reference's verdict`() throws {
        for vector in try KZGVector.all("verify_cell_kzg_proof_batch", count: 32) {
            if let claims = try claims(of: vector, commitments: vector.list("commitments"), cells: "cells") {
                try vector.expectVerdict { try KZGCellProofs.verify(claims) }
            } else {
                #expect(vector.output == nil, vector.name)
            }
        }
    }

    @Test func `the reference's cell proofs form a valid sidecar only in their order`() throws {
        var blobs: [CommittedBlob] = []
        for vector in try KZGVector.all("compute_cells_and_kzg_proofs", count: 11) {
            guard let output = vector.output as? [Any] else { continue }
            let (data, proofs) = try (vector.bytes("blob"), KZGVector.list(output[1]))
            blobs.append(try CommittedBlob(data: data, commitment: CommittedBlob.commitment(to: data), proofs: proofs))
        }
        // A sidecar would hide a batch that fails wrongly, because it then verifies each blob alone.
        try KZGCellProofs.verify(
            blobs: blobs.map(\.data), commitments: blobs.map(\.commitment), proofs: blobs.flatMap(\.proofs))
        let index: Int = try #require(blobs.lastIndex { $0.proofs[126] != $0.proofs[127] })
        var proofs: [Bytes] = blobs[index].proofs
        proofs.swapAt(126, 127)
        blobs[index] = try CommittedBlob(data: blobs[index].data, commitment: blobs[index].commitment, proofs: proofs)
        #expect(throws: SidecarError.invalidBlob(index, .proofMismatch)) { try BlobSidecar(blobs).verify() }
    }

    /// Nil if the lists differ in length, which a list of claims cannot express.
    private func claims(of vector: KZGVector, commitments: [Bytes], cells key: String) throws -> [KZGCellProofs
        .CellClaim]?
    {
        let (indices, cells, proofs) = try (vector.numbers("cell_indices"), vector.list(key), vector.list("proofs"))
        guard Set([commitments.count, indices.count, cells.count, proofs.count]).count == 1 else { return nil }
        return cells.indices.map {
            .init(commitment: commitments[$0], index: indices[$0], data: cells[$0], proof: proofs[$0])
        }
    }
}
