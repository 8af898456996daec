public import Primitives

/// What code can see of the block it runs in.
public struct BlockEnvironment: Hashable, Sendable {
    public var fork: Fork
    public var chainID: UInt64
    public var number: Height
    /// Seconds since 1970.
    public var timestamp: UInt64
    /// The account that is paid the tips (COINBASE).
    public var beneficiary: Address
    public var gasLimit: Gas
    /// Peb per gas.
    public var baseFeePerGas: UInt256
    /// EIP-4399
    public var prevRandao: Hash32
    /// Peb per blob gas (EIP-7516). It is 1 where there are no blobs.
    public var blobBaseFee: UInt256
    /// The longest code of a contract (EIP-170, EIP-7954). Some permissioned networks allow more.
    public var codeBytesMax: Int
    /// The slot of the beacon chain (EIP-7843).
    public var slotNumber: UInt64 = 0

    /// The initcode limit of a network on which it does not follow the code size limit.
    public var fixedInitCodeBytesMax: Int?
    /// The account that receives the tips, if it is not the one that COINBASE returns.
    public var feeRecipient: Address?
    /// Set on networks whose client skips a transfer of zero; nil on Ethereum, where it touches the recipient.
    public var skippedTransfers: SkippedTransfers?

    /// What NUMBER and BLOCKHASH add to a height, modulo 2⁶⁴. Only a fork of Arbitrum has one.
    package var numberOffset: UInt64 = 0
    /// The contract for which NUMBER has no offset, because it stores block hashes by their real heights.
    package var historyContract: Address?

    /// The longest initcode (EIP-3860).
    public var initCodeBytesMax: Int { fixedInitCodeBytesMax ?? 2 * codeBytesMax }

    public init(
        fork: Fork = .osaka, chainID: UInt64, number: Height, timestamp: UInt64, beneficiary: Address, gasLimit: Gas,
        baseFeePerGas: UInt256, prevRandao: Hash32, blobBaseFee: UInt256 = 1
    ) {
        self.fork = fork
        self.chainID = chainID
        self.number = number
        self.timestamp = timestamp
        self.beneficiary = beneficiary
        self.gasLimit = gasLimit
        self.baseFeePerGas = baseFeePerGas
        self.prevRandao = prevRandao
        self.blobBaseFee = blobBaseFee
        codeBytesMax = fork >= .amsterdam ? 65_536 : 24_576
    }
}

/// All that code can see beside the state: the block, the transaction, and the native contracts of the chain.
public struct Environment: Sendable {
    public var block: BlockEnvironment
    /// Who signed the transaction (ORIGIN).
    public var origin: Address
    /// Peb per gas that the sender pays (GASPRICE).
    public var gasPrice: UInt256
    /// EIP-4844
    public var blobHashes: [Hash32]
    public var natives: NativeContracts
    /// Precompiled contracts that stand elsewhere than the fork says.
    public var precompileMoves: PrecompileMoves
    /// Whether every transfer of value leaves a log (`LogRecord.isTransfer`), which no block has. It has no
    /// effect from Amsterdam on, where transfers leave real logs.
    public var logsTransfers: Bool
    /// Who pays the fee, or a share of it, where that is not `origin` alone.
    public var feePayer: Address?
    /// On a shard: the transaction that has caused this execution, which may have started on another shard.
    public var shardTransaction: Hash32?
    /// False on a shard, which cannot know whether an account of another shard exists.
    package var chargesNewAccounts: Bool = true
    /// Where BLOCKHASH reads, if `block.number` counts the blocks of another chain.
    package var blockHashCell: (@Sendable (Height) -> (contract: Address, slot: UInt256))?

    public init(
        block: BlockEnvironment, origin: Address, gasPrice: UInt256 = 0, blobHashes: [Hash32] = [],
        natives: NativeContracts = .none, precompileMoves: PrecompileMoves = .none, logsTransfers: Bool = false
    ) {
        self.block = block
        self.origin = origin
        self.gasPrice = gasPrice
        self.blobHashes = blobHashes
        self.natives = natives
        self.precompileMoves = precompileMoves
        self.logsTransfers = logsTransfers
    }
}
