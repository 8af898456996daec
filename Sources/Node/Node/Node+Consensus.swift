package import Chain
import Consensus
import Crypto
import EVM
import FaultProofs
import Primitives
import Ranger
import Replays
package import Validation

extension Node {
    /// Starts the height above the head.
    mutating func beginHeight() {
        buffer.beginHeight()
        stepReplay()
        let height = tail.height + 1
        if takesPart, !isSettled(height) {
            let wait = timeUntilDue()
            time.firstRoundFailure = nil
            perform(consensus.begin(height, committee: ancestry.committee, patience: wait))
            emit(.setTimer(.blockDue, after: wait))
        }
        for message in buffer.takeWaiting(at: height) { receive(message, from: nil) }
        recollect()
    }

    /// Transactions have come while nobody had anything to do.
    mutating func endIdleness() {
        guard takesPart, consensus.height == tail.height + 1 else { return }
        if isAwaitingWork { return perform(consensus.blockIsDue(restartTimer: true)) }
        // The block time still has to pass.
        if time.isSkippingEmptyBlock, hasWork, !consensus.isUnderWay { rescheduleBlock() }
    }

    /// - Precondition: No block of this height is under way.
    mutating func rescheduleBlock() {
        let wait: Duration = timeUntilDue()
        perform(consensus.postpone(by: wait))
        emit(.setTimer(.blockDue, after: wait))
    }

    mutating func roundTimedOut() {
        guard takesPart, !extendRoundForSidecars(), !extendRoundForOverload() else { return }
        remindSilentMembers()
        var summary = consensus.summary
        summary.expectsVotes = expectsVotes(of: consensus.committee)
        let actions = consensus.timeout(round: consensus.round, height: consensus.height)
        if consensus.round > summary.round {
            note(.roundChanged(height: summary.height, round: summary.round, why: summary.verdict))
            buffer.record(summary)
        }
        perform(actions)
    }

    /// Carries out what the protocol decided.
    mutating func perform(_ actions: [QBFT.Action]) {
        guard takesPart else { return }
        for action in actions {
            switch action {
            case .build where replay.isStepping, .validate where replay.isStepping: replay.postponed.append(action)
            case .build(let round): build(round: round)
            case .validate(let candidate): execute(candidate)
            case .persist(let records):
                for case .prepared(let height, _) in records { noteTime(of: \.prepares, at: recordKey(at: height)) }
                emit(.persist(records))
            case .sign(let vote): emit(.sign(vote))
            case .send(let message): say(message)
            case .startTimer(let round, let after):
                if round > 0, time.firstRoundFailure == nil { time.firstRoundFailure = time.now }
                emit(.setTimer(.round, after: after))
            case .decide(let certificate): decide(certificate)
            case .report(let conflict): report(conflict)
            }
        }
    }

    /// Why this validator would not vote for a block, even if it is valid.
    package func objection(to block: Block) -> String? {
        guard block.extension.timestampMilliseconds > timestampMax(for: block) else {
            return objection(toRulesOf: block)
        }
        return "its timestamp is more than \(rules.timestampDriftMilliseconds.grouped) ms ahead of this node's clock"
    }

    private mutating func execute(_ candidate: QBFT.Candidate) {
        if let why = objection(to: candidate.block) ?? objection(toOrderOf: candidate)
            ?? objection(toDropsIn: candidate) ?? objection(toAdditionsIn: candidate)
        {
            return refuse(candidate.block, hash: candidate.hash, why: why)
        }
        if let proposal = buffer.proposal(of: candidate.hash), proposal.block == candidate.block {
            suspects.beginCandidate(proposal.vote)
        }
        time.beginWork(on: candidate.hash)
        givePrecedence(toBlockOf: candidate.block.transactions.count)
        let bound: RoundBound =
            candidate.isReproposal ? .reproposed(candidate.round) : .proposedFresh(candidate.round)
        emit(
            .validate(
                ValidationRequest(
                    block: candidate.block, ancestry: ancestry, bound: bound, purpose: .candidate,
                    senders: senders(of: candidate.block))))
    }

