public import Chain
public import EVM
public import Primitives

/// Which transactions a chain takes, beyond what the fork of a block says.
public struct TransactionPolicy: Hashable, Sendable {
    /// The most gas that one transaction may ask for (EIP-7825); nil where only the block's limit bounds it.
    public var gasMax: Gas?
    /// From Amsterdam on, how much of that it may spend on anything but new state (EIP-8037); nil for all of it.
    public var executionGasMax: Gas?
    /// The most blobs of one transaction (EIP-4844, EIP-7594); zero where blob transactions are refused.
    public var blobsMax: Int
    /// The longest envelope, where that is less than `Transaction.envelopeBytesMax`.
    public var envelopeBytesMax: Int?
    /// Whether a transaction may name its sender in place of a signature.
    public var takesClaims: Bool
    /// Where fees are divided at the end of the block instead of being burnt and given to the proposer at once; nil
    /// elsewhere.
    public var economy: EconomyRules?
    /// Whether Klaytn's types count, and with them the keys of accounts.
    public var takesKlaytn: Bool = false
    /// Whether the sender and the fee payer of those types may be impersonated.
    public var takesKlaytnClaims: Bool = false
    /// Whether an update of an account key removes the roles that it leaves out.
    var removesRoles: Bool = false
    /// Nil unless the chain is a shard.
    public var shard: ShardIdentity?
    /// Whether a factory's contracts get a payee for a forced exit.
    package var namesBeneficiaries: Bool = false
    /// Whether an account with code may send, against EIP-3607.
    var allowsSendersWithCode: Bool = false
    /// Whether the copy of an OP Stack deposit runs as a deposit.
    var takesDeposits: Bool = false
    /// Whether ArbSys is warm from the start of a transaction. Only a fork of Arbitrum has it.
    var warmsArbitrumSystem: Bool = false
    /// The rule that a transaction of type 3 without blobs breaks. Fault files expect the same on all of our chains.
    var emptyBlobListRule: BlockRule = .blobs

    public init(gasMax: Gas?, blobsMax: Int, takesClaims: Bool = false, economy: EconomyRules? = nil) {
        self.gasMax = gasMax
        self.blobsMax = blobsMax
        self.takesClaims = takesClaims
        self.economy = economy
    }

    /// What a chain with `rules` takes.
    public init(_ rules: ChainRules) {
        self.init(
            gasMax: rules.transactionGasLimitMax, blobsMax: rules.blobs?.transactionBlobsMax ?? 0,
            takesClaims: rules.isForDevelopment, economy: rules.economy)
        // As in anvil, a chain that lifts the cap of EIP-7825 still has it for execution.
        executionGasMax = rules.hardfork < .amsterdam ? nil : min(rules.transactionGasMax, Self.ethereumGasMax)
        emptyBlobListRule = .transactionKind
        (takesKlaytn, takesKlaytnClaims) = (rules.hasKlaytnTransactions, rules.hasOverrides)
        removesRoles = rules.hasRoleRemoval
        allowsSendersWithCode = rules.allowsSendersWithCode
        takesDeposits = rules.hasOptimismDeposits
        warmsArbitrumSystem = rules.inheritedEnvironment?.warmsArbitrumSystem == true
        if rules.parent != nil { (envelopeBytesMax, shard) = (Self.shownBytesMax, rules.shard) }
        namesBeneficiaries = rules.parent != nil && shard == nil && rules.hasIsolatedMessages
    }

    /// A shard takes no tips, because its proposer may live on another shard.
    public var waivesTips: Bool { shard?.hasIsolatedMessages == true }

    /// The longest transaction of a chain below another one, which somebody may have to show there: nodes take 128 KiB.
    private static let shownBytesMax = 96 << 10

    /// EIP-7825
    private static let ethereumGasMax: Gas = 1 << 24

    /// What Ethereum takes at `fork`: for other people's tests.
    public static func ethereum(_ fork: Fork) -> TransactionPolicy {
        if fork >= .amsterdam {
            var policy: TransactionPolicy = ethereum(.osaka)
            policy.executionGasMax = policy.gasMax
            policy.gasMax = Gas(UInt32.max)
            return policy
        }
        return switch fork {
        case ..<Fork.cancun: TransactionPolicy(gasMax: nil, blobsMax: 0)
        // EIP-4844 has six blobs a block, EIP-7691 nine; neither limits a transaction further.
        case .cancun: TransactionPolicy(gasMax: nil, blobsMax: 6)
        case .prague: TransactionPolicy(gasMax: nil, blobsMax: 9)
        // EIP-7825, EIP-7594
        default: TransactionPolicy(gasMax: ethereumGasMax, blobsMax: 6)
        }
    }
}

extension BlockEnvironment {
    /// What code sees in a block of this chain with `header`.
    public init(_ header: Header, under rules: ChainRules) {
        self.init(
            under: rules, number: header.number, timestamp: header.timestamp, beneficiary: header.beneficiary,
            gasLimit: header.gasLimit, baseFeePerGas: header.baseFeePerGas, prevRandao: header.prevRandao,
            excessBlobGas: header.excessBlobGas)
    }

    /// The same for a block that has no header.
    public init(
        under rules: ChainRules, number: Height, timestamp: UInt64, beneficiary: Address, gasLimit: Gas,
        baseFeePerGas: UInt256, prevRandao: Hash32, excessBlobGas: Gas
    ) {
        self.init(
            fork: rules.fork, chainID: rules.chainID, number: number, timestamp: timestamp, beneficiary: beneficiary,
            gasLimit: gasLimit, baseFeePerGas: baseFeePerGas, prevRandao: prevRandao,
            blobBaseFee: rules.blobBaseFee(excess: excessBlobGas))
        codeBytesMax = rules.codeBytesMax
        slotNumber = rules.slotNumber(at: number) ?? 0
        if let inherited = rules.inheritedEnvironment {
            numberOffset = inherited.numberOffset ?? 0
            historyContract = SystemAddress.history
        }
    }
}

extension ChainRules {
    /// The EVM's name of `hardfork`.
    public var fork: Fork {
        switch hardfork {
        case .istanbul: .istanbul
        case .berlin: .berlin
        case .london: .london
        case .paris: .paris
        case .shanghai: .shanghai
        case .cancun: .cancun
        case .prague: .prague
        case .osaka: .osaka
        case .amsterdam: .amsterdam
        }
    }
}

extension Transaction {
    /// Whether it has more than a few fixed fields: only then it is worth encoding to see how long it is.
    var isLong: Bool { data.count > 1 << 10 || !accessList.isEmpty || !authorizations.isEmpty }
}
