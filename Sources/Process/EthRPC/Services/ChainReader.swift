public import Calls
public import Chain
import EVM
public import EthereumChain
public import Primitives
public import RPCServer
public import Validation

/// Where a transaction was included.
public struct TransactionLocation: Sendable {
    public let height: Height
    public let index: Int
    /// Nil unless the reader had to decode the transaction to find it.
    public let transaction: Transaction?

    public init(height: Height, index: Int, transaction: Transaction? = nil) {
        (self.height, self.index, self.transaction) = (height, index, transaction)
    }
}

/// What a block says about one of its transactions.
public struct BlockEntry: Sendable {
    let header: EthereumHeader
    let blockHash: Hash32
    let sender: Address
    let receipt: PlacedReceipt

    public init(header: EthereumHeader, blockHash: Hash32, sender: Address, receipt: PlacedReceipt) {
        (self.header, self.blockHash, self.sender, self.receipt) = (header, blockHash, sender, receipt)
    }
}

/// The Merkle proof of one account and some of its slots (EIP-1186).
public struct AccountProof: Sendable {
    public struct Slot: Sendable {
        public let value: UInt256
        public let proof: [Bytes]

        public init(value: UInt256, proof: [Bytes]) {
            (self.value, self.proof) = (value, proof)
        }
    }

    /// What the account trie holds at the address; nil where the proof shows absence.
    public let leaf: AccountLeaf?
    /// The trie nodes from the root down.
    public let nodes: [Bytes]
    /// One for each slot that was asked for, in that order.
    public let slots: [Slot]

    public init(leaf: AccountLeaf?, nodes: [Bytes], slots: [Slot]) {
        (self.leaf, self.nodes, self.slots) = (leaf, nodes, slots)
    }
}

/// The sealed chain: blocks, receipts and any past state.
///
/// Called from RPC worker threads, several at a time; blocking is allowed everywhere but in `headHeight`.
public protocol ChainReader: StateHistory {
    /// The height of the last sealed block. Called on the event loop: must come from memory.
    var headHeight: Height { get }

    /// The first block after which the state is known.
    var oldestState: Height { get }

    /// The first block whose receipts are known.
    var oldestReceipts: Height { get }

    /// The lowest or the highest block in `range` that may have transactions. Nil if all are known to be empty.
    func heightWithTransactions(in range: ClosedRange<Height>, isLowest: Bool) throws(ChainReadError) -> Height?

    /// Whether `heightsWithLogs` is available.
    var hasLogIndex: Bool { get }

    /// The lowest `countMax` heights in `range` with a log of one of `addresses`, or with any log if none is given.
    func heightsWithLogs(of addresses: [Address], in range: ClosedRange<Height>, countMax: Int) throws(ChainReadError)
        -> [Height]

    /// The first block that the index by address covers.
    var oldestIndexed: Height { get }

    /// Reads the index by address.
    func entries(_ query: AddressQuery) throws(ChainReadError) -> [AddressEntry]

    /// What the index by address has of one block, in no order.
    func entries(at height: Height) throws(ChainReadError) -> [AddressEntry]

    /// How often the chain has gone back since this node started. From memory, as `headHeight`.
    var rollbacks: RollbackHistory { get }

    /// Changes whenever the pending overrides do. From memory, as `headHeight`.
    var overrideVersion: Int { get }

    /// The same chain with the state exactly as its blocks have sealed it.
    var withoutOverrides: any ChainReader { get }

    /// The overrides that the state at `height` includes: those of the next block, or the pending ones at the head.
    func overrides(above height: Height) throws(ChainReadError) -> [Override]

    /// The heights of the run of derived blocks that `height` is in; nil for a sealed block.
    func emptyRun(at height: Height) throws(ChainReadError) -> ClosedRange<Height>?

    /// The block at that height as Ethereum has it, or nil above the head.
    func block(at height: Height) throws(ChainReadError) -> EthereumBlock?

    /// The height of the sealed block with that hash, or nil.
    func height(ofBlock hash: Hash32) throws(ChainReadError) -> Height?

    /// The seals of the block at that height; nil for genesis and above the head.
    func certificate(at height: Height) throws(ChainReadError) -> CommitCertificate?

    /// The encoding of the block at that height with what is not Ethereum's of it: its extension and its certificate. Nil
    /// for genesis, above the head, and on a chain that has no such blocks.
    func encodedSealedBlock(at height: Height) throws(ChainReadError) -> Bytes?

    /// The time of the block at that height in milliseconds since 1970; nil where only its header's seconds are known.
    func milliseconds(at height: Height) throws(ChainReadError) -> UInt64?

    /// The cheat codes that the block at that height applies.
    func overrides(at height: Height) throws(ChainReadError) -> [Override]

    /// One receipt for each transaction of the block; nil above the head.
    func receipts(at height: Height) throws(ChainReadError) -> [Receipt]?

    /// Who signed each of the block's transactions, in order.
    func senders(of block: EthereumBlock) throws(ChainReadError) -> [Address]

    /// Where the transaction with that hash, or that `senderHash`, stands, or nil.
    func location(ofTransaction hash: Hash32) throws(ChainReadError) -> TransactionLocation?

    /// Reads one entry of a block without decoding the others. Nil if the caller should read the whole block instead.
    func entry(at location: TransactionLocation) throws(ChainReadError) -> BlockEntry?

    /// The same for the logs of a block that `isWanted` accepts.
    func logs(at height: Height, where isWanted: @Sendable (Log) -> Bool) throws(ChainReadError)
        -> (blockHash: Hash32, logs: [IndexedLog])?

