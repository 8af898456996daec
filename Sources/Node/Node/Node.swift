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
///
/// Each field owns one part of the state and keeps that part's limits and invariants. The extensions coordinate the
/// fields and emit the actions.
public struct Node<Scheme: SignatureScheme>: Sendable {
    let settings: NodeSettings
    package let scheme: Scheme

    public internal(set) var tail: ChainHead
    /// The councils of all heights up to that above the newest sealed block.
    public internal(set) var councils: ProvenCouncils
    public internal(set) var consensus: QBFT
    public internal(set) var ranger: RangerState
    var buffer = ConsensusBuffer()
    var mempool: Mempool
    var overrides: PendingOverrides
    var overrideGossip = OverrideGossip()
    var replay: ReplayState = .init()
    var table: PeerTable
    var sidecars: SidecarState
    var sync = SyncState()
    var voteQueue = VoteQueue()
    var proofQueue = ProofQueue()
    var forks = ForkTracker()
    var faultyHeights: FaultyHeights = .init()
    /// Of the latest heights, in the order of their keys.
    public internal(set) var heightTimes: [HeightTimes] = []
    var gasBudget: GasBudget = .init()
    var inclusion: InclusionTrials = .init()
    private var tornVoteBytes: Int = 0
    var investigations = BlockInvestigations()
    var suspects: SuspectProposals = SuspectProposals()
    var previousEra: PreviousEra?
    var overrideReports: OverrideReports = OverrideReports()
    var clientRequests: ClientRequests = .init()
    /// What a validator without its vote log knows again; nil where the log is whole.
    var recollection: Recollection?
    var runState = RunState()
    var time: NodeTime
    /// On a fork: the version of the pool from which the last block could take nothing, because the origin has failed.
    var unreadablePool: UInt64?
    var rootClock: RootClock = RootClock()
    /// What the current event has caused so far.
    private var actions: [Action] = []

    public init(settings: NodeSettings, scheme: Scheme, memory: NodeMemory) {
        self.settings = settings
        self.scheme = scheme
        tail = memory.tail
        councils = memory.councils ?? ProvenCouncils(settings.chain.genesis)
        let rules = settings.chain.genesis.rules
        let next = memory.tail.height + 1
        consensus = QBFT(
            identity: settings.publicKey.address,
            committee: councils.council(at: next).committee(
                at: next, parent: memory.tail.hash, sizeMax: rules.committeeSizeMax),
            chain: settings.chain.eras.identity, timeouts: settings.timeouts, restored: memory.votes,
            isSilent: memory.lacksVotes || memory.hasUnverifiedVotes)
        time = NodeTime(wallClockStart: settings.wallClockStart)
        mempool = Mempool(rules: rules, limits: settings.pool)
        overrides = PendingOverrides(head: memory.tail.height)
        ranger = RangerState(seals: RecentSeals(memory.seals))
        table = PeerTable(bootstrap: settings.bootstrap, own: settings.listen)
        sidecars = SidecarState(index: SidecarIndex(memory.sidecars))
        if let followed = memory.followed { ranger.follow(followed, at: .zero) }
        for (earlier, later) in zip(memory.seals, memory.seals.dropFirst().map(\.height) + [next]) {
            ranger.archive.skip(after: earlier.height, before: later)
        }
        recallStandstill(memory)
        restoreFaults(from: memory)
        for record in memory.heightRecords { faultyHeights.records[record.key] = record }
        recall(memory.proofs)
        tornVoteBytes = memory.tornVoteBytes
        archiveGenuine(memory.archive)
        // These votes come from the disk, so they are neither stored nor relayed again.
        _ = voteQueue.takeArchived()
        // The disk lacks the latest of them, so they do not show who was silent.
        ranger.participation = ParticipationLog()
        // Nor did they arrive now.
        heightTimes = []
        if !isRanger || mayCouncilChange { recollection = Recollection(memory) }
    }

    /// Applies `event` and returns what the host must do, in this order.
    ///
    /// - Parameter now: Time since start. Nothing in here reads a clock.
    public mutating func handle(_ event: Event, at now: Duration) -> [Action] {
        time.advance(to: now)
        guard !runState.isRollingBack || event.outlivesEra else { return [] }
        var source: PeerNumber?
        switch event {
        case .started: start()
        case .peerUp(let number, let key, let isInbound): peerUp(number, key: key, isInbound: isInbound)
        case .peerListed(let number): authorize(number)
        case .peerDown(let number): peerDown(number)
        case .connectFailed(let endpoint): notReached(endpoint)
        case .reached(let endpoint, let number): reached(endpoint, number)
        case .received(let frame, let number):
            source = number
            receive(frame, from: number)
        case .heard(let message, let number):
            source = number
            receive(message, from: number)
        case .admitted(let entries, let source):
            admitted(entries, from: source)
            if case .peer = source, overrideGossip.admissionEnded() { endIdleness() }
        case .validated(let purpose, let block, let outcome): validated(purpose, block: block, outcome)
        case .built(let block, let height, InclusionTrials.round): endInclusionTrial(with: block, at: height)
        case .built(let block, let height, let round): built(block, height: height, round: round)
        case .durable(let records): perform(consensus.durable(records))
        case .signed(let vote): signed(vote)
        case .verified(let proof, let peer, let outcome): verified(proof, from: peer, outcome)
        case .examined(let proposal, let finding): examined(proposal, finding)
        case .headersRead(let query, let headers): headersRead(query, headers)
        case .proved(let block, let proof): proved(block, proof)
        case .sidecar(let event): handle(event)
        case .keyClash(let key, let endpoint): keyClashed(key, at: endpoint)
        case .timer(let timer): fired(timer)
        case .storageFailed(let reason): halt(because: reason)
        case .found(let block): take(block)
        case .decided(let decision, let changes): decided(decision, restoring: changes)
        case .replay(let event): handle(event)
        case .requested(let hashes): clientRequests = ClientRequests(stored: hashes)
        case .survey: askForPeers(table.numbers)
        // Each response ends with the peer's head.
        case .foundBehind: if sync.request == nil, !isCatchingUp { send(.getDecisions, to: table.numbers) }
        case .peerPaused(let peer): suspendOverrides(to: peer)
        case .linksAwaited(let endpoints):
            table.retryNow(endpoints)
            openMissingLinks()
        case .dropped(let entries): dropped(entries)
        case .coalescing(let isOn): setCoalescing(isOn)
        case .overridden(let new): overridden(by: new)
        case .rolledBack(let tail, let councils, let served): rolledBack(after: tail, councils, served: served)
        case .clockSet(let milliseconds, let skew): time.setWallClock(unixMilliseconds: milliseconds, skew: skew)
        case .rootClockOffset(let milliseconds): followRootClock(offset: milliseconds)
        }
        handOnVotes(except: source)
        defer { actions = [] }
        return actions
    }

