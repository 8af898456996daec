import Chain
import Consensus
import Crypto
import EthRPC
import FaultProofs
import Incidents
import LinkModel
import Logging
import Misconduct
import NIOCore
import Network
import Node
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Storage
import Synchronization
import Validation
import Waiting

/// Carries out what a `Node` decides: the one place of a process where decisions meet sockets, disk and clock.
///
/// Lives on one event loop (architecture.md D10), as the links to other nodes do, and never awaits inside a decision.
/// Execution and SQLite belong to the `LedgerWorker`, the vote log to the `VoteLogWorker`; they answer with events.
actor Host {
    nonisolated let loop: any EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    private(set) var byzantine: ByzantineNode<P256>
    var node: Node<P256> { _read { yield byzantine.node } }
    private let key: NodeKey
    let ledger: LedgerWorker
    let votes: VoteLogWorker?
    let journal: JournalWorker?
    /// How many more drops are appended to `overrideJournal` before it is rewritten. A start appends all that it has read.
    var dropsUntilRewrite: Int = 0
    /// Nil unless the chain is for development.
    let overrideJournal: OverrideJournal?
    /// Signals every event that the node has handled. `RPCLimits.requestsWaitingMax` limits those who wait.
    nonisolated let changes: ChangeSignal = ChangeSignal()
    /// Signals new proposals, rounds, blocks, proofs and injection records, but not each vote or transaction.
    nonisolated let consensusEvents: ChangeSignal = ChangeSignal()
    var injections: InjectionJournal
    var clockSkew: Duration = .zero
    /// The peers from which injected faults separate this node.
    var cutLinks: [Address] = []
    var doubledKeys: DoubledKeys = .init()
    var hasLinkFaults: Bool = false
    var geography: Geography = .init()
    var linkDisturbances: [ActiveDisturbance] = []
    /// Peers repeat their holds, so one at a time is enough, and the disk's queue stays short.
    var isStoringSnapshotHold: Bool = false
    let requestsFile: RequestsFile
    let sidecarStore: SidecarStore
    nonisolated let gate: WorkGate
    let crew: Crew
    let patience: DiskPatiences
    let log: Logger
    private(set) var network: PeerNetwork?
    private let started = ContinuousClock.now
    var uptime: Duration { ContinuousClock.now - started }

    /// Events that came while another was being handled, or before the start.
    private var events: [Event] = []
    private var isHandling = false
    /// Peers may connect as soon as the network listens: what they say waits for the start, up to so many events.
    private static let earlyEventsMax = 4_096
    var timers: HostTimers = HostTimers()
    var positionExchange: PositionExchange = PositionExchange()
    var peerRefusals: PeerRefusals = .init()
    var pausedPeers: PausedPeers = .init()
    /// After a rollback, every peer sends the same record.
    var lastRecoveryMessage: (frame: Bytes, message: Message)?
    /// The pool's answers to clients that are being served right now.
    private var replies: [UInt64: [Result<Hash32, PoolRefusal>]] = [:]
    private var nextTicket: UInt64 = 0
    /// Batches of transactions from peers that are being decoded and have not reached the pool yet.
    private(set) var admissionsOpen = 0
    private(set) var admissionsEnded: Int = 0
    /// The open admissions that wait only for an earlier one, by serial number.
    private var decodedAdmissions: [Int: (event: Event, era: Hash32)] = [:]
    private let stopFlag: Atomic<Bool> = Atomic(false)
    nonisolated var hasStopped: Bool { stopFlag.load(ordering: .relaxed) }
    /// Told of whatever people may watch, in the order of events.
    let board: Board
    /// What follows where this node has stopped below a bad block; nil: people decide.
    private var recovery: NetworkRollbacks?
    private var forgeries: ForgeryInquiry?
    /// Nil if this node has no account in the economy.
    var staking: StakingDriver?
    /// Whether clients were last told that this node is catching up.
    var isSaidToSync = false
    /// Whether the crew has blocks that a peer has sent.
    var isLookingAhead: Bool = false
    /// How many proofs of clients are being verified.
    var submittedProofsOpen: Int = 0

    init(
        loop: any EventLoop, node: Node<P256>, key: NodeKey, sponsor: AccountKey?, ledger: LedgerWorker,
        votes: VoteLogWorker?,
        journal: JournalWorker?, overrideJournal: OverrideJournal?, crew: Crew, patience: DiskPatiences, board: Board,
        gate: WorkGate, requestsFile: RequestsFile, injections: InjectionJournal, sidecarStore: SidecarStore,
        log: Logger
    ) {
        self.gate = gate
        self.requestsFile = requestsFile
        self.injections = injections
        (self.loop, self.sidecarStore) = (loop, sidecarStore)
        byzantine = ByzantineNode(node, sponsor: sponsor) { key.signed($0, on: board.chain) }
        self.key = key
        self.ledger = ledger
        self.votes = votes
        (self.journal, self.overrideJournal) = (journal, overrideJournal)
        self.crew = crew
        self.patience = patience
        self.board = board
        self.log = log
        board.publish(node.servedLimit)
    }

    /// Begins: `network` is listening.
    func start(on network: PeerNetwork, in geography: Geography) {
        (self.network, self.geography) = (network, geography)
        let early = events
        events = []
        handle(.started)
        for event in early { handle(event) }
    }

    func explainHalts(by forgeries: ForgeryInquiry) {
        self.forgeries = forgeries
        if node.standstill != nil { Task { await forgeries.begin() } }
    }

    func recover(by recovery: NetworkRollbacks) {
        self.recovery = recovery
        recoverIfHalted()
    }

    func recoverIfHalted() {
        if node.standstill != nil, let recovery { Task { await recovery.recover() } }
    }

    /// Says nothing more.
    func stop() {
        // Clients were told that it has their transactions. Its disk may never be read again.
        if timers.isSet(.gossip) { handle(.timer(.gossip)) }
        stopFlag.store(true, ordering: .relaxed)
        timers.cancelAll()
        // It refers to this host, whose files would stay open after a restart within the process.
        recovery = nil
        changes.notify()
    }

    /// Applies one event and everything that follows from it at once.
    func handle(_ event: Event) {
        guard !hasStopped, network != nil || events.count < Self.earlyEventsMax else { return }
        events.append(event)
        // Without the network no answer could be sent: a peer would wait for our hello for ever.
        guard !isHandling, network != nil else { return }
        isHandling = true
        defer { isHandling = false }
        var next = 0
        while next < events.count {
            let actions = byzantine.handle(events[next], at: uptime)
            next += 1
            perform(actions)
        }
        events.removeAll(keepingCapacity: events.count < 1_024)
        answerPositionRequests()
        changes.notify()
    }

    /// Takes orders to misbehave.
    func obey(_ injections: [Injection]) { perform(injections.flatMap { byzantine.inject($0, at: uptime) }) }

    func declineAsLate(_ injection: Injection) {
        byzantine.declineAsLate(injection)
        storeInjections()
    }

    func recall(lastIncluded: SentTransaction?) { byzantine.lastIncluded = byzantine.lastIncluded ?? lastIncluded }

    func hold(_ drill: DrillOrder) {
        if byzantine.circulated?.number != drill.height { byzantine.hold(drill) }
    }

    /// Forgets every order to misbehave that has not begun.
    func withdrawOrders(_ id: UInt64?) {
        perform(byzantine.callOff(id, at: uptime))
    }

    /// Forgets every order to misbehave. Their records stay.
    func forgetMisconduct() {
        let (key, board, records) = (key, board, byzantine.injectionRecords)
        byzantine = ByzantineNode(node, sponsor: byzantine.sponsor) { key.signed($0, on: board.chain) }
        injections.retire(records, because: "the chain was rolled back")
        if !records.isEmpty { storeInjections() }
    }

    nonisolated var publicKey: NodePublicKey { key.publicKey }

    /// Hands an event over from any thread.
    nonisolated func post(_ event: Event) {
        loop.execute { self.assumeIsolated { $0.handle(event) } }
    }

    // MARK: Actions

    private func perform(_ actions: [Action]) {
        board.publish(node.servedLimit)
        if byzantine.injectionRevision != injections.revision { storeInjections() }
        for action in actions { perform(action) }
    }

    private func perform(_ action: Action) {
        switch action {
        case .send(let message, let numbers):
            send(message.encoded, to: numbers, isVital: message.isVital) { node.mayBatch(message, to: $0.value) }
        case .sendOnceStored(let message, let number): onceStored { $0.send(message.encoded, to: [number]) }
        case .sendOnceSynced(let message, let number): sendOnceSynced(message, to: number)
        case .keepOverrides(let overrides): keep(overrides)
        case .discardOverrides(let ids): discardOverrides(ids)
        case .keepDrops(let drops): keep(drops)
        case .connect(let endpoint): connect(endpoint)
        case .disconnect(let number, let reason):
            network?.disconnect(PeerID(value: number), because: .penalised(reason))
        case .admit(let envelopes, let number): admit(envelopes, from: number)
        case .reply(let ticket, let outcome): replies[ticket]?.append(outcome)
        case .announce(let ready): board.events.publish(.pending(ready))
        case .validate(let request): validate(request)
        case .build(let request, let round, let executor): build(request, round: round, by: executor)
        case .persist(let records): persist(records)
        case .restoreVotes(let records): votes?.restore(records) { self.report($0) }
        case .keepSilent(let height): votes?.keepSilent(through: height) { self.report($0) }
        case .sign(let vote): sign(vote)
        case .attest(let statement, let numbers): attest(statement, to: numbers)
        case .append(let block): append(block)
        case .follow(let block): ledger.follow(block) { self.post(.storageFailed($0)) }
        case .serveBlocks(let from, let count, let number): serve(from: from, count: count, to: number)
        case .readHeaders(let query): readHeaders(query)
        case .verify(let proof, let number, let history): verifyProof(proof, from: number, history: history)
        case .examine(let request): ledger.examine(request) { self.post(.examined(request.proposal, $0)) }
        case .prove(let request): prove(request)
        case .archive(let votes): ledger.archive(votes) { self.post(.storageFailed($0)) }
        case .heard(let votes):
            board.events.publish(.votes(votes))
            if votes.contains(where: { $0.vote.kind == .proposal }) { consensusEvents.notify() }
        case .record(let proof, let fault, let isOwn):
            record(proof, fault)
            claim(proof, showing: fault, isOwn: isOwn)
        case .dropProof(let id):
            board.dropFault(id)
            ledger.update({ try $0.dropFault(id) }, orElse: { self.report($0) })
        case .storeRecord(let key, let record):
            ledger.update(
                { try $0.setRecord(record?.rlp, ofHeight: key.height, inEra: key.era) }, orElse: { self.report($0) })
        case .replay(let action): perform(action)
        case .sidecar(let action): perform(action)
        case .rollBack(let eras): rollBack(by: eras)
        case .storeRequests(let hashes): store(requests: hashes)
        case .setTimer(let timer, let after): set(timer, after: after)
        case .cancelTimer(let timer): timers.cancel(timer)
        case .note(let note):
            log.write(note, isInLongSync: isSaidToSync && node.syncTimePerBlock != nil)
            board.add(note, noticing: node.notice(of: note))
            announce(note)
            if case .peerUp(let name, let address) = note { applyLatency(to: address, named: name) }
            consensusEvents.notify()
            if case .stopped = note, let forgeries { Task { await forgeries.begin() } }
            if case .stopped = note, let recovery { Task { await recovery.recover() } }
        }
    }

    private static let frameBytesMax = NetworkLimits().frameBytesMax

    func send(
        _ frame: Bytes, to numbers: [PeerNumber], isVital: Bool = false, mayBatch: (PeerID) -> Bool = { _ in false }
    ) {
        // A fault proof with the witness of a very large block may not fit: better one message lost than the node.
        guard frame.count <= Self.frameBytesMax else {
            return log.error("a message of \(frame.count.grouped) bytes is too large to send")
        }
        network?.broadcast(frame, to: numbers.map { PeerID(value: $0) }, isVital: isVital, mayBatch: mayBatch)
    }

    private func connect(_ text: String) {
        do {
            network?.connect(to: try Endpoint(parsing: text))
        } catch {
            log.debug("a peer advertised an invalid endpoint: \(error)")
            handle(.connectFailed(endpoint: text))
        }
    }

    private func sign(_ vote: Vote) {
        let digest: Hash32 = vote.digest(chain: node.eras.identity(at: vote.height))
        let signature: NodeSignature = node.scheme.sign(digest, with: key)
        handle(.signed(SignedVote(vote: vote, validator: key.publicKey.address, signature: signature)))
    }

    private func attest(_ statement: BlobStatement, to numbers: [PeerNumber]) {
        let signature: NodeSignature = key.sign(statement.digest(chain: node.eras.identity(at: statement.height)))
        let attestation: BlobAttestation = .init(statement, validator: key.publicKey.address, signature: signature)
        perform(.send(.evidence(.attestation(attestation)), to: numbers))
    }

    private func persist(_ records: [VoteRecord]) {
        guard let votes else { return handle(.storageFailed("a ranger has no vote log")) }
        votes.append(records, stored: board.head) { failure in
            self.post(failure.map { .storageFailed($0) } ?? .durable(records))
        }
    }

    private nonisolated func report(_ failure: String?) {
        if let failure { post(.storageFailed(failure)) }
    }

    private func validate(_ request: ValidationRequest) {
        ledger.validate(request) { outcome in
            self.post(.validated(request.purpose, block: request.block.hash, outcome))
        }
    }

    private func build(_ request: BuildRequest, round: UInt64, by executor: any BlockExecutor) {
        let height = request.ancestry.height
        ledger.build(request, by: executor) { result in
            switch result {
            case .success(let block): self.post(.built(block, height: height, round: round))
            case .failure(let failure):
                self.log.error("block \(height) could not be built: \(failure)")
                self.post(.built(nil, height: height, round: round))
            }
        }
    }

    private func append(_ block: SealedBlock) {
        ledger.append(
            block, isMoreComing: node.isCatchingUp, isSyncing: syncReport != nil, isPeriodic: !node.clock.rhythm.waits
        ) { self.post(.storageFailed($0)) }
        if !block.block.extension.cheats.overrides.isEmpty { onceStored { $0.rewriteOverrides() } }
        runStakingAgent()
    }

    /// Runs `work` on the host's loop once the blocks that were appended so far are on disk.
    func onceStored(_ work: @escaping @Sendable (isolated Host) -> Void) {
        ledger.afterAppends { self.loop.execute { self.assumeIsolated { work($0) } } }
    }

    private func serve(from: Height, count: UInt64, to number: PeerNumber) {
        let crew = crew
        let answer = { @Sendable in
            crew.read { reader in
                let frame = reader.sealedBlocks(from: from, count: count)
                self.loop.execute { self.assumeIsolated { $0.send(frame, to: [number]) } }
            }
        }
        // Behind the appends that were ordered before: what this node has announced it must be able to show. Where the
        // disk refuses them, the peer hears at once that others have to be asked.
        if patience.chain.refusal == nil { ledger.afterAppends(answer) } else { answer() }
    }

    private func verifyProof(_ proof: FaultProof, from number: PeerNumber?, history: CouncilHistory?) {
        let (chain, councils) = (board.chain, node.councils)
        crew.run {
            self.post(
                .verified(
                    proof, from: number,
                    ProofOutcome(of: proof, history: history, on: chain, councils: councils, scheme: P256())))
        }
    }

    private func prove(_ request: ProofRequest) {
        let block = request.block.hash
        ledger.prove(request) { self.post(.proved(block: block, $0)) }
    }

    private func record(_ proof: FaultProof, _ fault: ProvenFault) {
        var record = FaultRecord(proof, showing: fault, firstSeenMilliseconds: WallClock.milliseconds)
        record.authority = RecoveryAuthority(
            for: fault.recovery, in: node.eras, councils: node.councils, genesis: board.chain.genesis, scheme: P256())
        record.isInjected =
            doubledKeys.explain(fault)
            || InjectionOutcome.all(in: injectionRecords).explain(FaultReport(record))
        board.add(record)
        board.events.publish(.fault(record))
        ledger.record(record) { self.post(.storageFailed($0)) }
    }

    // MARK: Transactions

    /// Batches are decoded in parallel, but enter the pool in their order of arrival. Barriers and `--order fifo` rely on it.
    private func admit(_ envelopes: [Bytes], from number: PeerNumber) {
        let (era, serial): (Hash32, Int) = (node.eras.identity.genesis, admissionsEnded + admissionsOpen)
        admissionsOpen += 1
        let isTrusted: Bool = node.trusts(number)
        crew.read { reader in
            var entries: [OfferedTransaction?] = reader.entries(for: envelopes)
            // Nil in their place could mark the others as copies.
            if !isTrusted { entries.removeAll { $0?.sent.privilege != nil } }
            if entries.count < envelopes.count {
                self.log.debug("ignored transactions from connection \(number) that require the rpcToken")
            }
            let event: Event = .admitted(entries, from: .peer(number))
            self.loop.execute { self.assumeIsolated { $0.endAdmission(serial, with: event, of: era) } }
        }
    }

    private func endAdmission(_ serial: Int, with event: Event, of era: Hash32) {
        decodedAdmissions[serial] = (event, era)
        while let next = decodedAdmissions.removeValue(forKey: admissionsEnded) {
            (admissionsOpen, admissionsEnded) = (admissionsOpen - 1, admissionsEnded + 1)
            // A batch from before a rollback is dropped, like everything that was pending then.
            if node.eras.identity.genesis == next.era { handle(next.event) }
        }
        changes.notify()
    }

    /// Gives a client's transactions to the pool, in order, and tells what became of each once the journal has those that
    /// were taken: whoever is told so may rely on it, also if this process is killed.
    ///
    /// - Parameter rollbackCount: How often the chain had gone back when the senders' accounts were read.
    /// - Returns: nil if it has gone back since, or if the gate is closed.
    func submit(
        _ entries: [OfferedTransaction], readAfter rollbackCount: Int
    ) async -> [Result<Hash32, PoolRefusal>]? {
        guard board.rollbacks.count == rollbackCount, !gate.isClosed else { return nil }
        let fates = take(entries)
        await journal?.settled()
        return fates
    }

    /// The same without waiting for the journal.
    func take(_ entries: [OfferedTransaction]) -> [Result<Hash32, PoolRefusal>] {
        guard !hasStopped else { return entries.map { _ in .failure(.syncing) } }
        nextTicket += 1
        replies[nextTicket] = []
        handle(.admitted(entries, from: .client(ticket: nextTicket)))
        let outcomes = replies.removeValue(forKey: nextTicket) ?? []
        noteInJournal(zip(entries, outcomes).filter { (try? $1.get()) != nil }.map(\.0.sent.transaction))
        return outcomes
    }

    func noteInJournal(_ transactions: [Transaction]) {
        guard let journal, !transactions.isEmpty else { return }
        journal.note(transactions) { self.loop.execute { self.assumeIsolated { $0.rewriteJournal() } } }
    }

    func rewriteJournal() {
        guard !hasStopped else { return }
        journal?.rewrite(node.pool)
    }
}

extension NodeKey {
    /// Signs `vote` for the era that its height belongs to.
    fileprivate func signed(_ vote: Vote, on chain: ChainSpec) -> SignedVote {
        SignedVote(vote, by: self, chain: chain.eras.identity(at: vote.height))
    }
}
