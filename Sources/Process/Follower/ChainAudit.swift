import Chain
import EVM
import Primitives
import Storage

/// Goes over the blocks of a chain one by one, and keeps what they lead to.
protocol ChainAudit {
    /// The height of the block that comes next.
    var next: Height { get }
    var tally: AuditTally { get }
    /// The first block after which the state is known; nil while blocks before it are followed by headers and seals alone.
    var firstState: Height? { get }
    /// How many blocks below the head may still be replaced by others.
    var depth: Height { get }

    /// Takes the next block if nothing is wrong with it.
    ///
    /// - Parameter concedes: Whether its seals are taken as they are, since its network built on it.
    /// - Returns: What it led to; nil where `isStopped`.
    /// - Throws: `.flawed` with what is wrong. Nothing has changed then.
    mutating func follow(
        _ prepared: PreparedBlock, conceding concedes: Bool
    ) throws(AuditFailure) -> BlockConsequences?

    /// Who sealed the next block, where they are enough; nil where nobody can be held to it.
    func quorum(of prepared: PreparedBlock) -> [Address]?

    /// What shows to others that `flaw` is one of `prepared`, the next block: a file for `verify-fault`. Nil where nothing
    /// does.
    func bundle(_ prepared: PreparedBlock, against flaw: BlockFlaw) throws(StorageError) -> Bytes?

    /// The likely cause, if `flaw` of the next block may be the auditor's mistake; nil if it is certain.
    ///
    /// - Parameter following: The timestamp of the block after it, if the node has one.
    func doubt(about prepared: PreparedBlock, _ flaw: BlockFlaw, following: UInt64?) throws(StorageError) -> String?

    /// The same for a next block that cannot be decoded.
    var doubtAboutEncoding: String? { get }

    /// What the audit has had to take on trust since its start, in sentences.
    var trusted: [String] { get }

    var unverified: UnverifiedBlocks? { get }

    var store: ForeignStore { get }
    /// What is needed to go on from the last block.
    var note: Bytes { get }
    /// Whether only headers and seals are followed: a sealed block led elsewhere, and with it all above it.
    var isStopped: Bool { get set }
}

extension ChainAudit {
    var trusted: [String] { [] }
    var unverified: UnverifiedBlocks? { nil }

    /// Leaves the state as it is after the last right block.
    mutating func stop() throws(StorageError) {
        try flush()
        isStopped = true
    }

    /// Writes what waits, with what is needed to go on from there.
    func flush() throws(StorageError) {
        if !isStopped { try store.flush(with: note) }
    }
}

/// What a block led to, as far as nodes can be asked about it.
struct BlockConsequences {
    /// One a transaction.
    let receipts: [Receipt]
    let changes: StateChanges
    /// One a transaction; empty if they are not known.
    var senders: [Address] = []
    /// Positions of transactions whose receipts differ from node to node: a party gets its private receipt.
    var privateReceipts: Set<Int> = []
}

/// Why a block was not taken.
enum AuditFailure: Error {
    case flawed(BlockFlaw)
    /// The network has taken up rules that this program does not know.
    case beyond(String)
    /// Our own disk is at fault, which says nothing of the block.
    case unreadable(StorageError)
}