    mutating func candidateValidated(_ block: Hash32, _ outcome: ValidationOutcome) {
        endWork(on: block)
        let isValid: Bool = if case .valid = outcome { true } else { false }
        suspects.endCandidate(block, isValid: isValid)
        defer { if !isValid { examineSuspects() } }
        switch outcome {
        case .valid(let validated):
            guard validated.block.header.parentHash == tail.hash else { return }
            buffer.add(validated, as: block)
            acceptOnceAvailable(validated.block, hash: block)
            if let decided = buffer.decided, decided.value.block == block { seal(validated, decided) }
        case .invalid(let fault):
            guard let proposal = buffer.proposal(of: block) else {
                return perform(consensus.validated(block, isValid: false))
            }
            refuse(proposal.block, hash: block, why: fault.description)
        case .unreadable(let reason):
            halt(because: "the state cannot be read: \(reason)")
        case .stale:
            break
        }
    }

    /// Refuses before Prepare, shows the signed proposal to the rangers, and asks for the next round.
    private mutating func refuse(_ block: Block, hash: Hash32, why: String) {
        let proposal = buffer.proposal(of: hash)
        investigations.record(.init(block, hash: hash, why: why, proposal: proposal?.vote))
        noteChange(at: consensus.height)
        if let proposal {
            let vote = proposal.vote
            note(.proposalRefused(height: vote.vote.height, round: vote.vote.round, proposer: vote.validator, why: why))
            send(.proposal(proposal), to: table.rangerNumbers)
        }
        perform(consensus.validated(hash, isValid: false))
    }

    /// What a block has taken tells how long rounds must last.
    private mutating func endWork(on block: Hash32?) {
        time.endWork(on: block)
        consensus.work = time.longestWork
    }

    private mutating func build(round: UInt64) {
        time.beginWork(on: nil)
        let request = buildRequest
        givePrecedence(toBlockOf: request.candidates.count)
        draftAdmissionReports(for: request, round: round)
        emit(.build(request, round: round, by: RuleExecutor()))
    }

    /// What the next block is made of, if this node makes it now.
    package var buildRequest: BuildRequest {
        let (orders, next) = (ordersOnly, nextOverrides)
        let cheats = cheats(with: next.overrides)
        var request = BuildRequest(
            ancestry: ancestry,
            beneficiary: cheats.coinbase ?? consensus.committee.member(address)?.rewardAddress ?? .zero,
            timestampMilliseconds: orders?.timestamp ?? timestamp(ofBlockWith: cheats), timeMax: settings.timeouts.base,
            rulesVersion: dueRulesVersion)
        (request.overrides, request.clockOffset) = (cheats.overrides, cheats.clockOffset)
        // What a requested block holds must not depend on the speed of the machine.
        if cheats.overrides.last?.isMining == true { request.timeMax = nil }
        guard !next.isFull, cheats.run == nil else { return request }
        if let batch = nextReplay {
            // They have fitted into a block before, and leaving one out would change the order.
            request.timeMax = nil
            return prepending(batch, to: request)
        }
        if request.timeMax != nil { request.gasBudget = gasForNextBlock }
        let baseFee = cheats.settings.baseFee ?? chain.baseFee(after: tail.header)
        let isAutomined: Bool = clock.rhythm == .onDemand && cheats.overrides.last?.isMining != true
        let count: Int = min(candidatesMax, isAutomined ? pool.limits.autominedMax : .max)
        request.candidates = orders?.transactions ?? mempool.pool.candidates(baseFee: baseFee, max: count)
        // The pool follows an offer, so that no peer can keep other transactions out.
        return replay.offers.current.map { prepending($0.batch, to: request) } ?? request
    }

