package import Blobs
package import JSON
package import Primitives

/// The fields `blobs`, `commitments` and `proofs` of a transaction object. Their sizes and hashes are checked.
package struct SidecarArgument: Sendable {
    private enum Form {
        case complete(BlobSidecar)
        /// As in geth, the node computes the rest.
        case blobsOnly([Bytes])
    }

    private let form: Form
    let versionedHashes: [Hash32]

    /// alloy has sent the proofs of version 1 under the last two names.
    private static let proofFields: [String] = ["proofs", "cellProofs", "cell_proofs"]

    /// Nil if the object has no sidecar.
    ///
    /// - Parameter named: The object's `blobVersionedHashes`. If it has none, they follow from the sidecar.
    package init?(_ object: JSONReader, hashes named: [Hash32]) throws(JSONMismatch) {
        func list(_ name: String) throws(JSONMismatch) -> [Bytes] { try object.items(name, dataArgument) ?? [] }
        let (blobs, commitments): ([Bytes], [Bytes]) = try (list("blobs"), list("commitments"))
        let proofs: [Bytes] = try Self.proofFields.first(where: object.has).map(list) ?? []
        guard !blobs.isEmpty || !commitments.isEmpty || !proofs.isEmpty else { return nil }
        do throws(SidecarError) {
            if commitments.isEmpty, proofs.isEmpty {
                (form, versionedHashes) = (.blobsOnly(blobs), try Self.hashes(of: blobs, named: named))
            } else {
                let sidecar: BlobSidecar = try .init(blobs: blobs, commitments: commitments, proofs: proofs)
                if !named.isEmpty { try sidecar.checkHashes(named) }
                (form, versionedHashes) = (.complete(sidecar), sidecar.versionedHashes)
            }
        } catch {
            throw JSONMismatch(error.description)
        }
    }

    /// Commitments are slow to compute, so a call that names its hashes runs without them.
    private static func hashes(of blobs: [Bytes], named: [Hash32]) throws(SidecarError) -> [Hash32] {
        for (index, blob) in blobs.enumerated() where blob.count != CommittedBlob.byteCount {
            throw .wrongSize(.data, blob: index, expected: CommittedBlob.byteCount, found: blob.count)
        }
        guard named.isEmpty else {
            guard named.count == blobs.count else { throw .hashCount(expected: named.count, found: blobs.count) }
            return named
        }
        return try blobs.indices.map { index throws(SidecarError) in
            do throws(SidecarError) {
                return CommittedBlob.versionedHash(of: try CommittedBlob.commitment(to: blobs[index]))
            } catch {
                guard case .invalidBlob(_, let reason) = error else { throw error }
                throw .invalidBlob(index, reason)
            }
        }
    }

    /// Verifies the proofs, or computes them.
    func verified() throws(SidecarError) -> BlobSidecar {
        switch form {
        case .complete(let sidecar):
            try sidecar.verify()
            return sidecar
        case .blobsOnly(let blobs):
            let sidecar: BlobSidecar = try .init(committingTo: blobs)
            try sidecar.checkHashes(versionedHashes)
            return sidecar
        }
    }

    /// Nil if the client has sent only the blobs.
    package var unverified: BlobSidecar? { if case .complete(let sidecar) = form { sidecar } else { nil } }
}

extension JSONWriter {
    /// Writes the three lists into the current object.
    ///
    /// - Parameter namingCellProofs: Whether the proofs of version 1 get the name that alloy expects.
    package mutating func members(of sidecar: BlobSidecar, blobBytesMax: Int = .max, namingCellProofs: Bool = false) {
        name("blobs")
        array(sidecar.blobs) { writer, blob in writer.hex(Bytes(blob.data.prefix(blobBytesMax))) }
        name("commitments")
        array(sidecar.commitments) { writer, commitment in writer.hex(commitment) }
        if namingCellProofs, sidecar.version == .cellProofs { name("cellProofs") } else { name("proofs") }
        array(sidecar.proofs) { writer, proof in writer.hex(proof) }
    }
}
