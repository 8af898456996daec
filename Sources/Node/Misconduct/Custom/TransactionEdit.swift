package import Chain
import Crypto
import EVM
import Primitives
import Validation

/// Inserts, changes or removes a transaction of a block.
struct TransactionEdit: Hashable, Sendable {
    enum Operation: Hashable, Sendable {
        case signed(Transaction)
        /// Inserts the latest transaction of the chain again.
        case previous
        case ethereum(Transaction.Kind, creates: Bool = false)
        case klaytn(KlaytnType.Purpose)
        /// Keeps the signature.
        case change
        case remove
    }

    static let positionMax: Int = 1 << 16
    private static let copiesMax: Int = 256
    private static let blobsMax: Int = 64
    private static let creationGas: Gas = 100_000
    private static let klaytnGas: Gas = 60_000
    /// The funded development account, among the names of accounts.
    static let sponsor: String = "dev"
    private static let templates: [(String, Operation)] = [
        ("previous", .previous), ("transfer", .ethereum(.dynamicFee)),
        ("create", .ethereum(.dynamicFee, creates: true)),
        ("blob", .ethereum(.blob)), ("setCode", .ethereum(.setCode)), ("klaytnTransfer", .klaytn(.valueTransfer)),
        ("klaytnAccountUpdate", .klaytn(.accountUpdate)), ("klaytnExecution", .klaytn(.smartContractExecution)),
    ]

    let operation: Operation
    /// Nil inserts after the earlier insertions, and before the pool's transactions.
    let position: Int?
    let copies: Int
    private let fields: FieldEdits
    private let hasHighS: Bool
    private let feeRatio: Int?
    private var blobCount: Int = 0
    /// Applies to the blob base fee.
    private var blobFeeCap: ValueEdit?
    /// By role.
    private var accounts: [String: String] = [:]

    init(_ path: String, _ reader: inout FaultReader) throws(FaultFileError) {
        let inserted: Operation? = try reader.value(
            "\(path).insert", "a signed transaction or one of " + Self.templates.map(\.0).joined(separator: ", "),
            isData: true
        ) { text in
            Self.templates.first { $0.0.utf8.count == text.utf8.count && $0.0.lowercased() == text.lowercased() }?.1
                ?? (try? .signed(Transaction(envelope: Bytes(hex: text))))
        }
        let (changed, removed): (Int?, Int?) = try (
            reader.count("\(path).edit", max: Self.positionMax), reader.count("\(path).remove", max: Self.positionMax)
        )
        guard [inserted != nil, changed != nil, removed != nil].count(where: \.self) == 1 else {
            throw FaultFileError(path, "expected exactly one of insert, edit and remove")
        }
        operation = inserted ?? (changed == nil ? .remove : .change)
        position = inserted == nil ? changed ?? removed : try reader.count("\(path).at", max: Self.positionMax)
        copies = inserted == nil ? 1 : try reader.count("\(path).copies", max: Self.copiesMax) ?? 1
        try reader.budget.spend(max(1, copies), of: .transactions, at: path)
        if case .signed(let transaction) = operation {
            try reader.budget.spend(transaction.envelope.count * max(1, copies), of: .bytes, at: path)
        }
        fields = removed == nil ? try reader.edits("\(path).set", of: Transaction.Content.self, copies: copies) : [:]
        if case .klaytn = operation {
            (hasHighS, feeRatio) = (false, try reader.count("\(path).feeRatio", max: 255))
            for role in ["from", "signer", "feePayer", "feePayerSigner", "newKey"] {
                accounts[role] = try reader.text("\(path).\(role)")
            }
        } else {
            (hasHighS, feeRatio) = (try reader.flag("\(path).highS") ?? false, nil)
            if case .ethereum = operation { accounts["from"] = try reader.text("\(path).from") }
        }
        guard operation == .ethereum(.blob) else { return }
        blobCount = try reader.count("\(path).blobs", max: Self.blobsMax) ?? 0
        blobFeeCap = try reader.edit("\(path).set.maxFeePerBlobGas")
    }

    var needsSponsor: Bool {
        switch operation {
        case .ethereum, .klaytn: accounts["from"] == nil || accounts.values.contains(Self.sponsor)
        default: false
        }
    }

    /// - Parameters:
    ///   - recipient: Applies unless the edit sets one.
    ///   - nonce: The next one of an account, at this place of the block.
    func inserted(
        in context: EditContext, under header: Header, to recipient: Address, nonce: (Address) throws -> UInt64
    ) throws -> SentTransaction {
        switch operation {
        case .signed(let transaction): return try changed(transaction, under: context.rules)
        case .ethereum(let kind, let creates):
            let key: AccountKey = try context.key(accounts["from"] ?? Self.sponsor)
            var content: Transaction.Content = try template(nonce: nonce(key.address), to: recipient, in: context)
            content.kind = kind == .dynamicFee ? context.rules.hardfork.defaultTransactionKind : kind
            if creates { content.to = nil }
            content.gasLimit = defaultGas(of: content, by: key, under: context.rules)
            if kind == .blob {
                let fee: UInt256 = context.rules.blobBaseFee(of: header)
                content.maxFeePerBlobGas = blobFeeCap?.applied(to: fee) ?? fee
                // These hashes have the right version, but no blob matches them.
                content.blobVersionedHashes = (0..<blobCount).map {
                    (UInt256(context.injection.drawn("blob/\($0)")) >> 8 | UInt256(1) << 248).hash
                }
            }
            let sent: SentTransaction = SentTransaction(.signed(try edited(content), by: key), from: key.address)
            return hasHighS ? sent.withOtherSignature : sent
        case .klaytn(let purpose): return try klaytn(purpose, to: recipient, in: context, nonce: nonce)
        case .previous, .change, .remove:
            guard let last = context.lastIncluded else { throw FaultFileError("", "there is no previous transaction") }
            return try changed(last.transaction, under: context.rules)
        }
    }

