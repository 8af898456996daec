public import Crypto
public import Primitives
import Synchronization

/// A signed transaction of one of Ethereum's five kinds, or of Klaytn's types. Immutable, so its hash is computed once.
///
/// Whether it may run is asked of `check(under:)` and, where the state matters, of validation.
public struct Transaction: Sendable {
    /// Shared by all copies: pools, blocks and lists move one word, and nothing is worked out twice.
    private final class Parts: Sendable {
        let content: Content
        let signature: AccountSignature
        let hash: Hash32
        let klaytn: KlaytnPart?
        /// Nil where it is mostly data, which would be there twice.
        let envelope: Bytes?
        let sender = Mutex<Address?>(nil)

        private static let keptBytesMax: Int = 1_024

        init(
            _ content: Content, _ signature: AccountSignature, _ envelope: Bytes, _ klaytn: KlaytnPart?,
            hash: Hash32? = nil
        ) {
            (self.content, self.signature, self.klaytn) = (content, signature, klaytn)
            self.hash = hash ?? keccak256(envelope)
            self.envelope = klaytn != nil || envelope.count <= Self.keptBytesMax ? envelope : nil
        }
    }

    private let parts: Parts

    /// What was signed; of a transaction of Klaytn, what Ethereum has words for.
    public var content: Content { parts.content }
    /// The sender's; the first, where it has several.
    public var signature: AccountSignature { parts.signature }
    /// keccak(envelope).
    public var hash: Hash32 { parts.hash }
    /// Nil in Ethereum's kinds.
    public var klaytn: KlaytnPart? { parts.klaytn }
    /// The bytes that are hashed and sent (EIP-2718). The decoder takes canonical input only, so encoding gives them back.
    public var envelope: Bytes { parts.envelope ?? content.envelope(signature: signature) }

    /// The longest envelope that is decoded.
    ///
    /// More data than this cannot be paid for: at ten gas a byte (EIP-7623) the largest transaction of
    /// 2²⁴ gas (EIP-7825) carries 1.6 MiB. What is relayed before it is in a block is limited closer by the pool.
    public static let envelopeBytesMax = 2 << 20
    /// The highest chain id whose EIP-155 `v` fits 64 bits (EIP-2294).
    public static let chainIDMax = UInt64.max / 2 - 36
    /// An account's nonce stops at 2⁶⁴ − 1, so a transaction's is at most one less (EIP-2681).
    public static let nonceMax = UInt64.max - 1

    /// - Precondition: The kind is Ethereum's, a typed transaction has a chain id, none is above `chainIDMax`, and blob and
    ///   set-code transactions have a recipient: others have no encoding.
    public init(_ content: Content, signature: AccountSignature) {
        let kind = content.kind
        precondition(kind == .legacy || content.chainID != nil, "a typed transaction has a chain id")
        precondition((content.chainID ?? 0) <= Transaction.chainIDMax, "chain id above \(Transaction.chainIDMax)")
        precondition(content.to != nil || kind.mayCreate, "a \(kind) transaction has a recipient")
        let normalized = content.normalized
        let envelope = normalized.envelope(signature: signature)
        self.init(decoded: normalized, signature: signature, envelope: envelope)
    }

    /// The same with values from outside.
    ///
    /// - Precondition: A typed transaction has a chain id.
    /// - Throws: `.chainIDTooLarge`, `.missingRecipient`, or `.tooLarge` for what could not be decoded again.
    public init(checking content: Content, signature: AccountSignature) throws(TransactionError) {
        precondition(content.kind == .legacy || content.chainID != nil, "a typed transaction has a chain id")
        if let chainID = content.chainID, chainID > Transaction.chainIDMax { throw .chainIDTooLarge(chainID) }
        guard content.to != nil || content.kind.mayCreate else { throw .missingRecipient(content.kind) }
        let normalized = content.normalized
        let envelope = normalized.envelope(signature: signature)
        guard envelope.count <= Transaction.envelopeBytesMax else {
            throw .tooLarge(limit: Transaction.envelopeBytesMax, found: envelope.count)
        }
        self.init(decoded: normalized, signature: signature, envelope: envelope)
    }

    /// For the decoder, which has the envelope at hand. `content` is normalized.
    init(decoded content: Content, signature: AccountSignature, envelope: Bytes, klaytn: KlaytnPart? = nil) {
        parts = Parts(content, signature, envelope, klaytn)
    }

    /// A transaction of a state file, under the hash that the file gives it. anvil hashes impersonated ones in its own way.
    /// It is only for display, and must not enter a pool or a block.
    package init(_ other: Transaction, named hash: Hash32) {
        parts = Parts(other.content, other.signature, other.envelope, other.klaytn, hash: hash)
    }

    /// Signs `content` with the key of the account that sends it. The preconditions of `init` hold.
    public static func signed(_ content: Content, by key: AccountKey) -> Transaction {
        Transaction(content, signature: key.sign(content.normalized.signingHash))
    }

