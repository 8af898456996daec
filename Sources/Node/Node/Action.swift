public import Chain
public import Consensus
public import EVM
public import FaultProofs
public import Primitives
public import Ranger
public import Validation

/// What the host does for a node, in the order given.
public enum Action: Sendable {
    /// Encode once, send to each.
    case send(Message, to: [PeerNumber])
    /// Send once clients can read every block that was appended before.
    case sendOnceStored(Message, to: PeerNumber)
    /// Show these new pending overrides to clients, and keep them for a restart.
    case keepOverrides([Override])
    /// The overrides or drops with these ids are void or refused. Stop showing and keeping them.
    case discardOverrides(Set<UInt64>)
    /// Keep these for a restart.
    case keepDrops([TransactionDrop])
    /// As `sendOnceStored`, and only once the drops are on the medium too.
    case sendOnceSynced(Message, to: PeerNumber)
    case connect(endpoint: String)
    case disconnect(PeerNumber, because: String)
    /// Decode, recover, read the sender's account; answer with `.admitted`.
    case admit([Bytes], from: PeerNumber)
    case reply(ticket: UInt64, Result<Hash32, PoolRefusal>)
    /// Tell whoever watches that these wait in the pool and could run now; queued ones are told of once they could.
    case announce([SentTransaction])
    /// Execute on the state of the head; answer with `.validated`.
    indirect case validate(ValidationRequest)
    /// Build on the state of the head; answer with `.built`.
    indirect case build(BuildRequest, round: UInt64, by: any BlockExecutor)
    /// Write these and sync; answer with `.durable` afterwards, never before.
    case persist([VoteRecord])
    /// Add these to the vote log before any later `.persist`, and trust it from then on: what was lost is known again.
    case restoreVotes([VoteRecord])
    /// Remember, for a restart before that, through which height lost votes may stand.
    case keepSilent(through: Height)
    /// Sign; answer with `.signed`.
    case sign(Vote)
    /// Sign, and send as `EvidenceMessage.attestation` before any later message.
    indirect case attest(BlobStatement, to: [PeerNumber])
    /// Make this block the head. It is executed before any later `.validate` or `.build`.
    indirect case append(SealedBlock)
    /// Keep this sealed block beside the chain: it lies at or above a block proven wrong.
    indirect case follow(CertifiedBlock)
    /// Send up to `count` sealed blocks from `from` on.
    case serveBlocks(from: Height, count: UInt64, to: PeerNumber)
    /// Read the sealed headers at these heights, after the blocks that were appended so far; answer with `.headersRead`.
    indirect case readHeaders(HeaderQuery)
    /// Check a fault proof; answer with `.verified`.
    ///
    /// - Parameter history: To be used in place of the councils that this node knows.
    indirect case verify(FaultProof, from: PeerNumber?, history: CouncilHistory? = nil)
    /// Check a signed proposal on the state before its height, which may be in the past; answer with `.examined`.
    indirect case examine(ExaminationRequest)
    /// Prove what is wrong with a sealed block, on the state of the head; answer with `.proved`.
    indirect case prove(ProofRequest)
    /// Keep these votes for the day on which one of them convicts somebody.
    case archive([SignedVote])
    /// These genuine votes are news to this node: for whoever watches the council at work.
    case heard([SignedVote])
    /// Keep a verified proof, and make it known to whoever asks.
    ///
    /// - Parameter isOwn: Whether this node has found the fault by itself.
    indirect case record(FaultProof, ProvenFault, isOwn: Bool)
    /// Delete a repetition that has made room for the proof recorded before.
    case dropProof(Hash32)
    /// Replace the stored record of a faulty height. Nil deletes it.
    indirect case storeRecord(HeightRecord.Key, HeightRecord?)
    /// Go back on disk to the last block that the chain shares with these decisions, and begin the vote log anew; answer
    /// with `.rolledBack`. The same write fills the replay queue. Whatever was asked before needs no answer.
    case rollBack(by: Eras)
    /// Replace the stored `Event.requested` of this era, before the next block is appended.
    indirect case storeRequests([Hash32])
    indirect case replay(ReplayAction)
    indirect case sidecar(SidecarAction)
    /// Replace the timer of this kind.
    case setTimer(NodeTimer, after: Duration)
    case cancelTimer(NodeTimer)
    /// Something people want to know.
    indirect case note(Note)
}

public struct ValidationRequest: Sendable {
    public let block: Block
    public let ancestry: Ancestry
    public let bound: RoundBound
    public let purpose: ValidationPurpose
    /// Senders that this node has recovered before, by transaction hash.
    public var senders: [Hash32: Address]
    /// Those of the sealed block that will be asked for next, whose senders can be recovered meanwhile.
    public var upcoming: [Transaction] = []
    public var executor: any BlockExecutor = RuleExecutor()
}

public struct ExaminationRequest: Sendable {
    public let proposal: Proposal
    let council: Council
    /// Whether this node has accepted a block with that hash.
    let isKnown: Bool
    /// Those in which it was proposed.
    let eras: Eras

    public var parentHeight: Height { proposal.vote.vote.height - 1 }
}

public struct ProofRequest: Sendable {
    public let block: Block
    public let ancestry: Ancestry
    public let accusation: Accusation
    /// What the block's transactions touched, by the list that its extension commits to; nil where nobody had it.
    public let accessList: BlockAccessList?
}

/// What goes to the log, as data: the host chooses words and level.
public enum Note: Sendable, Hashable {
    case sealed(height: Height, round: UInt64, block: Hash32, transactions: Int)
    case contractSaid(ContractRemark, height: Height)
    case roundChanged(height: Height, round: UInt64, why: String)
    case proposalRefused(height: Height, round: UInt64, proposer: Address, why: String)
    case conflict(Conflict)
    case fault(id: Hash32, ProvenFault)
    case proofRefused(id: Hash32, why: String)
    /// A peer has sent an invalid fault proof.
    case falseReport(from: Address)
    case blockRefused(height: Height, why: String)
    /// A peer has offered a block without a quorum of valid seals.
    case sealsRejected(height: Height, from: Address, why: String)
    /// The vote log ended in a torn record, which was cut off.
    case voteLogRepaired(bytes: Int)
    case peerUp(name: String, address: Address)
    case peerDown(name: String)
    case peerPenalised(address: Address, why: String)
    case syncing(from: Height, to: Height)
    /// The vote log is gone: this validator keeps silent until it knows what it has signed.
    case votesLost
    /// It knows that again, and votes from `height` on.
    case votesAgain(height: Height, recalled: Int)
    case halted(why: String)
    /// The chain goes on from a block of its past.
    case rolledBack(height: Height, era: UInt64)
    /// The chain itself is at fault: this node trusts nothing above `head`.
    case stopped(at: Height, Standstill)
    /// One node key is used at two addresses: two processes hold it, or somebody moved.
    case keyClash(address: Address, first: String, second: String)
    /// A quorum of validators has received an override of this block from no node.
    case unrequestedOverride(height: Height, String)
    case blobs(BlobNote)
    /// What somebody around the node wants said.
    case remark(String)
}