    func changed(_ transaction: Transaction, under rules: ChainRules) throws -> SentTransaction {
        guard transaction.klaytn == nil || fields.isEmpty && !hasHighS else {
            throw FaultFileError("", "a signed Klaytn transaction cannot be edited")
        }
        let result: Transaction =
            fields.isEmpty
            ? transaction : Transaction(try edited(transaction.content), signature: transaction.signature)
        let sent: SentTransaction = SentTransaction(result, from: result.presumedSender(under: rules) ?? .zero)
        return hasHighS ? sent.withOtherSignature : sent
    }

    private func edited(_ content: Transaction.Content) throws(FaultFileError) -> Transaction.Content {
        let result: Transaction.Content = content.edited(by: fields)
        guard result.chainID ?? 0 <= Transaction.chainIDMax else {
            throw FaultFileError("chainId", "a signature can encode at most \(Transaction.chainIDMax)")
        }
        return result
    }

    private func template(nonce: UInt64, to recipient: Address, in context: EditContext) -> Transaction.Content {
        Transaction.Content(
            chainID: context.rules.chainID, nonce: nonce, maxPriorityFeePerGas: 1,
            maxFeePerGas: context.baseFee &* 4 &+ 1, to: recipient)
    }

    /// Exactly what a transfer to a new account costs, so that `"gas": "-1"` is too little. Enough for a small creation.
    private func defaultGas(of template: Transaction.Content, by key: AccountKey, under rules: ChainRules) -> Gas {
        guard template.to != nil else { return Self.creationGas + Self.newAccountGas(under: rules) }
        var transfer: Transaction.Content = template
        transfer.value = template.edited(by: fields).value
        return Transaction.signed(transfer, by: key).intrinsicGas(at: rules.fork, from: key.address)
            + (transfer.value.isZero ? 0 : Self.newAccountGas(under: rules))
    }

    private static func newAccountGas(under rules: ChainRules) -> Gas {
        rules.hardfork < .amsterdam ? 0 : AmsterdamGas.newAccount
    }

    private func klaytn(
        _ purpose: KlaytnType.Purpose, to recipient: Address, in context: EditContext, nonce: (Address) throws -> UInt64
    ) throws -> SentTransaction {
        let keys: [String: AccountKey] = try accounts.mapValues(context.key)
        let (sender, payer): (AccountKey, AccountKey?) = (
            try keys["from"] ?? context.key(Self.sponsor), keys["feePayer"]
        )
        var content: Transaction.Content = try template(nonce: nonce(sender.address), to: recipient, in: context)
        // An account update may create its sender and the slots of a key.
        content.gasLimit = Self.klaytnGas + 3 * Self.newAccountGas(under: context.rules)
        content = try edited(content)
        let unsigned: KlaytnTransaction = KlaytnTransaction(
            KlaytnType(purpose, payer == nil ? .bySender : feeRatio == nil ? .byFeePayer : .shared),
            chainID: content.chainID ?? 0, nonce: content.nonce, gasPrice: content.maxFeePerGas,
            gasLimit: content.gasLimit, from: sender.address, to: content.to, value: content.value, input: content.data,
            key: keys["newKey"].map { .publicKey($0.signer.key) } ?? .unchanged, feeRatio: UInt64(feeRatio ?? 0),
            feePayer: payer?.address)
        return try SentTransaction(
            Transaction(
                unsigned.signed(
                    by: [keys["signer"] ?? sender], paidBy: payer.map { [keys["feePayerSigner"] ?? $0] } ?? [])),
            from: sender.address)
    }
}

extension Transaction {
    /// Unlike for honest nodes, either of the two signatures that a key can make will do (EIP-2).
    func presumedSender(under rules: ChainRules) -> Address? {
        (try? sender(under: rules)) ?? klaytn?.fields.from ?? recoverAddress(signature, digest: signingHash)
    }
}

extension SentTransaction {
    /// The same content under (r, n − s): it recovers the same sender, and has another hash.
    package var withOtherSignature: SentTransaction {
        let signature = transaction.signature
        let other = AccountSignature(
            r: signature.r, s: secp256k1Order &- signature.s, yParity: !signature.yParity)
        return SentTransaction(Transaction(transaction.content, signature: other), from: sender)
    }
}

/// The order n of secp256k1 (SEC 2, section 2.4.1): with (r, s) also (r, n − s) is a signature.
private let secp256k1Order = UInt256(
    limbs: 0xbfd2_5e8c_d036_4141, 0xbaae_dce6_af48_a03b, 0xffff_ffff_ffff_fffe, 0xffff_ffff_ffff_ffff)
