package import Chain
import Crypto
import EthereumChain
import JSON
import Primitives

// Blocks and transactions as Klaytn tells them.
extension JSONWriter {
    /// What a transaction of Klaytn says, but for its sender: the fields of its type and no others.
    package mutating func members(of fields: KlaytnTransaction, showsHash: Bool = true) {
        name("type")
        string(fields.type.description)
        name("typeInt")
        number(Int(fields.type.rawValue))
        quantities([("nonce", UInt256(fields.nonce)), ("gas", UInt256(fields.gasLimit)), ("gasPrice", fields.gasPrice)])
        for field in fields.type.fields where field != .from {
            name(text: field.rawValue)
            value(of: field, in: fields)
        }
        if fields.type.purpose == .chainDataAnchoring, let anchor = Anchor(fields.input) {
            name("inputJSON")
            self.anchor(anchor)
        }
        name("signatures")
        signatures(fields.signatures, v: fields.v)
        if fields.type.hasFeePayer {
            name("feePayer")
            if let payer = fields.feePayer { hex(payer) } else { null() }
            name("feePayerSignatures")
            signatures(fields.feePayerSignatures, v: fields.v)
        }
        if showsHash {
            name("hash")
            hex(keccak256(fields.envelope))
        }
        name("senderTxHash")
        hex(fields.senderHash)
    }

    private mutating func value(of field: KlaytnType.Field, in fields: KlaytnTransaction) {
        switch field {
        case .to: if let to = fields.to { hex(to) } else { null() }
        case .value: quantity(fields.value)
        case .from: hex(fields.from)
        case .input: hex(fields.input)
        case .key: hex(fields.key.encoding)
        case .humanReadable: bool(fields.isHumanReadable)
        case .feeRatio: quantity(fields.feeRatio)
        case .codeFormat: quantity(fields.codeFormat)
        }
    }

    /// The encoding of a transaction. Kaia's own methods give Ethereum's typed transactions a prefix.
    mutating func rawTransaction(_ envelope: Bytes) {
        let isTyped: Bool = envelope.first.map { $0 <= Transaction.Kind.setCode.rawValue } ?? false
        hex(klaytn != nil && isTyped ? [Transaction.Kind.kaiaPrefix] + envelope : envelope)
    }

    /// What Klaytn adds to a transaction of Ethereum.
    mutating func klaytnMembers(ofEthereum transaction: Transaction) {
        name("typeInt")
        number(transaction.kind.kaiaNumber)
        name("signatures")
        signatures([transaction.signature], v: transaction.content.v)
        name("senderTxHash")
        hex(transaction.hash)
    }

    private mutating func signatures(_ signatures: [AccountSignature], v: (AccountSignature) -> UInt64) {
        array(signatures) { writer, signature in
            writer.object { $0.quantities([("V", UInt256(v(signature))), ("R", signature.r), ("S", signature.s)]) }
        }
    }

    /// What Klaytn adds to a block. Each scores 1 there; votes are transactions here, so no header carries any.
    mutating func klaytnMembers(of header: EthereumHeader, milliseconds: UInt64) {
        quantities([
            ("blockScore", 1), ("totalBlockScore", UInt256(header.number) + 1),
            ("timestampFoS", UInt256(milliseconds / 10)),
        ])
        name("reward")
        hex(header.beneficiary)
        for empty in ["governanceData", "voteData"] as [StaticString] {
            name(empty)
            hex(Bytes())
        }
    }
}
