public import Chain
public import Consensus
public import Crypto
public import FaultProofs
public import Primitives
public import Validation

/// One live connection, numbered by the host; never used twice.
public typealias PeerNumber = UInt64

extension PeerNumber {
    /// The sender of a proof that came over JSON-RPC. No connection has this number.
    package static let rpcClient: PeerNumber = .max
}

/// What happens to a node.
public enum Event: Sendable {
    /// The host is up: begin.
    case started
    case peerUp(PeerNumber, key: NodePublicKey, isInbound: Bool)
    /// The peer is in this node's roster. It needs no proof of the token.
    case peerListed(PeerNumber)
    case peerDown(PeerNumber)
    case connectFailed(endpoint: String)
    /// We connected to this endpoint and found a peer there, which may call itself by another name.
    case reached(endpoint: String, PeerNumber)
    case received(Bytes, from: PeerNumber)
    /// What a frame held, where host and peer are one program: the simulator decodes a frame for all who get it.
    case heard(Message, from: PeerNumber)
    /// A sealed block has come another way than from a peer: the chain above this one had it shown.
    indirect case found(CertifiedBlock)
    /// Transactions were decoded, their senders recovered and their accounts read; nil for those that failed.
    case admitted([OfferedTransaction?], from: TransactionSource)
    indirect case validated(ValidationPurpose, block: Hash32, ValidationOutcome)
    /// nil: the block could not be built; the reason is in the host's log.
    indirect case built(ValidatedBlock?, height: Height, round: UInt64)
    case durable([VoteRecord])
    case signed(SignedVote)
    indirect case verified(FaultProof, from: PeerNumber?, ProofOutcome)
    /// One for each height of the query. Nil if the chain on disk does not reach it.
    indirect case headersRead(HeaderQuery, [CertifiedHeader?])
    indirect case examined(Proposal, ExaminationResult)
    /// nil: nobody can be convicted of what is wrong with the block.
    indirect case proved(block: Hash32, FaultProof?)
    /// A second connection proved a key that is connected already, or our own, and was turned away.
    ///
    /// - Parameter endpoint: Where it came from, or where it listens.
    case keyClash(NodePublicKey, endpoint: String)
    indirect case sidecar(SidecarEvent)
    case timer(NodeTimer)
    /// The disk refuses to take blocks or votes: say nothing more that others would rely on.
    case storageFailed(String)
    /// The node's operator has decided on a rollback, after which these cheat codes are pending.
    indirect case decided(Decision, restoring: [Override.Change] = [])
    /// The disk has gone back as it was told to (`Action.rollBack`): this is the last block there, and who was in the council.
    ///
    /// - Parameter served: `ReplayRecorder.servedRequests`.
    indirect case rolledBack(ChainHead, ProvenCouncils, served: Set<UInt64> = [])
    indirect case replay(ReplayEvent)
    /// At the start: what `Action.storeRequests` has stored in this era, if it has.
    indirect case requested([Hash32])
    /// Asks all peers for a response, which follows everything that they have sent before: see `Node.silentPeers`.
    case survey
    /// A barrier has found this node behind. On an idle chain, nothing else repeats a lost announcement.
    case foundBehind
    /// A barrier waits for links to these endpoints, whose nodes are known to be listening.
    case linksAwaited([String])
    /// The host has found that this peer's process is paused.
    case peerPaused(Address)
    /// Drops from a client or from the disk. All peers are asked to confirm.
    case dropped([TransactionDrop])
    /// While true, automine starts no block for the pool, and peers are not told of new transactions. Transactions that
    /// are sent at the same time then share a block.
    case coalescing(Bool)
    /// Overrides from a client or from the disk. All peers are asked to confirm, even if there are none.
    case overridden([Override])
    /// The computer's clock was set: it is so many Unix milliseconds now.
    /// The time includes `skew` milliseconds that were injected.
    case clockSet(UInt64, skew: Int64)
    /// Cheat codes have moved the clock of the tree's root chain by this many milliseconds.
    case rootClockOffset(Int64)
}

/// Who handed in a transaction.
public enum TransactionSource: Sendable, Hashable {
    /// A client, who waits for the answer under this ticket.
    case client(ticket: UInt64)
    /// Clients, before this node was started again.
    case journal
    /// The replay queue, which includes the transaction itself. The pool only shows it to clients.
    case preview
    case peer(PeerNumber)
}

public enum NodeTimer: Sendable, Hashable, CaseIterable {
    /// The current round has lasted long enough.
    case round
    /// The block period is over.
    case blockDue
    /// Transactions wait to be sent on.
    case gossip
    /// A large block has gone before the gossip of peers for long enough.
    case precedence
    /// Connections are looked after.
    case maintenance
    /// The access list of a block at fault was waited for long enough.
    case accessList
}

/// Why a block is executed.
public enum ValidationPurpose: Sendable, Hashable {
    /// It was proposed to this validator.
    case candidate
    /// It is sealed, and comes from a peer.
    case sealed(CommitCertificate)
}

public indirect enum ValidationOutcome: Sendable {
    case valid(ValidatedBlock)
    /// It breaks a rule.
    case invalid(BlockFault)
    /// Our own disk failed us: nobody's fault.
    case unreadable(String)
    /// The head had moved on before it was this block's turn.
    case stale
}

public enum ProofOutcome: Sendable, Hashable {
    case proven(ProvenFault)
    case refused(String)
}

public enum ExaminationResult: Sendable {
    case valid
    /// The proof is nil if the proposer's signature does not show the fault.
    case invalid(why: String, FaultProof?)
    case unreadable(String)
}
