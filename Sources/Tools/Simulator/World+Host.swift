package import Chain
import Consensus
import Crypto
import EVM
import FaultProofs
import Misconduct
package import Node
package import Primitives
import Ranger
import Validation

// The host's part, done by the simulator: messages, execution, disk and signatures, each with its delay.
extension World {
    mutating func perform(_ action: Action, of index: Int) {
        switch action {
        case .send(let message, let numbers):
            switch message {
            case .fault(let proof), .evidence(.proof(let proof, _)): thief?.hear(of: proof.rlp)
            default: break
            }
            send(message, to: numbers, from: index)
        case .sendOnceStored(let message, let number), .sendOnceSynced(let message, let number):
            send(message, to: [number], from: index)
        case .connect(let endpoint): dial(endpoint, from: index)
        case .disconnect(let number, _): disconnect(number)
        case .admit(let envelopes, let number):
            look(envelopes.map { entry(for: $0, at: index) }, from: .peer(number), at: index)
        case .reply(let ticket, let outcome): reply(ticket, outcome, from: index)
        case .announce: break
        case .keepOverrides(let overrides): machines[index].disk.overrides += overrides
        case .discardOverrides(let ids): machines[index].disk.overrides.removeAll { ids.contains($0.id) }
        case .keepDrops(let drops): machines[index].disk.drops += drops
        case .validate(let request): validate(request, at: index)
        case .build(let request, let round, let executor): build(request, round: round, by: executor, at: index)
        case .persist(let records): persist(records, at: index)
        case .restoreVotes(let records):
            machines[index].disk.votes += records
            machines[index].disk.hasUnverifiedVotes = false
            (machines[index].disk.lacksVotes, machines[index].disk.silentThrough) = (false, nil)
        case .keepSilent(let height):
            if !machines[index].disk.hasUnverifiedVotes { machines[index].disk.silentThrough = height }
        case .sign(let vote): sign(vote, at: index)
        case .attest(let statement, let numbers):
            send(.evidence(.attestation(machines[index].signed(statement))), to: numbers, from: index)
        case .append(let block): append(block, at: index)
        case .follow(let block):
            machines[index].disk.followed.append(block)
            milestones += 1
        case .serveBlocks(let from, let count, let number): serve(from: from, count: count, over: number, at: index)
        case .readHeaders(let query):
            answer(.headersRead(query, query.heights.map(machines[index].disk.certifiedHeader)), to: index)
        case .verify(let proof, let number, let history):
            let outcome: ProofOutcome = ProofOutcome(
                of: proof, history: history, on: spec(of: index), councils: machines[index].node?.councils,
                scheme: SimulatedScheme())
            answer(.verified(proof, from: number, outcome), to: index)
        case .examine(let request):
            answerFromLedger(.examined(request.proposal, result(of: request, at: index)), to: index)
        case .prove(let request): prove(request, at: index)
        case .archive(let votes): machines[index].disk.archive(votes)
        case .heard: break
        case .record(let proof, let fault, let isOwn):
            record(proof, fault, at: index)
            if origin.spec.rules.economy != nil { claim(proof, fault, of: index, isOwn: isOwn) }
        case .dropProof(let id):
            guard let place = machines[index].disk.faults.firstIndex(where: { $0.id == id }) else {
                preconditionFailure("a node drops only proofs that it has recorded")
            }
            machines[index].disk.faults.remove(at: place)
            machines[index].disk.proofs.remove(at: place)
            machines[index].disk.droppedFaults += 1
        case .storeRecord(let key, let record): machines[index].disk.heightRecords[key] = record
        case .replay(let action): perform(action, of: index)
        case .sidecar(let action): perform(action, of: index)
        case .rollBack(let eras): rollBack(by: eras, at: index)
        case .storeRequests(let hashes): machines[index].disk.requests = hashes
        case .setTimer(let timer, let after): set(timer, after: after, at: index)
        case .cancelTimer(let timer): machines[index].timers[timer] = nil
        case .note(let note): take(note, of: index)
        }
    }

    private mutating func set(_ timer: NodeTimer, after: Duration, at index: Int) {
        machines[index].timerGeneration += 1
        let generation = machines[index].timerGeneration
        machines[index].timers[timer] = generation
        agenda.plan(
            .timer(timer, generation: generation, machine: index, life: machines[index].life), at: now + after)
    }

    // MARK: Threads

