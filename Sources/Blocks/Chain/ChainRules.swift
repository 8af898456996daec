import Crypto
public import Primitives

/// How a block reward is divided, in hundredths.
public struct RewardSplit: Hashable, Sendable {
    public var proposer: UInt64
    /// The fund for those who bring the chain users and services (Klaytn's Proof of Contribution).
    public var poc: UInt64
    /// The fund for improving the chain itself (Klaytn Improvement Reserve).
    public var kir: UInt64

    /// Klaytn's split at its start: 34, 54, 12.
    public init(proposer: UInt64 = 34, poc: UInt64 = 54, kir: UInt64 = 12) {
        self.proposer = proposer
        self.poc = poc
        self.kir = kir
    }

    /// Whether the shares make up the whole.
    public var isWhole: Bool {
        proposer <= 100 && poc <= 100 && kir <= 100 && proposer + poc + kir == 100
    }
}

/// What every node of one chain must agree on.
///
/// Genesis fixes it, with a version. Old chains go on by theirs, and their council can take up a later one at any height
/// (`BlockExtension.rulesVersion`). This is what each version brings:
///
/// | version | brings |
/// |---|---|
/// | 2 | all that is not named below |
/// | 3 | chains without fees: where `hasFixedBaseFee` holds, every block has the base fee of the genesis. A chain that takes this version up later has it if its genesis has no fee. |
/// | 4 | members of the council come and go by their votes (`hasCouncilVotes`), on chains that were made with it. |
/// | 5 | chains for development (`isForDevelopment`), and larger contracts (`codeBytesMax`), on chains that were made so. |
/// | 6 | the council votes on the chain's parameters too (`hasParameterVotes`), on chains that were made so. |
/// | 7 | members have stakes, and who contributes is paid (`economy`), on chains that were made so. |
/// | 8 | other chains can stand below it (`canHaveChildren`), or it below another (`parent`), on chains that were made so. |
/// | 9 | Klaytn's transactions, account keys and precompiled contracts (`hasKlaytnTransactions`), on chains that were made so. |
/// | 10 | a court for computations (`hasCourt`), on chains that were made so. |
/// | 11 | any further feature as an entry of `features`, on chains that were made so. It cannot be taken up later. |
public struct ChainRules: Hashable, Sendable {
    /// At most `Transaction.chainIDMax`.
    public var chainID: UInt64
    /// The most gas one transaction may spend on execution (EIP-7825). See `transactionGasLimitMax`.
    public var transactionGasMax: Gas
    /// Peb newly made in each block.
    public var blockReward: UInt256
    public var rewardSplit: RewardSplit
    public var pocFund: Address
    public var kirFund: Address
    /// A greater council draws this many members by lot for each height.
    public var committeeSizeMax: Int
    /// How far a proposal may be ahead of a validator's clock.
    public var timestampDriftMilliseconds: UInt64
    /// The gas limit over the gas target (EIP-1559).
    public var elasticity: UInt64
    /// The base fee moves by at most one part in this many (EIP-1559).
    public var baseFeeChangeDenominator: UInt64
    /// The gas limit moves by less than one part in this many (Yellow Paper, section 4.3.4).
    public var gasLimitBoundDivisor: UInt64
    /// The gas limit never falls below this (Yellow Paper, section 4.3.4).
    public var gasLimitMin: Gas
    /// Whether every block has the base fee of the genesis. EIP-1559 alone would make a fee of 0 rise to 1 after one
    /// full block, and never fall again.
    public var hasFixedBaseFee: Bool
    /// Whether the council has a contract in which its members vote on who comes and who goes.
    public var hasCouncilVotes: Bool
    /// Whether its members vote there on parameters of the chain as well (`ChainParameter`).
    public var hasParameterVotes: Bool
    /// Whether time and state change as somebody says, and transactions count without a signature. For tests only.
    public var isForDevelopment: Bool
    /// The longest code of a contract (EIP-170); initcode may be twice as long (EIP-3860).
    public var codeBytesMax: Int

    /// What members have at stake, and who is paid beside them; nil on chains without an economy.
    public var economy: EconomyRules?
    /// Whether other chains can commit to their blocks here, and be judged.
    public var canHaveChildren: Bool
    /// The chain that this one stands below; nil for most.
    public var parent: ParentTerms?
    /// Whether Klaytn's types of transactions count beside Ethereum's, and accounts can change their keys.
    public var hasKlaytnTransactions: Bool
    /// Whether claims about computations can be made and judged.
    public var hasCourt: Bool
    /// The features that have no field above, sorted by name.
    public var features: [FeatureEntry] = [] {
        didSet {
            features.sort(by: FeatureEntry.precedes)
            blobs = feature(named: BlobRules.featureName).flatMap { BlobRules($0, under: hardfork) }
        }
    }
    /// Nil if the chain refuses blob transactions. It is decoded once, because every transaction and call needs it.
    public private(set) var blobs: BlobRules?

