public import Chain
import Consensus
import Crypto
import EVM
package import FaultProofs
import Primitives
import Ranger
import Replays
import Validation

// A node that trusts a `RecoveryRecord` rolls back, restarts with the peers that it has, and sends them the record. Nodes
// in different eras sign for different identities, so they ignore each other's blocks and votes until they agree.
extension Node {
    /// The decisions by which the chain has come about.
    public var eras: Eras { settings.chain.eras }

    /// What votes about the block at `height` are signed for.
    func identity(at height: Height) -> ChainIdentity { eras.identity(at: height) }

    /// Whether the last decision names a block that is at least as high: there is nothing to vote about, only to fetch.
    /// Our votes of those heights may be forgotten.
    func isSettled(_ height: Height) -> Bool { eras.latest.map { height <= $0.height } ?? false }

    package func isOfOurEra(_ peer: Peer) -> Bool { peer.era == eras.identity.genesis }

    /// Whether a proven fault is one of this era: of another, it stops nobody.
    func isOfOurEra(_ fault: ProvenFault) -> Bool {
        fault.recovery == eras.recovery(at: fault.height)
    }

    /// Whether the chain has had the era of a fault. Anybody can invent a record that makes their own keys the council.
    package func hasHadEra(of fault: ProvenFault) -> Bool {
        guard let record = fault.recovery else { return true }
        let identity: Hash32 = record.identity(of: genesis.identity).genesis
        if eras.decisions.contains(where: { $0.recovery == record || $0.recovery.previous == identity }) { return true }
        // Rollbacks erase the records of the eras that they undo. Only the chain's own validators can vouch for those.
        return eras.latest.map { record.era <= $0.era } == true
            && fault.guilty.contains { councils.hasSeated($0, in: 0...Height.max) }
    }

    /// Whether this message means something here, whatever era its sender is in.
    func isHeard(_ message: Message, from peer: Peer) -> Bool {
        switch message {
        case .hello, .tokenProof, .tokenRequired, .decisions, .getDecisions, .getPeers, .peers, .sidecars: true
        default: !runState.isRollingBack && isOfOurEra(peer)
        }
    }

    /// Tells by which decision this node goes on, and how far it is.
    func greeting(isFirst: Bool) -> [Message] {
        let hello = Message.hello(
            Hello(
                name: settings.name, isRanger: isRanger, head: tail.height, headHash: tail.hash,
                listen: settings.listen))
        guard let latest = eras.latestDecision else { return [hello] }
        // A connection begins with a hello. What it says of the head counts in its own era only.
        return (isFirst ? [hello] : []) + [.decisions([latest], areAll: false), hello]
    }

    /// Whoever commands this node has decided.
    mutating func decided(_ decision: Decision, restoring changes: [Override.Change]) {
        guard runState.isRunning, decision.recovery.previous == eras.identity.genesis else { return }
        var next = eras
        next.begin(decision)
        (runState.restoring, runState.hasDecided) = (changes, true)
        rollBack(by: next)
    }

    /// Whoever is in another era may have missed what it was told.
    mutating func remindOfEra() {
        guard !runState.isRollingBack else { return }
        for peer in table.peers where peer.hello != nil && !isOfOurEra(peer) {
            for message in greeting(isFirst: false) + [.getDecisions] { send(message, to: [peer.number]) }
        }
    }

    /// Sends a peer the recovery records that it lacks, and this node's head.
    mutating func tellDecisions(to peer: Peer) {
        // A test suite leaves thousands of records, and a peer nearly always lacks at most the last.
        let lacksOlder: Bool = !isOfOurEra(peer) && peer.era != eras.latest?.previous
        let records: [Decision] = lacksOlder ? eras.decisions : eras.latestDecision.map { [$0] } ?? []
        send(.decisions(records, areAll: lacksOlder || records.isEmpty), to: [peer.number])
        for case let message in greeting(isFirst: true).suffix(1) { send(message, to: [peer.number]) }
    }

