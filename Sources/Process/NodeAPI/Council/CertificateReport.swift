package import Chain
import Crypto
package import JSON
package import Primitives

/// The commit seals of a block. The optional properties are nil if the node does not know the block's committee.
package struct CertificateReport: JSONDocument {
    package var certificate: CommitCertificate
    package var proposer: Address?
    package var quorum: Int?
    package var missing: [Address]?

    package init(_ certificate: CommitCertificate, of committee: Committee?) {
        (self.certificate, quorum) = (certificate, committee?.quorum)
        proposer = committee?.proposer(height: certificate.height, round: certificate.round).address
        let signers: [Address] = certificate.signers
        missing = committee?.members.map(\.address).filter { !signers.contains($0) }
    }

    private static let blank: Self = .init(CommitCertificate(height: 0, round: 0, block: .zero, seals: []), of: nil)

    package static let format: JSONFormat<Self> = .object("Certificate", blank: blank) { fields in
        fields.required("height", \.certificate.height, .quantity)
        fields.required("round", \.certificate.round, .quantity)
        fields.required("block", \.certificate.block, .hash)
        fields.required("seals", \.certificate.seals, .array(seal))
        fields.optional("proposer", \.proposer, .address)
        fields.optional("quorum", \.quorum, .quantity)
        fields.optional("missing", \.missing, .array(.address), "The members of the committee without a seal.")
    }

    private static let seal: JSONFormat<Seal> = .object(
        "Seal", blank: Seal(validator: .zero, signature: NodeSignature(r: .zero, s: .zero))
    ) { fields in
        fields.required("validator", \.validator, .address)
        fields.required("signature", \.signature, signature)
    }

    private static let signature: JSONFormat<NodeSignature> = .text(
        "64 bytes in hex", schema: JSONSchema.bytes, parse: { try? NodeSignature(checking: Bytes(hex: $0)) },
        write: { $0.bytes.hex })
}
