public import Chain
public import Consensus
public import Crypto
import EVM
import FaultProofs
package import Primitives
public import Ranger
import Validation

/// One node without sockets, disk and clock: events in, actions out (architecture.md D13).
///
/// A validator at heights whose council its key is in, a ranger at others. The host and the simulator run this same
/// value.
/// Signatures are checked here, at the edge; `QBFT` sees only verified statements.
public struct Node<Scheme: SignatureScheme>: Sendable {
    /// Messages of the next height that wait until this one is sealed, for each validator.
    static var waitingPerValidatorMax: Int { 8 }
    /// Proposals refused by somebody that wait until this ranger has the block below them.
    static var suspectsMax: Int { 8 }

    let settings: NodeSettings
    package let scheme: Scheme
    package let address: Address

    public internal(set) var tail: ChainHead
    /// The councils of all heights up to that above the newest sealed block.
    public internal(set) var councils: ProvenCouncils
    public internal(set) var consensus: QBFT
    public internal(set) var pool: TransactionPool
    public internal(set) var ranger: RangerState
    var table: PeerTable
    var sync = SyncState()
    var waiting: [ConsensusMessage] = []
    /// Votes of heights whose council is not known yet.
    var unplaced: [SignedVote] = []
    /// Proofs about such heights.
    var unplacedProofs: [(proof: FaultProof, from: PeerNumber?)] = []
    /// Executed blocks of the current height.
    var candidates: [Hash32: ValidatedBlock] = [:]
    /// The proposals of the current height, by block, in case one has to be shown to rangers.
    var proposals: [Hash32: Proposal] = [:]
    var suspects: [Proposal] = []
    /// Those of them that are being executed.
    var executing: [Proposal] = []
    public internal(set) var badBlocks = BadBlocks()
    /// Votes that this event has put into the archive, and whether they are our own.
    var fresh: [(vote: SignedVote, isOwn: Bool)] = []
    /// Votes that are not on disk yet: until the next maintenance, or there are many.
    var unstored: [SignedVote] = []
    static var unstoredMax: Int { 1_024 }
    var forks: [ChainFork] = []
    var searches: [RivalSearch] = []
    /// A forked height of which new votes have come.
    var forkToRevise: Height?
    /// Whether it was said that this node goes no further.
    var hasStopped = false
    /// The sealed block that is being proven wrong.
    var indictment: Indictment?
    var accessLists = AccessListCache()
    var keyBook = KeyBook()
    /// A decided block of the current height whose body is not here yet.
    var decided: Verified<CommitCertificate>?
    /// Transactions to send on at the next gossip tick, and who sent each.
    var gossip: [(envelope: Bytes, from: PeerNumber?)] = []
    /// When the next batch of them may go.
    var gossipDue: Duration = .zero
    /// Nil unless a large block goes first.
    var postponed: PostponedGossip?
    /// The decisions by which the chain goes on, while the disk goes back for them.
    var continuing: Eras?
    /// What was to be taken in again meanwhile: it waits for the next era. No more than a journal holds.
    var heldBack: [Transaction] = []
    /// Why this node takes no part any more: its disk fails, or the sealed chain is not valid.
    public internal(set) var halted: String?
    /// The latest rounds of the latest heights, for whoever asks why one failed.
    public internal(set) var rounds: [RoundSummary] = []
    static var roundsMax: Int { 64 }

    /// Proofs that are told again to each new peer.
    var retold = RetoldProofs()
    /// What this node has found and not told yet; no more than the desk takes.
    var finds: [Find] = []

    var lateChanges = LateChanges()
    /// When clients' transactions are told again, and when queued ones are looked through.
    var reminderDue = Self.reminderPeriod
    var expiryDue = Self.expiryPeriod

    /// What a validator without its vote log knows again; nil where the log is whole.
    var recollection: Recollection?

    var now: Duration = .zero
    /// Unix milliseconds when `now` was zero, by the clock as it stands.
    var epoch: Int64
    var pace = BlockPace()
    var workPace = WorkPace()
    var out: [Action] = []