    /// Ethereum's limit.
    public static let codeBytesUsual = 24_576
    /// Proofs bring code along, so it has an end here too.
    public static let codeBytesLimit = 131_072

    public init(
        chainID: UInt64,
        transactionGasMax: Gas = 1 << 24,
        blockReward: UInt256 = 9_600_000_000_000_000_000,
        rewardSplit: RewardSplit = RewardSplit(),
        pocFund: Address,
        kirFund: Address,
        committeeSizeMax: Int = 22,
        timestampDriftMilliseconds: UInt64 = 2_000,
        elasticity: UInt64 = 2,
        baseFeeChangeDenominator: UInt64 = 8,
        gasLimitBoundDivisor: UInt64 = 1_024,
        gasLimitMin: Gas = 5_000,
        hasFixedBaseFee: Bool = false,
        hasCouncilVotes: Bool = false,
        hasParameterVotes: Bool = false,
        isForDevelopment: Bool = false,
        codeBytesMax: Int = Self.codeBytesUsual,
        economy: EconomyRules? = nil,
        canHaveChildren: Bool = false,
        parent: ParentTerms? = nil,
        hasKlaytnTransactions: Bool = false,
        hasCourt: Bool = false
    ) {
        self.chainID = chainID
        self.transactionGasMax = transactionGasMax
        self.blockReward = blockReward
        self.rewardSplit = rewardSplit
        self.pocFund = pocFund
        self.kirFund = kirFund
        self.committeeSizeMax = committeeSizeMax
        self.timestampDriftMilliseconds = timestampDriftMilliseconds
        self.elasticity = elasticity
        self.baseFeeChangeDenominator = baseFeeChangeDenominator
        self.gasLimitBoundDivisor = gasLimitBoundDivisor
        self.gasLimitMin = gasLimitMin
        self.hasFixedBaseFee = hasFixedBaseFee
        self.hasCouncilVotes = hasCouncilVotes
        self.hasParameterVotes = hasParameterVotes
        self.isForDevelopment = isForDevelopment
        self.codeBytesMax = codeBytesMax
        self.economy = economy
        self.canHaveChildren = canHaveChildren
        self.parent = parent
        self.hasKlaytnTransactions = hasKlaytnTransactions
        self.hasCourt = hasCourt
    }

    /// keccak(rlp(rules)): the genesis block carries it, so that chains with other rules have another genesis.
    public var hash: Hash32 { keccak256(rlp) }

    /// The meaning of the fields and of all that is not a field: the fork, the formats. Part of the hash.
    ///
    /// The lowest that has all the rules in use, so that a chain keeps its hash when versions are added.
    public var version: UInt64 {
        if !features.isEmpty { return Self.featureListVersion }
        if hasCourt { return 10 }
        if hasKlaytnTransactions { return 9 }
        if hasNeighbours { return 8 }
        if economy != nil { return 7 }
        if hasParameterVotes { return 6 }
        if isForDevelopment || codeBytesMax != Self.codeBytesUsual { return 5 }
        return hasCouncilVotes ? 4 : hasFixedBaseFee ? 3 : 2
    }

    /// Whether there are chains above or below it.
    public var hasNeighbours: Bool { canHaveChildren || parent != nil }

    /// The versions that a council can take up, and that the contracts of a chain of these versions accept in the
    /// genesis of another chain. The bounds appear in revert data, so they must never change.
    public static let versions: ClosedRange<UInt64> = 2...10
    /// The version that lists its features by name. Only a genesis can have it.
    public static let featureListVersion: UInt64 = 11

    /// The entry of `features` with this name, or nil if the chain does not have that feature.
    public func feature(named name: String) -> FeatureEntry? { features.first { $0.name == name } }

    /// The rules once `version` is taken up, on a chain whose genesis has this base fee.
    public func taking(up version: UInt64, baseFeeAtGenesis: UInt256) -> ChainRules {
        var rules = self
        if version >= 3, baseFeeAtGenesis.isZero { rules.hasFixedBaseFee = true }
        return rules
    }
}