    /// From a pool of threads: answers come in any order.
    mutating func answer(_ event: Event, to index: Int) {
        plan(event, for: index, at: now + .milliseconds(generator.pick(1...4)))
    }

    /// From the thread for execution and the chain store: answers come in the order of questions.
    mutating func answerFromLedger(_ event: Event, to index: Int, after gas: Gas = 0) {
        machines[index].ledgerFree =
            max(machines[index].ledgerFree, now) + .milliseconds(generator.pick(1...4)) + time(for: gas)
        plan(event, for: index, at: machines[index].ledgerFree)
    }

    private mutating func persist(_ records: [VoteRecord], at index: Int) {
        if scenario.sendsBlobs { checkSidecars(behind: records, at: index) }
        machines[index].voteLogFree = max(machines[index].voteLogFree, now) + .milliseconds(generator.pick(1...6))
        let era = machines[index].disk.eras.identity.genesis
        machines[index].unsynced += records
        agenda.plan(
            .synced(records, era: era, machine: index, life: machines[index].life), at: machines[index].voteLogFree)
    }

    private mutating func sign(_ vote: Vote, at index: Int) {
        oracle.signs(
            vote, in: machines[index].disk.eras, council: council(at: vote.height, of: index),
            by: machines[index].address, log: machines[index].disk.votes, name: name(index))
        plan(.signed(signed(vote, by: index)), for: index, at: now)
    }

    package func signed(_ vote: Vote, by index: Int) -> SignedVote { machines[index].signed(vote) }

    // MARK: Execution

    private mutating func validate(_ request: ValidationRequest, at index: Int) {
        var request = request
        if request.executor is RuleExecutor { request.executor = executions }
        if case .reproposed = request.bound { count(.reproposal) }
        let outcome = hosted(at: index).outcome(of: request)
        answerFromLedger(
            .validated(request.purpose, block: request.block.hash, outcome), to: index,
            after: request.block.header.gasUsed)
    }

    /// How long so much gas takes on these machines.
    private func time(for gas: Gas) -> Duration {
        scenario.transferTime * Int(clamping: gas) / Int(GasSchedule.transaction)
    }

    /// The chain as machine `index` has it.
    private func hosted(at index: Int) -> HostedChain<MemoryLedger> {
        let store = machines[index].disk.store
        return HostedChain(spec(of: index), head: store.tail.hash, ledger: store.ledger)
    }

    private mutating func build(
        _ request: BuildRequest, round: UInt64, by executor: any BlockExecutor, at index: Int
    ) {
        let height = request.ancestry.height
        var request = request
        request.candidates = chosen(request.candidates, by: index)
        switch hosted(at: index).block(for: request, by: executor, elapsed: time) {
        case .success(let block):
            answerFromLedger(.built(block, height: height, round: round), to: index, after: block.block.header.gasUsed)
        case .failure(let failure):
            if keepsTrace { record(name(index) + " cannot build a block: \(failure)") }
            answerFromLedger(.built(nil, height: height, round: round), to: index)
        }
    }

    private mutating func append(_ block: SealedBlock, at index: Int) {
        let store = machines[index].disk.store
        precondition(block.block.header.parentHash == store.tail.hash, "blocks are appended in order")
        milestones += 1
        if isRanger(index) { rangerBlocks += 1 }
        if block.block.extension.nextCouncil != nil { count(.newCouncil) }
        let hadForked = oracle.fork != nil
        let isHonest = !oracle.liars.contains(machines[index].address) || !oracle.laxHeights.isEmpty
        if isHonest {
            let (name, isRanger) = (name(index), isRanger(index))
            oracle.sealed(
                block, by: name, isRanger: isRanger, in: machines[index].disk.eras,
                council: council(at: block.number, of: index), executing: executions)
        }
        if !hadForked, oracle.fork != nil { revealAfterFork() }
        if !block.block.transactions.isEmpty { receipts[block.hash] = block.validated.receipts }
        if origin.spec.rules.economy != nil { accessLists[block.hash] = block.validated.accessList }
        let delay = scenario.losesLatestBlocks ? generator.pick(1...100) : 0
        machines[index].disk.settle(at: now)
        machines[index].disk.append(
            CertifiedBlock(block: block.block, certificate: block.certificate),
            leading: ledger(after: block, on: store.ledger), safeFrom: now + .milliseconds(delay))
        runStakingAgent(of: index)
    }

