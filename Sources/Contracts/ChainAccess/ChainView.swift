public import Chain
public import FaultProofs
public import Primitives

/// Everything that an agent can read from a chain, and the one way to write to it.
///
/// `ChainClient` implements it over JSON-RPC and the simulator over simulated nodes, so both run the same agents.
public protocol ChainView: Sendable {
    var chainID: UInt64 { get }

    /// The number of the latest block.
    func height() async throws(ChainError) -> Height
    /// Nil if the chain has no such block.
    func summary(of block: BlockID) async throws(ChainError) -> BlockSummary?
    func summary(ofBlockWithHash hash: Hash32) async throws(ChainError) -> BlockSummary?
    func sealedBlock(at height: Height) async throws(ChainError) -> CertifiedBlock
    func genesis() async throws(ChainError) -> Genesis
    /// The council that seals `block`. With `.pending`, that of the next block.
    func council(sealing block: BlockID) async throws(ChainError) -> Council
    /// The signed recovery record that started the era of `block`. Nil in the era of the genesis.
    func recoveryRecord(at block: BlockID) async throws(ChainError) -> Decision?
    /// The proof of the invalid sealed block at which the node has stopped. Nil if it has not stopped for one.
    func haltProof() async throws(ChainError) -> FaultProof?

    func balance(of account: Address, at block: BlockID) async throws(ChainError) -> UInt256
    /// With `.pending`, it counts the account's consecutive transactions in the pool.
    func nonce(of account: Address, at block: BlockID) async throws(ChainError) -> UInt64
    func code(of account: Address, at block: BlockID) async throws(ChainError) -> Bytes
    func storage(of contract: Address, _ slots: [UInt256], at block: BlockID) async throws(ChainError) -> [UInt256]
    /// The trie nodes that prove these slots after block `height`, each once.
    func witness(of contract: Address, _ slots: [UInt256], at height: Height) async throws(ChainError) -> [Bytes]
    /// The return data of each call. The first call that reverts throws.
    func call(_ calls: [ContractCall], at block: BlockID) async throws(ChainError) -> [Bytes]
    /// One request, which a node may reject as too large. `readLogs` splits long ranges.
    func logs(matching query: LogQuery, in heights: ClosedRange<Height>) async throws(ChainError) -> [ChainLog]

    func fees() async throws(ChainError) -> FeeLevel
    /// The gas that `call` needs after the pending transactions. A call that would revert throws.
    func estimateGas(of call: ContractCall, from sender: Address) async throws(ChainError) -> Gas
    /// An account's nonces and the receipts of `transactions`, all from the same node. The receipts are read last, so a
    /// transaction that has a used nonce and no receipt was replaced, unless it is `unfinished`.
    func progress(of account: Address, transactions: [Hash32]) async throws(ChainError) -> AccountProgress
    /// Adds a transaction to a node's pool. After `.unavailable`, a node may or may not have it.
    func submit(_ transaction: Transaction) async throws(ChainError)
    /// Offers a transaction to other nodes than the one that has it. Those that do not take it are ignored.
    func rebroadcast(_ transaction: Transaction) async

    /// Whether the chain has halted or stalled, or else censors one of `senders`. Only `obstacle(for:)` calls this.
    func interference(with senders: [Address]) async -> InclusionObstacle?
    /// The account's transaction with the lowest nonce in the pool. Nil also if the view cannot read the pool.
    func firstPooled(of account: Address) async throws(ChainError) -> TransactionTerms?
}

/// A block by its position.
public enum BlockID: Hashable, Sendable {
    case latest
    /// The next block, with the transactions in the pool.
    case pending
    case height(Height)
}

/// The header fields that agents use.
public struct BlockSummary: Hashable, Sendable {
    public var height: Height
    public var hash: Hash32
    /// In Unix seconds.
    public var timestamp: UInt64
    public var gasLimit: Gas
    public var baseFee: UInt256
    /// Nil before Amsterdam.
    public var accessListHash: Hash32?