    /// A peer goes on by these decisions; by none where it is in the era of the genesis.
    mutating func heard(_ decisions: [Decision], areAll: Bool, from number: PeerNumber) {
        let latest = decisions.last?.recovery
        let identity: Hash32 =
            latest == eras.latest
            ? eras.identity.genesis : latest?.identity(of: genesis.identity).genesis ?? genesis.hash
        let isNews = table[number]?.era != identity
        if isNews { table.update(number) { ($0.era, $0.head) = (identity, 0) } }
        guard let latest, identity != eras.identity.genesis else {
            // What was said before the two agreed was not heard.
            if isNews, let peer = table[number], peer.hasGreetedInItsEra { tellLocals(to: peer) }
            // The peer has ignored this era's announcements so far, and an idle chain does not repeat them.
            if isNews, identity == eras.identity.genesis, !isSettled(tail.height), let certificate = tail.certificate {
                announce(certificate, to: [number])
            }
            if !isRanger, table[number]?.isCouncil == true { repeatRound(to: number) }
            return
        }
        guard runState.isRunning, eras.isOutdated(by: latest) else { return }
        var next = Eras(genesis.identity)
        if !areAll {
            guard latest.previous == eras.identity.genesis else { return send(.getDecisions, to: [number]) }
            next = eras
        }
        let known: Set<Decision> = areAll ? Set(eras.decisions) : []
        for decision in decisions where !known.contains(decision) {
            guard isTrusted(decision) else {
                let key: String =
                    genesis.rules.recoveryKey.map { ". The genesis names the key \($0.bytes.hex)" } ?? ""
                return note(
                    .remark(
                        "a peer rolled back to block \(decision.recovery.height), but no key that this node trusts "
                            + "signed the recovery record: see \"deciders\" in this node's configuration\(key)"))
            }
        }
        for decision in decisions { next.begin(decision) }
        rollBack(by: next)
    }

    private func isTrusted(_ decision: Decision) -> Bool {
        decision.isSigned(
            byOneOf: settings.deciders, orBy: councils.council(at: decision.recovery.height + 1),
            of: genesis.identity, scheme: scheme)
    }

    /// Clocks tell whole milliseconds, and no two agree. What a test has sent just before it goes back must not come again.
    private static var clockTolerance: Duration { .milliseconds(50) }

    /// What waits here and shall do so in the next era: read before `Event.rolledBack`.
    public var transactionsToKeep: [Transaction] {
        guard let decision = runState.pendingEras?.latest else { return [] }
        // The replay queue has the pool.
        if decision.keepsTransactions { return runState.heldBack }
        // Whoever hears of a decision late has taken some since: only what came before is to be forgotten.
        let decided = time.sinceStart(unixMilliseconds: decision.decidedAt)
        return pool.transactions(arrivedAfter: decided + Self.clockTolerance)
    }

    private mutating func rollBack(by eras: Eras) {
        // The host answers in order, so these proofs are built before their state is discarded.
        prove(with: nil)
        examineSuspects(includingCandidates: true)
        for height in forks.heights { reviseFork(at: height, isLastChance: true) }
        storeRecords()
        runState.beginRollback(to: eras)

        mempool.dropPostponed()
        dropParkedBatches()
        for timer in NodeTimer.allCases where timer != .maintenance { emit(.cancelTimer(timer)) }
        emit(.rollBack(by: eras))
    }

    /// The disk has gone back: this node begins anew after `tail`, with its peers and the faults that it knows.
    mutating func rolledBack(after tail: ChainHead, _ councils: ProvenCouncils, served: Set<UInt64>) {
        guard let eras = runState.pendingEras else { return }
        var memory = NodeMemory(tail: tail)
        memory.councils = councils
        // Whoever has lost its votes may have been in this era before.
        recollection?.carryOver(to: &memory)
        let wasOnDemand: Bool = clock.rhythm.waits
        let (restoring, hasDecided): ([Override.Change], Bool) = (runState.restoring, runState.hasDecided)
        let keepsOverrides: Bool = eras.latest?.keepsOverrides(above: tail.height) == true
        let kept: [Override] = keepsOverrides ? overrides.all.filter { !served.contains($0.id) } : []
        reset(to: memory, in: eras)
        runState.announcesEra = hasDecided
        if wasOnDemand { awaitMiningMode() }
        note(.rolledBack(height: tail.height, era: eras.latest?.era ?? 0))
        for message in greeting(isFirst: false) { send(message, to: table.numbers) }
        beginEra()
        if !kept.isEmpty { overridden(by: kept) }
        if !restoring.isEmpty { overridden(by: overrides.numbered(restoring, by: address, at: time.unixMilliseconds)) }
    }
}

extension Event {
    /// Whether it means something while the disk goes back: the answers to what was asked before do not.
    var outlivesEra: Bool {
        switch self {
        case .peerUp, .peerDown, .connectFailed, .reached, .received, .heard, .keyClash, .clockSet, .storageFailed,
            .rolledBack, .admitted, .verified, .examined, .proved, .survey, .dropped, .coalescing, .sidecar,
            .peerListed, .linksAwaited, .peerPaused, .timer(.maintenance):
            true
        case .started, .validated, .built, .durable, .signed, .timer, .decided, .found, .overridden, .replay,
            .requested, .headersRead,
            .foundBehind, .rootClockOffset:
            false
        }
    }
}