    /// Shared where the oracle has come to the same state.
    private func ledger(after block: SealedBlock, on parent: MemoryLedger) -> MemoryLedger {
        if let known = oracle.ledger(after: block.hash), known.stateRoot == block.validated.stateRoot { return known }
        var ledger = parent
        ledger.apply(block.validated)
        return ledger
    }

    private mutating func serve(from: Height, count: UInt64, over number: PeerNumber, at index: Int) {
        let blocks = machines[index].disk.run(from: from, count: count)
        let isDamaged = blocks.contains { machines[index].disk.damagedBlocks.contains($0.block.number) }
        if isDamaged { self.count(.damagedBlock) }
        let message = Message.blocks(blocks)
        carry(isDamaged ? damaged(message) : parcel(message), over: number, from: index)
    }

    // MARK: Proofs

    private mutating func prove(_ request: ProofRequest, at index: Int) {
        answerFromLedger(.proved(block: request.block.hash, hosted(at: index).proof(for: request)), to: index)
    }

    private func result(of request: ExaminationRequest, at index: Int) -> ExaminationResult {
        let disk: SimulatedMachine.Disk = machines[index].disk
        guard request.parentHeight != disk.store.tail.height else {
            return hosted(at: index).result(of: request, after: disk.store.tail)
        }
        let parent: Block = disk.blocks.last { $0.block.lastHeight == request.parentHeight }?.block ?? origin.block
        guard let ledger = oracle.ledger(after: parent.hash) else {
            return .unreadable("the simulator does not keep that state")
        }
        let head: ChainHead = ChainHead(parent, certificate: nil)
        return HostedChain(spec(of: index), head: head.hash, ledger: ledger).result(of: request, after: head)
    }

    private mutating func record(_ proof: FaultProof, _ fault: ProvenFault, at index: Int) {
        milestones += 1
        machines[index].disk.faults.append((proof.id, fault))
        machines[index].disk.proofs.append((proof, fault))
        if machines[index].disk.eras.halts(at: fault) {
            machines[index].disk.history.hold(from: max(fault.height, 1) - 1)
        }
        if keepsProofs { proofs[proof.id] = proof }
        oracle.recorded(fault, by: name(index))
    }

    // MARK: Transactions

    package mutating func entry(for envelope: Bytes, at index: Int) -> OfferedTransaction? {
        guard let known = recover(envelope) else { return nil }
        let ledger = machines[index].disk.store.ledger
        do {
            var entry = OfferedTransaction(known, account: try ledger.account(known.sender))
            try entry.readParties(account: ledger.account, storage: ledger.storage)
            return entry
        } catch {
            return nil
        }
    }

    /// Decodes a transaction and recovers its sender, once a run.
    package mutating func recover(_ envelope: Bytes) -> SentTransaction? {
        if let known = recovered[envelope] { return known }
        guard let transaction = try? Transaction(envelope: envelope),
            let sender = try? transaction.sender(under: origin.spec.rules)
        else { return nil }
        if recovered.count >= Self.recoveredMax { recovered = [:] }
        let new = SentTransaction(transaction, from: sender)
        recovered[envelope] = new
        return new
    }

    /// Offers transactions to the node a moment after their senders' accounts were looked up.
    mutating func look(_ entries: [OfferedTransaction?], from source: TransactionSource, at index: Int) {
        agenda.plan(
            .offer(
                entries, from: source, era: machines[index].disk.eras.identity.genesis, machine: index,
                life: machines[index].life), at: now + .milliseconds(generator.pick(1...4)))
    }

    /// If the chain has gone back meanwhile, clients' transactions are looked up again, and those of peers forgotten.
    mutating func offer(
        _ entries: [OfferedTransaction?], from source: TransactionSource, readIn era: Hash32, at index: Int
    ) {
        if era == machines[index].disk.eras.identity.genesis {
            return deliver(.admitted(entries, from: source), to: index)
        }
        guard case .client = source else { return }
        let again = entries.map { entry in entry.flatMap { self.entry(for: $0.sent.transaction.envelope, at: index) } }
        deliver(.admitted(again, from: source), to: index)
    }

    /// A client hands a transaction to a machine.
    mutating func offer(_ envelope: Bytes, at index: Int) {
        guard let entry = entry(for: envelope, at: index) else { return }
        look([entry], from: .client(ticket: 0), at: index)
    }
}