    /// Every slot of the account that may hold something in the state at `height`, each once, in no order.
    ///
    /// - Throws: `.notRetained` where there are more than `countMax`.
    func slots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256]

    /// Whether the account has the storage of a fork's origin besides its `slots`.
    func inheritsStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool

    /// Every account that may exist in the state at `height`, each once, in no order.
    ///
    /// - Throws: `.notRetained` if there are more than `countMax`.
    func addresses(at height: Height, countMax: Int) throws(ChainReadError) -> [Address]

    /// The Merkle proof of the account and slots against the state root at `height`.
    func proof(
        of address: Address, slots: [UInt256], at height: Height
    ) throws(ChainReadError) -> AccountProof

    /// The same proof of the state with `overrides(above:)`. If there are any, no header contains its root.
    ///
    /// - Parameter writes: Further changes to that state, which are those of a pending block.
    func proofWithOverrides(of address: Address, slots: [UInt256], at height: Height, after writes: StateWrites?)
        throws(ChainReadError) -> AccountProof

    /// Like `code`, for a hash that no account may have. Nil if this node has no such code.
    func knownCode(_ hash: Hash32) throws(ChainReadError) -> Bytes?

    /// What it takes to execute the block at that height without the rest of the state; nil for genesis and above the
    /// head.
    func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness?

    /// Executes the block at that height again, and returns its access list. Nil if there is none to execute.
    func accessList(ofBlockAt height: Height) throws(ChainReadError) -> BlockAccessList?
}

extension ChainReader {
    /// What a reader of an Ethereum chain says.
    public func encodedSealedBlock(at height: Height) throws(ChainReadError) -> Bytes? { nil }

    /// The same.
    public func milliseconds(at height: Height) throws(ChainReadError) -> UInt64? { nil }

    public func overrides(at height: Height) throws(ChainReadError) -> [Override] { [] }

    /// What a reader of a chain says that never goes back.
    public var rollbacks: RollbackHistory { RollbackHistory() }

    public func entry(at location: TransactionLocation) throws(ChainReadError) -> BlockEntry? { nil }

    public func logs(at height: Height, where isWanted: @Sendable (Log) -> Bool) throws(ChainReadError)
        -> (blockHash: Hash32, logs: [IndexedLog])?
    { nil }

    public var overrideVersion: Int { 0 }
    public var withoutOverrides: any ChainReader { self }
    public func overrides(above height: Height) throws(ChainReadError) -> [Override] { [] }
    public func emptyRun(at height: Height) throws(ChainReadError) -> ClosedRange<Height>? { nil }

    public func proofWithOverrides(
        of address: Address, slots: [UInt256], at height: Height, after writes: StateWrites?
    ) throws(ChainReadError) -> AccountProof {
        guard writes == nil else { throw .notRetained("proofs are not available for the pending state") }
        return try proof(of: address, slots: slots, at: height)
    }

    public func knownCode(_ hash: Hash32) throws(ChainReadError) -> Bytes? { try code(hash) }

    /// If `header` is that of a derived block, the last height of its run.
    package func runEnd(_ header: EthereumHeader) throws(ChainReadError) -> Height? {
        header.extraData.isEmpty ? try emptyRun(at: header.number)?.upperBound : nil
    }

    /// The state after every block is known.
    public var oldestState: Height { 0 }

    /// A block's receipts come from executing it on the state before.
    public var oldestReceipts: Height { oldestState == 0 ? 0 : oldestState + 1 }

    public func heightWithTransactions(in range: ClosedRange<Height>, isLowest: Bool) throws(ChainReadError) -> Height?
    {
        isLowest ? range.lowerBound : range.upperBound
    }

    public var hasLogIndex: Bool { false }

    public func heightsWithLogs(of addresses: [Address], in range: ClosedRange<Height>, countMax: Int)
        throws(ChainReadError) -> [Height]
    {
        throw .notRetained("this chain has no log index")
    }

    public var oldestIndexed: Height { oldestReceipts }

    public func entries(_ query: AddressQuery) throws(ChainReadError) -> [AddressEntry] {
        throw .notRetained("this chain has no index by address")
    }

    public func entries(at height: Height) throws(ChainReadError) -> [AddressEntry] { [.unknownChanges(at: height)] }

    public func inheritsStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool { false }

    /// What a reader says that knows slots only by their numbers.
    public func slots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256] {
        throw .notRetained("the storage slots of an account cannot be listed")
    }

    public func addresses(at height: Height, countMax: Int) throws(ChainReadError) -> [Address] {
        throw .notRetained("the accounts of this chain cannot be listed")
    }

    /// What a reader without tries says.
    public func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness? {
        throw .notRetained("the state tries before block \(height) are not available")
    }

    /// What a reader says that cannot execute blocks.
    public func accessList(ofBlockAt height: Height) throws(ChainReadError) -> BlockAccessList? {
        throw .notRetained("the access list of block \(height) is not available")
    }

    /// Recovers every sender anew: 49 µs each. A reader that remembers them answers faster.
    public func senders(of block: EthereumBlock) throws(ChainReadError) -> [Address] {
        var senders: [Address] = []
        senders.reserveCapacity(block.transactions.count)
        for transaction in block.transactions {
            do {
                senders.append(try transaction.recoverSender())
            } catch {
                throw .unreadable("cannot recover the sender of sealed transaction \(transaction.hash): \(error)")
            }
        }
        return senders
    }
}