    /// How many items of a batch fit into one transaction, with a tenth of its gas for the rest.
    public func capacity(gasEach: Gas, countMax: Int) -> Int {
        max(1, min(countMax, Int(min(gasLimit, TransactionSender.gasMax) / 10 * 9 / gasEach)))
    }

    public init(
        height: Height, hash: Hash32, timestamp: UInt64, gasLimit: Gas, baseFee: UInt256, accessListHash: Hash32? = nil
    ) {
        (self.height, self.hash, self.timestamp) = (height, hash, timestamp)
        (self.gasLimit, self.baseFee) = (gasLimit, baseFee)
        self.accessListHash = accessListHash
    }
}

/// A call or a transaction, without sender, nonce and fees.
public struct ContractCall: Hashable, Sendable {
    /// Nil creates a contract.
    public var to: Address?
    public var data: Bytes
    /// In peb.
    public var value: UInt256

    public init(to: Address?, data: Bytes = [], value: UInt256 = 0) {
        (self.to, self.data, self.value) = (to, data, value)
    }
}

/// Selects logs.
public struct LogQuery: Hashable, Sendable {
    /// Nil matches any contract.
    public let contract: Address?
    /// The accepted values at each position. An empty list accepts any.
    public let topics: [[Hash32]]

    public init(contract: Address?, topics: [[Hash32]]) { (self.contract, self.topics) = (contract, topics) }

    public func matches(_ log: Log) -> Bool {
        (contract ?? log.address) == log.address && topics.count <= log.topics.count
            && zip(topics, log.topics).allSatisfy { $0.isEmpty || $0.contains($1) }
    }
}

/// A log with its place in the chain.
public struct ChainLog: Hashable, Sendable {
    public var log: Log
    public var height: Height
    public var transaction: Hash32

    public var address: Address { log.address }
    public var topics: [Hash32] { log.topics }
    public var data: Bytes { log.data }

    public init(_ log: Log, height: Height, transaction: Hash32) {
        (self.log, self.height, self.transaction) = (log, height, transaction)
    }
}

/// The receipt of a transaction in a block.
public struct ChainReceipt: Hashable, Sendable {
    public var transaction: Hash32
    public var height: Height
    public var succeeded: Bool
    public var gasUsed: Gas
    /// In peb per gas.
    public var gasPrice: UInt256
    /// The contract that the transaction created, if it has no recipient.
    public var createdContract: Address?
    public var logs: [Log]

    public init(
        transaction: Hash32, height: Height, succeeded: Bool, gasUsed: Gas, gasPrice: UInt256,
        createdContract: Address?, logs: [Log]
    ) {
        (self.transaction, self.height, self.succeeded) = (transaction, height, succeeded)
        (self.gasUsed, self.gasPrice, self.createdContract, self.logs) = (gasUsed, gasPrice, createdContract, logs)
    }
}

/// The price of gas in the next block, in peb.
public struct FeeLevel: Hashable, Sendable {
    public let baseFee: UInt256
    /// The base fee plus the tip that other transactions pay.
    public let suggestedPrice: UInt256
    /// Whether the chain is before London, and so refuses EIP-1559 transactions.
    public var isLegacy: Bool = false

    public init(baseFee: UInt256, suggestedPrice: UInt256) {
        (self.baseFee, self.suggestedPrice) = (baseFee, suggestedPrice)
    }
}

/// How far one node has come with an account's transactions.
public struct AccountProgress: Hashable, Sendable {
    /// The number of rollbacks of the chain.
    public let era: UInt64
    public let head: Height
    /// The number of the account's transactions in blocks.
    public let nonce: UInt64
    /// The same, plus its consecutive transactions in the pool.
    public let pendingNonce: UInt64
    public let receipts: [ChainReceipt]
    /// Transactions that the node knows without a receipt. The shards' router has one only once all effects have arrived.
    public var unfinished: [Hash32] = []

    public init(era: UInt64, head: Height, nonce: UInt64, pendingNonce: UInt64, receipts: [ChainReceipt]) {
        (self.era, self.head, self.nonce) = (era, head, nonce)
        (self.pendingNonce, self.receipts) = (pendingNonce, receipts)
    }
}