    public init(settings: NodeSettings, scheme: Scheme, memory: NodeMemory) {
        self.settings = settings
        self.scheme = scheme
        address = settings.publicKey.address
        tail = memory.tail
        councils = memory.councils ?? ProvenCouncils(settings.chain.genesis)
        let rules = settings.chain.genesis.rules
        let next = memory.tail.height + 1
        consensus = QBFT(
            identity: settings.publicKey.address,
            committee: councils.council(at: next).committee(
                at: next, parent: memory.tail.hash, sizeMax: rules.committeeSizeMax),
            chain: settings.chain.eras.identity, timeouts: settings.timeouts, restored: memory.votes,
            isSilent: memory.lacksVotes)
        epoch = Int64(clamping: settings.wallClockStart)
        pool = TransactionPool(rules: rules, limits: settings.pool)
        ranger = RangerState(desk: FaultDesk(known: memory.faults), seals: RecentSeals(memory.seals))
        table = PeerTable(bootstrap: settings.bootstrap)
        if let followed = memory.followed { ranger.follow(followed) }
        recallStandstill(memory)
        recall(memory.proofs)
        archiveGenuine(memory.archive)
        fresh = []
        if memory.lacksVotes, !isRanger || mayCouncilChange {
            recollection = Recollection(silentThrough: memory.silentThrough)
        }
    }

    /// Applies `event` and returns what the host must do, in this order.
    ///
    /// - Parameter now: Time since start. Nothing in here reads a clock.
    public mutating func handle(_ event: Event, at now: Duration) -> [Action] {
        self.now = max(self.now, now)
        guard continuing == nil || event.outlivesEra else { return [] }
        var source: PeerNumber?
        switch event {
        case .started: start()
        case .peerUp(let number, let key, let isInbound): peerUp(number, key: key, isInbound: isInbound)
        case .peerDown(let number): peerDown(number)
        case .connectFailed(let endpoint): notReached(endpoint)
        case .reached(let endpoint, let number): reached(endpoint, number)
        case .received(let frame, let number):
            source = number
            receive(frame, from: number)
        case .heard(let message, let number):
            source = number
            receive(message, from: number)
        case .admitted(let entries, let source): admitted(entries, from: source)
        case .validated(let purpose, let block, let outcome): validated(purpose, block: block, outcome)
        case .built(let block, let height, let round): built(block, height: height, round: round)
        case .durable(let records): perform(consensus.durable(records))
        case .signed(let vote): signed(vote)
        case .verified(let proof, let peer, let outcome): verified(proof, from: peer, outcome)
        case .proved(let block, let proof): proved(block, proof)
        case .keyClash(let key, let endpoint): keyClashed(key, at: endpoint)
        case .timer(let timer): fired(timer)
        case .storageFailed(let reason): halt(because: reason)
        case .found(let block): take(block)
        case .decided(let decision): decided(decision)
        case .survey: askForPeers(table.numbers)
        case .continued(let tail, let councils): continued(after: tail, councils)
        case .clockSet(let milliseconds): epoch = Int64(clamping: milliseconds) - self.now.milliseconds
        }
        handOnVotes(except: source)
        defer { out = [] }
        return out
    }

    mutating func start() {
        out.append(.setTimer(.maintenance, after: .zero))
        haltIfRulesAreUnknown()
        stopIfFrozen()
        beginHeight()
    }

    private mutating func fired(_ timer: NodeTimer) {
        switch timer {
        case .round: roundTimedOut()
        case .blockDue: perform(consensus.blockIsDue(restartTimer: false))
        case .gossip: flushGossip()
        case .precedence: endPrecedence()
        case .maintenance: maintain()
        case .accessList: prove(with: nil)
        }
    }

    // MARK: What everything else needs

    var genesis: Genesis { settings.chain.genesis }
    /// What the chain is above the head.
    var chain: ChainSpec { settings.chain.inForce(after: tail.extension) }
    package var rules: ChainRules { chain.rules }

    mutating func note(_ note: Note) {
        out.append(.note(note))
    }

    mutating func send(_ message: Message, to numbers: [PeerNumber]) {
        guard !numbers.isEmpty else { return }
        out.append(.send(message, to: numbers))
    }

    mutating func halt(because reason: String) {
        guard halted == nil else { return }
        halted = reason
        note(.halted(why: reason))
        out.append(.cancelTimer(.round))
        out.append(.cancelTimer(.blockDue))
    }

    /// What the pool has recovered of the signatures in a block.
    func senders(of block: Block) -> [Hash32: Address] {
        var known: [Hash32: Address] = [:]
        for transaction in block.transactions {
            guard let pooled = pool.transaction(transaction.hash) else { continue }
            known[transaction.hash] = pooled.sender
            transaction.adoptSigners(of: pooled.transaction)
        }
        return known
    }
}