    private func prepending(_ batch: ReplayBatch, to request: BuildRequest) -> BuildRequest {
        var request: BuildRequest = request
        request.candidates = batch.transactions.filter { !lacksSidecar($0.transaction) } + request.candidates
        request.requiredCode = batch.contracts
        return request
    }

    /// More transactions than this do not fit into the next block; some more, since not all may run.
    private var candidatesMax: Int { max(3_000, Int(nextGasLimit / (chain.rules.fork.transactionGasMin - 1_000))) }

    mutating func built(_ block: ValidatedBlock?, height: Height, round: UInt64) {
        endWork(on: nil)
        guard let block, height == tail.height + 1, block.block.header.parentHash == tail.hash else { return }
        for hash in block.oversizedCandidates where mempool.drop(hash) {
            note(.remark("dropped transaction \(hash): it reads more state than a block may"))
        }
        buffer.add(block, as: block.hash)
        checkOverrides(proposedIn: block.block, by: address)
        reserveSidecars(of: block.block)
        time.sawProposal(of: block.hash)
        sendAdmissionReports(on: block, round: round)
        perform(consensus.built(block.block, round: round))
    }

    mutating func signed(_ vote: SignedVote) {
        do {
            let verified = try consensus.context.verified(vote, as: vote.vote.kind, scheme: scheme)
            if isUnheard(vote) { archive(verified, isOwn: true) }
            perform(consensus.signed(verified))
        } catch {
            // A signature for a height that was decided meanwhile is of no use to anybody.
        }
    }

    /// Says `message` to the validators, and its vote to the rangers.
    private mutating func say(_ message: ConsensusMessage) {
        if case .proposal(let proposal) = message,
            !overrides.drops.isEmpty || !proposal.block.extension.cheats.overrides.allSatisfy(\.isMining)
        {
            announceOverrides()
        }
        if case .proposal(let proposal) = message { attestBlobs(of: proposal) }
        send(wire(message), to: audience(of: message))
        relay(message.signedVote)
    }

    func wire(_ message: ConsensusMessage) -> Message {
        switch message {
        case .proposal(let proposal): .proposal(vouching(for: proposal))
        case .vote(let vote): .vote(vote)
        case .roundChange(let change): .roundChange(change)
        }
    }

    /// Rangers get every signed statement, whoever made it: two that differ may have gone to different validators.
    mutating func relay(_ vote: SignedVote) {
        send(.vote(vote), to: table.rangerNumbers)
    }

    private mutating func decide(_ seals: Verified<CommitCertificate>) {
        let certificate = seals.value
        buffer.record(consensus.summary(of: certificate.round))
        emit(.cancelTimer(.round))
        emit(.cancelTimer(.blockDue))
        guard let validated = buffer.executedBlock(certificate.block) else {
            // Decided by others on a block that is not executed here: it comes by sync, or is being executed.
            buffer.awaitBlock(of: seals)
            return requestDecided(seals)
        }
        seal(validated, seals)
    }

