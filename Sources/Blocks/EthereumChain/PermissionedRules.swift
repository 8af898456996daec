public import Chain
public import EVM
public import Primitives

/// How blocks of a permissioned network differ from Ethereum's, beside their seals.
public struct PermissionedRules: Hashable, Sendable {
    /// What a transaction pays at least for its gas, from London on.
    public enum BaseFee: Hashable, Sendable {
        /// It follows the gas that blocks use (EIP-1559).
        case market
        /// Wei per gas.
        case fixed(UInt256)
        /// Each proposer's own settings say, which nobody else knows.
        case chosen
    }

    /// Blob gas is free unless this is `.market`.
    public var baseFee = BaseFee.market
    /// What a block makes for its proposer, or `beneficiary`, in wei.
    public var blockReward: UInt256 = 0
    /// Whether blocks earn Ethereum's mining rewards instead of `blockReward`, as under Raft and proof of work.
    public var paysMiningRewards = false
    /// Who is paid fees and reward; nil for the proposer.
    public var beneficiary: Address?
    /// Whether COINBASE returns `beneficiary` instead of the proposer.
    public var isBeneficiaryCoinbase = true
    /// The longest code of a contract; nil where it is Ethereum's.
    public var codeBytesMax: Int?
    /// The gas limit of one transaction; nil for the fork's own.
    public var transactionGasMax: Gas?
    /// While the block gas limit is below this value, it may jump up to it.
    public var gasLimitFloor: Gas?
    /// Nil if a transfer of zero touches its recipient, as on Ethereum.
    public var skippedTransfers: SkippedTransfers?
    /// Whether an account with code may send transactions, as it could before EIP-3607.
    public var allowsSendersWithCode = false
    /// GoQuorum: transactions whose content only some nodes know, marked by their signatures.
    public var hasPrivateTransactions = false
    /// Whether the sender of a private transaction pays for its intrinsic gas.
    public var chargesPrivateTransactions = false
    /// Header rules that proposers follow but validators do not check. Sealing a block that breaks one is no offence.
    public var unenforced: Set<EthereumRule> = []

    public init() {}

    /// Whether everybody but some nodes sees only that the sender's nonce rises.
    public func hides(_ transaction: Transaction) -> Bool { hasPrivateTransactions && transaction.isPrivate }

    /// Who signed `transaction`: a private one was marked afterwards.
    public func sender(of transaction: Transaction) throws(TransactionError) -> Address {
        try (hides(transaction) ? transaction.withoutMark : transaction).recoverSender()
    }
}

extension Transaction {
    /// Whether GoQuorum marks it as private: by the signature's v of 37 or 38, which elsewhere is Ethereum's chain 1.
    public var isPrivate: Bool { kind == .legacy && chainID == 1 }

    /// As its sender signed it, before it was marked.
    fileprivate var withoutMark: Transaction {
        var content = content
        content.chainID = nil
        return Transaction(content, signature: signature)
    }
}