    /// Starts over from `memory` after a rollback. Only the clocks, the peers, the evidence, the sidecars, the drops and a
    /// halt carry over.
    mutating func reset(to memory: NodeMemory, in eras: Eras) {
        var next = Node(settings: settings.rolledBack(by: eras), scheme: scheme, memory: memory)
        (next.time, next.proofQueue, next.table, next.actions) = (time, proofQueue, table, actions)
        next.overrides = overrides.restarted(at: memory.tail.height)
        next.sidecars = sidecarState(keptThrough: memory.tail.height)
        // The disk may have failed during the rollback.
        if let reason = runState.haltReason { _ = next.runState.halt(because: reason) }
        voteQueue.dropUnstored(above: memory.tail.height)
        _ = next.voteQueue.addUnstored(voteQueue.takeUnstored())
        next.time.rolledBack()
        if eras.latest?.height ?? 0 > tail.height, memory.tail.height == tail.height { next.sync.pace = sync.pace }
        next.proofQueue.rolledBack()
        let council = next.councils.council(at: memory.tail.height + 1)
        next.table.seat { council.member($0) != nil }
        next.ranger = RangerState(
            desk: ranger.desk, seals: RecentSeals(ranger.seals.headers.filter { $0.height <= memory.tail.height }))
        next.ranger.desk.stopWaiting()
        (next.faultyHeights, next.heightTimes, next.clientRequests) = (faultyHeights, heightTimes, clientRequests)
        next.clientRequests.isStored = false
        // They explain the failed rounds of the heights that are kept.
        for entry in badBlocks.entries { next.investigations.record(entry) }
        next.ranger.archive = ranger.archive
        // A node that lags also keeps the votes of heights that it has yet to reach, and that both eras share.
        var kept: Height = memory.tail.height
        while kept < memory.tail.height + VoteArchive.heightsAheadMax,
            eras.identity(at: kept + 1) == identity(at: kept + 1)
        { kept += 1 }
        next.ranger.archive.forget(above: kept)
        next.ranger.participation = ranger.participation
        next.ranger.participation.rollBack(to: memory.tail.height, at: now)
        next.previousEra = PreviousEra(
            eras: self.eras, councils: councils, head: followedHeight, shared: memory.tail.height,
            archive: ranger.archive, suspects: suspects)
        self = next
    }

    mutating func start() {
        if tornVoteBytes > 0 { note(.voteLogRepaired(bytes: tornVoteBytes)) }
        emit(.setTimer(.maintenance, after: .zero))
        beginEra()
    }

    /// Maintenance keeps its period: right after a rollback, it would remind peers that are still rolling back.
    mutating func beginEra() {
        resumeSidecars()
        haltIfRulesAreUnknown()
        stopIfFrozen()
        beginReplay()
        beginHeight()
    }

    private mutating func fired(_ timer: NodeTimer) {
        switch timer {
        case .round: roundTimedOut()
        case .blockDue: perform(consensus.blockIsDue(restartTimer: false))
        case .gossip: if !isCoalescing { flushGossip() }
        case .precedence: endPrecedence()
        case .maintenance: maintain()
        case .accessList: prove(with: nil)
        }
    }

    // MARK: What everything else needs

    package var address: Address { settings.publicKey.address }
    package var name: String { settings.name }
    var now: Duration { time.now }
    var genesis: Genesis { settings.chain.genesis }
    /// What the chain is above the head.
    var chain: ChainSpec { settings.chain.inForce(after: tail.extension) }
    package var rules: ChainRules { chain.rules }

    mutating func emit(_ action: Action) {
        if case .admit = action { overrideGossip.admissionBegan() }
        actions.append(action)
    }

    mutating func note(_ note: Note) {
        emit(.note(note))
    }

    mutating func send(_ message: Message, to numbers: [PeerNumber]) {
        guard !numbers.isEmpty else { return }
        emit(.send(message, to: numbers))
    }

    mutating func halt(because reason: String) {
        guard runState.halt(because: reason) else { return }
        note(.halted(why: reason))
        emit(.cancelTimer(.round))
        emit(.cancelTimer(.blockDue))
    }

    /// What the pool has recovered of the signatures in a block.
    func senders(of block: Block) -> [Hash32: Address] {
        var known: [Hash32: Address] = [:]
        for transaction in block.transactions {
            guard let pooled = mempool.pool.transaction(transaction.hash) else { continue }
            known[transaction.hash] = pooled.sender
            transaction.adoptSigners(of: pooled.transaction)
        }
        return known
    }
}