    public var kind: Kind { parts.content.kind }
    public var chainID: UInt64? { parts.content.chainID }
    public var nonce: UInt64 { parts.content.nonce }
    public var maxPriorityFeePerGas: UInt256 { parts.content.maxPriorityFeePerGas }
    public var maxFeePerGas: UInt256 { parts.content.maxFeePerGas }
    /// The one gas price of a legacy or access-list transaction; nil in the kinds that have two fees.
    public var gasPrice: UInt256? { kind.hasGasPrice ? maxFeePerGas : nil }
    public var gasLimit: Gas { parts.content.gasLimit }
    public var to: Address? { parts.content.to }
    public var isCreation: Bool { to == nil }
    public var value: UInt256 { parts.content.value }
    public var data: Bytes { parts.content.data }
    public var accessList: [AccessListEntry] { parts.content.accessList }
    public var maxFeePerBlobGas: UInt256 { parts.content.maxFeePerBlobGas }
    public var blobVersionedHashes: [Hash32] { parts.content.blobVersionedHashes }
    public var authorizations: [Authorization] { parts.content.authorizations }

    /// What one gas costs the sender where the base fee is `baseFee`, or nil if that is above `maxFeePerGas`.
    public func effectiveGasPrice(baseFee: UInt256) -> UInt256? {
        guard maxFeePerGas >= baseFee else { return nil }
        return baseFee + min(maxPriorityFeePerGas, maxFeePerGas - baseFee)
    }

    /// What the proposer gets for one gas.
    public func tip(baseFee: UInt256) -> UInt256 {
        effectiveGasPrice(baseFee: baseFee).map { $0 - baseFee } ?? .zero
    }

    /// The hash that the sender signed.
    public var signingHash: Hash32 { klaytn?.fields.signingHash ?? content.signingHash }

    /// The account that signed: the sender. A transaction of Klaytn names it, and the state tells whether its keys have signed.
    ///
    /// - Throws: `.signatureOutOfRange`, `.highS` (EIP-2), `.unrecoverable` or `.badSignature`.
    public func recoverSender() throws(TransactionError) -> Address {
        if let klaytn {
            _ = try klaytn.signers()
            return klaytn.fields.from
        }
        guard !signature.r.isZero, !signature.s.isZero, signature.r < Transaction.curveOrder,
            signature.s < Transaction.curveOrder
        else { throw .signatureOutOfRange }
        guard signature.isLowS else { throw .highS }
        if let recoveredSender { return recoveredSender }
        guard let sender = recoverAddress(signature, digest: signingHash) else { throw .unrecoverable }
        remember(sender)
        return sender
    }

    /// The sender, if `recoverSender` has found it already.
    var recoveredSender: Address? { parts.sender.withLock { $0 } }

    func remember(_ sender: Address) { parts.sender.withLock { $0 = sender } }

    /// The account that the transaction claims to be from without its signature; nil in all that are signed.
    ///
    /// Only chains for development take such transactions. No signature has this form: r is an address, s is zero. The
    /// address zero is written with one more bit, since nothing at all is what other chains have in place of a signature.
    public var claimedSender: Address? {
        signature.isClaim && klaytn == nil ? Address(lastBytesOf: signature.r.hash) : nil
    }

    /// `content` from `sender`, which has not signed it. The preconditions of `init` hold.
    public static func claimed(_ content: Content, from sender: Address) -> Transaction {
        Transaction(content, signature: .claim(of: sender))
    }

    /// Whether the sender has not signed it, in any transaction type.
    public var claimsSender: Bool { klaytn?.fields.claims(.sender) ?? (claimedSender != nil) }

    /// The sender, by what counts on a chain with these rules.
    ///
    /// - Throws: As `recoverSender`.
    public func sender(under rules: ChainRules, knowing memo: SignerMemo? = nil) throws(TransactionError) -> Address {
        if rules.isForDevelopment, let claimedSender { return claimedSender }
        if let klaytn, klaytn.fields.hasClaim, rules.hasOverrides {
            _ = try klaytn.signersBesidesClaims()
            return klaytn.fields.from
        }
        guard let memo else { return try recoverSender() }
        return try memo.sender(of: self)
    }

    /// The order of secp256k1 (SEC 2, section 2.4.1).
    private static let curveOrder = UInt256(
        Hash32(0xffff_ffff_ffff_ffff, 0xffff_ffff_ffff_fffe, 0xbaae_dce6_af48_a03b, 0xbfd2_5e8c_d036_4141))
}

extension AccountSignature {
    /// What an impersonated account has in place of a signature (`Transaction.claimedSender`).
    public static func claim(of account: Address) -> AccountSignature {
        AccountSignature(r: account == .zero ? 1 << 160 : UInt256(account), s: 0, yParity: false)
    }

    /// Whether it is one of those.
    public var isClaim: Bool { s.isZero && self == .claim(of: Address(lastBytesOf: r.hash)) }
}

/// The hash covers every field and the signature, so it stands for the whole.
extension Transaction: Hashable {
    public static func == (left: Transaction, right: Transaction) -> Bool {
        left.hash == right.hash
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(hash)
    }
}

/// The address of the contract that `sender` creates with a transaction or CREATE at `nonce`:
/// the last twenty bytes of keccak(rlp([sender, nonce])) (Yellow Paper, section 7).
public func createAddress(sender: Address, nonce: UInt64) -> Address {
    var encoder = RLPEncoder()
    encoder.list { list in
        list.append(sender)
        list.append(nonce)
    }
    return Address(lastBytesOf: keccak256(encoder.bytes))
}
