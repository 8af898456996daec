public import Chain
public import Crypto
public import FaultProofs
public import Incidents
public import NodeAPI
public import Primitives
public import RPCServer
public import Ranger
public import ToolProfiles

/// Why the pool does not take a transaction.
///
/// `message` is in geth's words (`nonce too low`, `already known`, …): libraries match on them.
public struct TransactionRefusal: Error, Equatable, Sendable {
    public let message: String
    public let cause: ErrorCause?

    public init(_ message: String, cause: ErrorCause? = nil) {
        (self.message, self.cause) = (message, cause)
    }
}

/// One connection to another node.
public struct PeerReport: Sendable {
    /// The validator or ranger address that the peer's node key proves.
    public let node: Address
    /// That key; nil where it is not told.
    public var publicKey: NodePublicKey?
    /// Host and port of the other end.
    public let endpoint: String
    public let isCouncilLink: Bool
    public let isInbound: Bool
    /// The height that the peer last told of, if it did.
    public let headHeight: Height?

    public init(node: Address, endpoint: String, isCouncilLink: Bool, isInbound: Bool, headHeight: Height?) {
        (self.node, self.endpoint, self.isCouncilLink) = (node, endpoint, isCouncilLink)
        (self.isInbound, self.headHeight) = (isInbound, headHeight)
    }
}

/// How far a node that is catching up has come; nil where it is not.
public struct SyncReport: Sendable {
    public let startingHeight: Height
    public let currentHeight: Height
    public let highestHeight: Height
    public let timeLeft: Duration?

    public init(startingHeight: Height, currentHeight: Height, highestHeight: Height, timeLeft: Duration? = nil) {
        (self.startingHeight, self.currentHeight) = (startingHeight, currentHeight)
        (self.highestHeight, self.timeLeft) = (highestHeight, timeLeft)
    }
}

/// The running node: what is not in the sealed chain. Asynchronous, since it lives on its own event loop.
///
/// Every answer is a value of one moment; a node that shuts down answers nil or empty. What is told of the pool comes
/// once the chain's readers see the block after which it is so: a sealed transaction is never nowhere.
public protocol NodeService: Sendable {
    /// Gives transactions to the pool, in that order, and tells the fate of each.
    ///
    /// Several at once cost one hop to the node's event loop. Signatures are already checked.
    func submit(_ transactions: [SentTransaction]) async -> [Result<Hash32, TransactionRefusal>]

    /// Nil for a node that stores no sidecars.
    var sidecars: (any SidecarService)? { get }

    /// The nonce after the sender's last executable transaction in the pool; nil if none waits there.
    func pendingNonce(of sender: Address) async -> UInt64?

    /// A transaction that waits in the pool, or nil.
    func pendingTransaction(_ hash: Hash32) async -> SentTransaction?

    /// How many transactions wait in the pool.
    func poolCount() async -> PoolCount

    /// What waits in the pool, in ascending order of sender.
    ///
    /// - Parameter sender: Nil for all of them.
    func poolContent(of sender: Address?) async -> [PoolSenderReport]

    /// What the next block could be made of.
    ///
    /// - Parameters:
    ///   - known: The version of the pool that the caller has this of already.
    ///   - candidatesMax: No more transactions than this.
    func nextBlock(unlessAt known: UInt64?, candidatesMax: Int) async -> NextBlockReport

    /// The peers that are connected now.
    func peers() async -> [PeerReport]

    /// How far we are behind, or nil when we follow the head.
    func syncing() async -> SyncReport?

    /// Who seals the block at `height`, from 1 to the head's successor; nil where that is not known.
    func sealers(at height: Height) async -> Sealers?

    /// The blocks below `height` that changed the council.
    func councilHistory(before height: Height) async -> CouncilHistory

    /// What this node saw of the rounds at `height`; nil if it took no part or has forgotten.
    func rounds(at height: Height) async -> HeightSummary?

    /// The faults that this node has proven or accepted, oldest first, at most `limit` from `start` on.
    func faults(from start: Int, limit: Int) async -> [(position: Int, record: FaultRecord)]

    /// One fault with its proof, or nil.
    func fault(_ id: Hash32) async -> FaultRecord?

    /// Verifies a client's proof, and stores and gossips it if it shows something new.
    func submitFault(_ bundle: FaultBundle) async throws(RPCError) -> FaultRecord

    /// Returns once the pool has the transactions that peers had accepted at the time of the call, or after a timeout.
    func awaitGossip() async

    /// While this is on, automine starts no block for the transactions that are submitted.
    func setCoalescing(_ isOn: Bool) async

    /// What shows a fault to whoever knows the genesis alone: its proof, and how the council came about that it names.
    ///
    /// - Returns: A file for `verify-fault`: a `FaultBundle`, or the bare proof if it needs only the genesis.
    func evidence(of fault: FaultRecord) async -> Bytes

    /// What this node found when it executed the block at `height`.
    func verdict(at height: Height) async -> VerdictReport

    /// What a known fault means, in words; nil where there is no such fault.
    func explanation(of id: Hash32) async -> FaultExplanation?

    /// Whether this node is live. Agents poll it, so it must be cheap.
    func watchReport() async -> WatchReport

    /// Each validator's performance, in the council's order. It is computed from all recent seals.
    func scores() async -> [ValidatorScore]

    /// Those of discarded eras come first.
    func records(at height: Height) async -> [HeightRecord]

    /// How this node's watching stands.
    func rangerStatus() async -> RangerReport

    /// The last blocks that this node found against the rules, newest first.
    func badBlocks() async -> [BadBlockReport]

    /// What does not agree on a network that this node follows from outside: one JSON object each, oldest first, at most
    /// `limit` from `start` on. Nil where it is a node of its own network.
    func findings(from start: Int, limit: Int) async -> [Bytes]?
}

extension NodeService {
    public var sidecars: (any SidecarService)? { nil }

    public func submitFault(_ bundle: FaultBundle) async throws(RPCError) -> FaultRecord {
        throw .server("this node is not part of a Firetower network, so it takes no fault proofs")
    }

    /// For a node without peers.
    public func awaitGossip() async {}

    /// For a node without automine.
    public func setCoalescing(_ isOn: Bool) async {}

    /// For a chain without a council.
    public func scores() async -> [ValidatorScore] { [] }

    public func records(at height: Height) async -> [HeightRecord] { [] }

    /// What a node says that judges no blocks.
    public func badBlocks() async -> [BadBlockReport] { [] }

    /// What a node says that follows no other network.
    public func findings(from start: Int, limit: Int) async -> [Bytes]? { nil }

    /// That of a council which never changed.
    public func evidence(of fault: FaultRecord) async -> Bytes { fault.proof }

    /// That of a council which never changed.
    public func councilHistory(before height: Height) async -> CouncilHistory { .empty }
}
