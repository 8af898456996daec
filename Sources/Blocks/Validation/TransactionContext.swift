public import EVM
public import Primitives

/// Where a transaction runs: its block, and what the transactions before it have left of that.
public struct TransactionContext: Sendable {
    public var block: BlockEnvironment
    public var policy: TransactionPolicy
    public var natives: NativeContracts
    /// Gas that the transactions before have not used.
    public var gasLeft: Gas
    /// The same for new state, which has a limit of its own from Amsterdam on (EIP-8037).
    public var stateGasLeft: Gas
    /// Blob gas that they have not used (EIP-4844).
    public var blobGasLeft: Gas
    /// The transaction's position in the block, which a fault names.
    public var index: Int
    /// Precompiled contracts that stand elsewhere than the fork says; none in any block.
    public var precompileMoves: PrecompileMoves
    /// Whether transfers of value are in the effects' logs too; they are not in any block.
    public var logsTransfers: Bool
    /// Rules against the state that it need not keep. None in any block; but clients ask what a contract would do if it
    /// could send.
    ///
    /// Without `.balance` a sender who has too little ends with nothing, while the recipient gets all. Without `.nonce`
    /// its nonce becomes the greater of its own and the transaction's plus one.
    public var exemptions: Set<BlockRule>
    /// Whom contracts are told to pay for a call that nobody has signed; nil in any block.
    public var supposedFeePayer: Address?

    public init(
        in block: BlockEnvironment, policy: TransactionPolicy, natives: NativeContracts = .none, gasLeft: Gas,
        stateGasLeft: Gas = .max, blobGasLeft: Gas = 0, index: Int = 0, precompileMoves: PrecompileMoves = .none,
        logsTransfers: Bool = false,
        exemptions: Set<BlockRule> = []
    ) {
        self.block = block
        self.policy = policy
        self.natives = natives
        self.gasLeft = gasLeft
        self.stateGasLeft = stateGasLeft
        self.blobGasLeft = blobGasLeft
        self.index = index
        self.precompileMoves = precompileMoves
        self.logsTransfers = logsTransfers
        self.exemptions = exemptions
    }
}

/// What came of a transaction. What it returned is in the machine's output.
public struct TransactionOutcome: Sendable {
    public let status: Outcome.Status
    /// What the sender paid for: execution less refunds, or the floor.
    public let gasUsed: Gas
    /// The same before anything was given back: a lower limit than this cannot do.
    public let peakGasUsed: Gas
    /// What counts against the block's gas limit (`BlockGas`). Before Amsterdam these are `gasUsed` and zero.
    public let executionGasUsed: Gas
    public package(set) var stateGasUsed: Gas
    public let blobGasUsed: Gas
    /// The contract that a successful creation made.
    public let created: Address?
    /// What it read and wrote, and the logs it left.
    public package(set) var effects: TransactionEffects

    public var succeeded: Bool { status == .success }
}
