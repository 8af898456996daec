public import Crypto
public import Primitives
import Synchronization

/// Who signs a transaction.
public enum TransactionParty: String, Sendable {
    case sender
    case feePayer = "fee payer"
}

/// The keys that have signed a transaction of Klaytn. Whether they may, the state tells.
public struct KlaytnSigners: Hashable, Sendable {
    public let sender: [AccountSigner]
    /// None where the sender pays.
    public let feePayer: [AccountSigner]

    /// Recovers them.
    ///
    /// - Parameter skippingClaims: Whether an impersonated party has no signers, instead of a bad signature.
    /// - Throws: `.badSignature`.
    public init(of transaction: KlaytnTransaction, skippingClaims: Bool = false) throws(TransactionError) {
        let senders = skippingClaims && transaction.claims(.sender) ? [] : transaction.signatures
        sender = try Self.recover(senders, of: .sender, transaction.signingHash)
        let payers = skippingClaims && transaction.claims(.feePayer) ? [] : transaction.feePayerSignatures
        feePayer = payers.isEmpty ? [] : try Self.recover(payers, of: .feePayer, transaction.feePayerSigningHash)
    }

    private static func recover(
        _ signatures: [AccountSignature], of party: TransactionParty, _ digest: Hash32
    ) throws(TransactionError) -> [AccountSigner] {
        try signatures.enumerated().map { (place) throws(TransactionError) in
            // EIP-2
            guard place.element.isLowS, let signer = AccountSigner(place.element, digest: digest) else {
                throw .badSignature(of: party, index: place.offset)
            }
            return signer
        }
    }
}

/// What a transaction of Klaytn has beyond one of Ethereum. A class, so that it costs the others one word.
public final class KlaytnPart: Sendable {
    public let fields: KlaytnTransaction
    /// Keys, never a verdict: that can change with each transaction before this one.
    fileprivate let recovered = Mutex<KlaytnSigners?>(nil)

    fileprivate init(_ fields: KlaytnTransaction) { self.fields = fields }

    func remember(_ signers: KlaytnSigners) { recovered.withLock { $0 = signers } }

    /// Recovered when they are first asked for.
    ///
    /// - Throws: `.badSignature`.
    public func signers() throws(TransactionError) -> KlaytnSigners {
        if let known = recovered.withLock({ $0 }) { return known }
        let signers = try KlaytnSigners(of: fields)
        recovered.withLock { $0 = signers }
        return signers
    }

    /// The same, but none for an impersonated party.
    public func signersBesidesClaims() throws(TransactionError) -> KlaytnSigners {
        try fields.hasClaim ? KlaytnSigners(of: fields, skippingClaims: true) : signers()
    }
}

extension KlaytnTransaction {
    /// Whether `party` is impersonated, which only chains with overrides accept.
    public func claims(_ party: TransactionParty) -> Bool {
        let (account, signed) = party == .sender ? (from, signatures) : (feePayer, feePayerSignatures)
        guard let account, signed.count == 1 else { return false }
        return signed[0] == .claim(of: account)
    }

    public var hasClaim: Bool { claims(.sender) || claims(.feePayer) }
}

extension Transaction {
    /// - Throws: `.unsigned` where a party has yet to sign, or why it could not be decoded again.
    public init(_ klaytn: KlaytnTransaction) throws(TransactionError) { try self.init(envelope: klaytn.envelope) }

    init(klaytn envelope: Bytes) throws(TransactionError) {
        let fields = try KlaytnTransaction(envelope: envelope)
        if fields.type.hasFeePayer, fields.feePayer == nil || fields.feePayerSignatures.isEmpty {
            throw .unsigned(.feePayer)
        }
        self.init(
            decoded: fields.content, signature: fields.signatures[0], envelope: envelope,
            klaytn: KlaytnPart(fields))
    }

    /// Who has agreed to pay the fee, or a share of it; nil where nobody but the sender has signed.
    public var feePayer: Address? { klaytn?.fields.feePayer }

    /// Its hash without the fee payer's part; `hash` where there is none.
    public var senderHash: Hash32 {
        guard let klaytn, klaytn.fields.type.hasFeePayer else { return hash }
        return klaytn.fields.senderHash
    }

    /// How many signatures have to be recovered to know whether it counts.
    public var signatureCount: Int {
        klaytn.map { $0.fields.signatures.count + $0.fields.feePayerSignatures.count } ?? 1
    }

    /// Spares this copy the recovery that another copy of the same transaction has behind it.
    public func adoptSigners(of other: Transaction) {
        guard let klaytn, hash == other.hash, let known = other.klaytn?.recovered.withLock({ $0 }) else { return }
        klaytn.remember(known)
    }
}