    /// Makes the block the head and goes on.
    mutating func seal(_ validated: ValidatedBlock, _ seals: Verified<CommitCertificate>) {
        let certificate = seals.value
        guard validated.block.header.parentHash == tail.hash, !isFrozen else { return }
        do {
            let sealed: SealedBlock = try .init(validated, seals: seals)
            includeSidecars(of: validated.block, sealedBy: certificate)
            checkInclusion(in: validated, round: certificate.round)
            rememberRequests(in: validated)
            emit(.append(sealed))
        } catch {
            return halt(because: "a commit certificate does not match its block: \(error)")
        }
        checkOverrides(sealedIn: validated.block)
        noteSeal(certificate)
        let earlierGas: GasTerms = chain.gas
        let drawn: Committee? = drawnCommittee
        let wasRanger: Bool = isRanger
        let hasHeardVotes: Bool = drawn.map(expectsVotes) ?? true
        tail = ChainHead(validated.block, certificate: certificate)
        ranger.archive.skip(after: validated.number, before: tail.height + 1)
        let (height, hash) = (validated.number, validated.hash)
        noteSealed(tail.extension.cheats.overrides, at: height)
        liftDrops(of: validated.block.transactions)
        noteReplayed(in: validated.block)
        heedCouncil(after: tail)
        time.sealed(hash, blockTime: blockTime)
        gasBudget.record(tail.header.gasUsed, milliseconds: time.millisecondsSinceHead)
        ranger.sealed(SealedHeader(tail.header, hash: hash, certificate: certificate), at: now)
        if !hasHeardVotes { ranger.participation.exclude(height) }
        noteChange(at: height)
        recordUnrequestedOverrides()
        if height.isMultiple(of: FaultyHeights.storingPeriod) { storeRecords() }
        investigations.keep(validated.accessList, of: hash)
        for commit in seals.commits where isUnheard(commit.value) { archive(commit) }
        note(
            .sealed(
                height: height, round: certificate.round, block: hash, transactions: validated.block.transactions.count)
        )
        for remark in validated.remarks { note(.contractSaid(remark, height: height)) }
        announce(mempool.update(after: validated.changes, overridden: overrides.state))
        if chain.gas != earlierGas { dropExcluded() }
        if pool.limits.dropsUnminable { dropUnminable() }
        if pool.blobCount > 0 { updateBlobBaseFee() }
        if validated.block.header.blobGasUsed > 0 { advanceSidecars() }
        noteUnreadablePool(after: validated.block)
        endPrecedence()
        let wasFull = sync.isFull
        sync.headMoved(to: tail.height)
        checkDoubtedSeals()
        announceNewHead(certificate, drawn: wasRanger ? nil : drawn)
        // The next blocks travel while those that wait are executed.
        if wasFull { requestBlocks() }
        sync.pace.headMoved(to: tail.height, isFetching: sync.isFetching, at: now)
        tellFinds()
        haltIfRulesAreUnknown()
        advance()
        if genesis.rules.isForDevelopment { confirmOverrides() }
    }

    /// What to do at a new head: the next sealed block if there is one, else consensus.
    mutating func advance() {
        stopIfFrozen()
        placeEarlyComers()
        // The state of this head is quicker to read than a past one.
        if !takesPart { examineSuspects() }
        if !validateNextSealed() { beginHeight() }
        examineSuspects()
    }

    // MARK: Messages

    /// Routes a consensus message; `number` is nil for one that waited here.
    mutating func receive(_ message: ConsensusMessage, from number: PeerNumber?) {
        guard case .proposal(let proposal) = message else { return dispatch(message, from: number) }
        suspect(proposal, from: number)
        if let number { checkOverrides(of: proposal, from: number) }
        dispatch(message, from: number)
        examineSuspects()
    }

    private mutating func dispatch(_ message: ConsensusMessage, from number: PeerNumber?) {
        let vote = message.signedVote.vote
        let height = tail.height + 1
        guard takesPart else {
            if let number { attend(message, from: number) }
            return observe(message, from: number)
        }
        if vote.height < height {
            // Too late for the height, not for the archive.
            guard let number, hear([message.signedVote], from: number) else { return }
            // Late votes are normal. A round change shows that the announcement has not been enough.
            if vote.kind == .roundChange { help(number, at: vote.height) }
            return
        }
        guard vote.height == height else {
            if let number {
                archiveGenuine([message.signedVote])
                keep(message, from: number)
                behind(number, of: vote.height - 1)
            }
            return
        }
        guard consensus.height == height else { return archiveGenuine([message.signedVote]) }
        do {
            try count(message, from: number)
        } catch {
            refuse(message, error, from: number)
        }
    }

