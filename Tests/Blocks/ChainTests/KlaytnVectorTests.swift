import Crypto
import Fixtures
import Primitives
import Testing

@testable import Chain

@Suite(.enabled(if: Fixtures.arePresent))
struct `The examples of Klaytn's documentation` {
    /// Of all groups, by the names of their types.
    private func examples() throws -> [(name: String, values: [String: String])] {
        let groups = try #require(try Fixtures.json("klaytn/tx_types.json.gz") as? [String: [String: [String: Any]]])
        let all = groups.values.joined().map { (name: $0.key, values: $0.value.compactMapValues { $0 as? String }) }
        try #require(all.count >= 15)
        return all
    }

    private func transaction(_ values: [String: String]) throws -> Transaction {
        try Transaction(envelope: Bytes(hex: #require(values["TxHashRLP"])))
    }

    /// One example names only the public key, whose secret the others have.
    private func feePayerKey(of values: [String: String]) throws -> AccountKey {
        let alike = try examples().filter { $0.values["FeePayerPublicKey.X"] == values["FeePayerPublicKey.X"] }
        let secrets = alike.compactMap { $0.values["FeePayerPrivateKey"] }
        return try AccountKey(Hash32(hex: #require(secrets.first)))
    }

    @Test
    func `are read, hashed, signed and written byte for byte`() throws {
        for (name, values) in try examples() {
            let transaction = try transaction(values)
            let key = try AccountKey(Hash32(hex: #require(values["PrivateKey"])))
            #expect(
                transaction.hash.hex == values["TxHash"] && transaction.senderHash.hex == values["SenderTxHash"],
                "\(name)")
            #expect(transaction.signingHash.hex == values["SigHash"], "\(name)")
            #expect(try Transaction(rlp: transaction.rlp) == transaction)
            guard let part = transaction.klaytn else {
                #expect(Transaction.signed(transaction.content, by: key).envelope.hex == values["TxHashRLP"])
                continue
            }
            var fields = part.fields
            (fields.signatures, fields.feePayerSignatures) = ([], [])
            let payers = fields.type.hasFeePayer ? [try feePayerKey(of: values)] : []
            let again = fields.signed(by: [key], paidBy: payers)
            #expect(fields.type.description == name)
            #expect(fields.signedBytes(naming: nil).hex == values["SigRLP"], "\(name)")
            #expect(
                again.envelope.hex == values["TxHashRLP"] && again.senderEnvelope.hex == values["SenderTxHashRLP"],
                "\(name)")
            #expect(try part.signers().sender == [key.signer] && part.signers().feePayer == payers.map(\.signer))
            guard fields.type.hasFeePayer else { continue }
            #expect(fields.signedBytes(naming: fields.feePayer).hex == values["SigRLPFeePayer"], "\(name)")
            #expect(fields.feePayerSigningHash.hex == values["SigHashFeePayer"], "\(name)")
        }
    }

    @Test(arguments: [
        (0x0a, "0x0f7d520cd00034299b36004c21b571263dbb9a77edbd5920c4136f7f74050d9d"),
        (0x12, "0x50eef45abe0743dce17e40db185d1d85607245a545f7517a52b90f3673aff689"),
        (0x22, "0x706ba7cd01e44008077a2abeafc3aacd64cbf210f49c64983f295a2e4cc03216"),
        (0x2a, "0x000db9e2246975d7242e2fb45279ff42bc0269e544e3b1589ea78e760775cc2c"),
        (0x32, "0x1eeea77acecdd102a070ead80a00f388e039c11d813e6d4a63ec90bd0186b210"),
        (0x3a, "0xeccd1585e8e105bc034a72190c3e9312b5407736686aa0d34b1ad75320871014"),
        (0x4a, "0xd79dbb964bee2d3807e214a247141a1fcb066a67de99e90750aac4a2a0b776de"),
    ])
    func `have the published hashes with a shared fee`(type: Int, hash: String) throws {
        let all = try examples().compactMap { try transaction($0.values).klaytn?.fields }
        var fields = try #require(all.first { Int($0.type.rawValue) == type - 1 })
        (fields.type, fields.feeRatio) = (KlaytnType(fields.type.purpose, .shared), 30)
        if type == 0x4a { (fields.nonce, fields.feeRatio) = (18, 88) }
        #expect(fields.signingHash.hex == hash)
        #expect(try KlaytnTransaction(envelope: fields.envelope) == fields)
    }

    @Test
    func `are no transactions before their fee payers have signed`() throws {
        for (_, values) in try examples() {
            guard var fields = try transaction(values).klaytn?.fields, fields.type.hasFeePayer else { continue }
            fields.feePayerSignatures = []
            for envelope in [fields.envelope, fields.senderEnvelope] {
                #expect(try KlaytnTransaction(envelope: envelope).senderHash.hex == values["SenderTxHash"])
                #expect(throws: TransactionError.unsigned(.feePayer)) { try Transaction(envelope: envelope) }
            }
        }
    }

    @Test
    func `with any byte changed are refused, or are written again as they came`() throws {
        var accepted = 0
        for (_, values) in try examples() {
            let envelope = try transaction(values).envelope
            for place in envelope.indices.prefix(250) {
                for byte in [0, 0x80, 0xc0, envelope[place] &+ 1] {
                    var changed = envelope
                    changed[place] = byte
                    guard let fields = (try? Transaction(envelope: changed))?.klaytn?.fields else { continue }
                    accepted += 1
                    if fields.envelope != changed { Issue.record("\(changed.hex) has a second encoding") }
                }
            }
        }
        #expect(accepted > 1_000)
    }

    /// klaytn-docs, learn/accounts.md
    @Test
    func `of a key by roles has its encoding`() throws {
        let keys = try [
            (
                "e4a01407460c1c03ac0c82fd84f303a699b210c0b054f4aff72ff7dcdf01512d",
                "0a5735a23ce1654b14680054a993441eae7c261983a56f8e0da61280758b5919"
            ),
            (
                "36f6355f5b532c3c1606f18fa2be7a16ae200c5159c8031dd25bfa389a4c9c06",
                "6fdf9fc87a16ac359e66d9761445d5ccbb417fb7757a3f5209d713824596a50d"
            ),
            (
                "c8785266510368d9372badd4c7f4a94b692e82ba74e0b5e26b34558b0f081447",
                "94c27901465af0a703859ab47f8ae17e54aaba453b7cde5a6a9e4a32d45d72b2"
            ),
        ].map { x, y in
            try #require(AccountPublicKey(x: UInt256(Hash32(hex: "0x" + x)), y: UInt256(Hash32(hex: "0x" + y))))
        }
        let both = keys[..<2].map { KlaytnKey.Weighted(weight: 1, key: $0) }
        let key = KlaytnKey.roles([.publicKey(keys[0]), .multisig(threshold: 2, both), .publicKey(keys[2])])
        let published = """
            0x05f898a302a103e4a01407460c1c03ac0c82fd84f303a699b210c0b054f4aff72ff7dcdf01512db84e04f84b02f848e301a103e4a01407\
            460c1c03ac0c82fd84f303a699b210c0b054f4aff72ff7dcdf01512de301a10336f6355f5b532c3c1606f18fa2be7a16ae200c5159c8031d\
            d25bfa389a4c9c06a302a102c8785266510368d9372badd4c7f4a94b692e82ba74e0b5e26b34558b0f081447
            """
        #expect(key.encoding.hex == published)
        #expect(try KlaytnKey(encoding: key.encoding) == key && StoredKey(key).key == key)
        #expect([KlaytnKey.unchanged, .legacy, .fail].map(\.encoding.hex) == ["0x80", "0x01c0", "0x03c0"])
    }
}