    private mutating func count(_ message: ConsensusMessage, from number: PeerNumber?) throws(JustificationError) {
        let signed = message.signedVote
        switch message {
        case .proposal(let proposal):
            if let known = buffer.proposal(of: signed.vote.block), known.vote.vote == signed.vote { return }
            let verified = try VerifiedProposal(checking: proposal, in: consensus.context, scheme: scheme)
            buffer.add(proposal, as: verified.hash)
            time.sawProposal(of: verified.hash)
            archive(verified.vote)
            archiveGenuine(proposal.roundChanges + proposal.prepares)
            perform(consensus.receive(verified))
            settle(with: proposal.block, from: nil)
        case .vote:
            guard !ranger.archive.contains(signed) || consensus.lacks(signed) else { return }
            let verified = try consensus.context.verified(signed, as: signed.vote.kind, scheme: scheme)
            archive(verified)
            if signed.vote.kind != .proposal { perform(consensus.receive(verified)) }
        case .roundChange(let change):
            // The archive does not tell: it may know the bare vote, without what it claims.
            guard !consensus.hasCounted(change) else { return settle(with: nil, from: number) }
            let verified = try VerifiedRoundChange(checking: change, in: consensus.context, scheme: scheme)
            archive(verified.vote)
            archiveGenuine(change.prepared?.prepares ?? [])
            perform(consensus.receive(verified))
            settle(with: change.prepared?.block, from: number)
            // A validator that was still syncing has dropped our round change, and would time out in each round to get here.
            if let number, signed.vote.round < consensus.round {
                for case .roundChange(let own) in consensus.said { send(.roundChange(own), to: [number]) }
            }
        }
    }

    /// Where the height is decided and its block is not here: others, who have not seen the commits, may bring it along.
    private mutating func settle(with block: Block?, from number: PeerNumber?) {
        guard let decided = buffer.decided else { return }
        if let number { send(.sealed(decided.value), to: [number]) }
        if let block, block.hash == decided.value.block { requestDecided(decided, body: block) }
    }

    private mutating func refuse(_ message: ConsensusMessage, _ error: JustificationError, from number: PeerNumber?) {
        let signed = message.signedVote
        guard case .proposal(let proposal) = message else {
            archiveGenuine([signed])
            if let number { penalise(number, because: "consensus message refused: \(error)") }
            return
        }
        note(
            .proposalRefused(
                height: signed.vote.height, round: signed.vote.round, proposer: signed.validator, why: "\(error)"))
        guard hear([signed], from: number) else { return }
        // A wrong proposer has signed the proof of it.
        if case .wrongProposer = error { return send(.proposal(proposal), to: table.rangerNumbers) }
        // So has one who signed reasons that are none (C10, C11): that takes no state to show.
        let unjustified = proveUnjustified(
            proposal.vote, of: proposal.block, because: proposal.justification, on: settings.chain, councils: councils,
            scheme: scheme)
        if let unjustified {
            send(.proposal(proposal), to: table.rangerNumbers)
            return verifyOwn(unjustified)
        }
        if let number { penalise(number, because: "proposal refused: \(error)") }
    }

    /// Whoever has no seat at this height may have had one below, and may get one above.
    private mutating func attend(_ message: ConsensusMessage, from number: PeerNumber) {
        guard mayCouncilChange, !runState.isHalted, !isFrozen else { return }
        let height = message.signedVote.vote.height
        if height <= tail.height, let certificate = tail.certificate {
            // Those who stay may all wait for what only those who left have sealed.
            announce(certificate, to: [number])
        } else if height > tail.height + 1 {
            keep(message, from: number)
            behind(number, of: height - 1)
        }
    }

    /// Holds a message of the next height, a few for each validator (consensus.md 17).
    ///
    /// Its signature is checked when its turn comes. Until then a validator speaks for itself only, so that nobody
    /// can fill another's place with forgeries.
    private mutating func keep(_ message: ConsensusMessage, from number: PeerNumber) {
        let signed = message.signedVote
        let afterNext = tail.height + 2 + (cheats(with: nextOverrides.overrides).run?.count ?? 0)
        guard signed.vote.height == afterNext, table[number]?.address == signed.validator else { return }
        buffer.hold(message, council: councils.council(at: tail.height + 1), admitsNewcomers: mayCouncilChange)
    }
}
