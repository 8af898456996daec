import Chain
import Consensus
import EVM
import Primitives
import Ranger
import Validation

extension Node {
    /// A batch in one message stays below this.
    static var gossipBytesMax: Int { 1 << 20 }
    /// A node ignores the copies of a peer that is more than this many blocks ahead.
    static var copyLagMax: Height { 8 }

    /// Whether rangers get copies of pending transactions (architecture.md D22).
    var sharesPoolWithRangers: Bool { genesis.rules.isForDevelopment }

    /// Takes decoded transactions into the pool and answers whoever waits.
    mutating func admitted(_ entries: [OfferedTransaction?], from source: TransactionSource) {
        if runState.isRollingBack, source == .journal {
            return runState.holdBack(entries.compactMap(\.?.sent.transaction))
        }
        var ready: [PooledTransaction] = []
        var taken: [Transaction] = []
        let isFromClient: Bool = if case .client = source { true } else { false }
        let refusal =
            runState.isRollingBack
            ? PoolRefusal.syncing
            : standstill.map { PoolRefusal.stopped("\($1.reason); block \($0) is the last good one") }
        var conditions = PoolConditions(gasLimit: nextGasLimit, baseFee: nextBaseFee, now: now)
        // A chain that starts without fees has no minimum tip either, unless its manifest sets one.
        conditions.waivesTip = conditions.baseFee.isZero && !genesis.baseFeePerGas.isZero && genesis.rules.hasOverrides
        if case .peer(let number) = source {
            conditions.isCopy = sharesPoolWithRangers && !entries.isEmpty && entries[0] == nil
            // A node that is far behind needs its time for blocks, and would check the copies against an old state.
            if conditions.isCopy, table[number]?.head ?? 0 > tail.height + Self.copyLagMax { return }
        } else {
            conditions.isCopy = source == .preview
            conditions.isLocal = source != .preview
        }
        conditions.isRecalled = source == .journal
        if conditions.isRecalled { reportLostSidecars(of: entries) }
        for entry in entries {
            guard let entry, isFromClient || !overrides.drops.isDropped(entry.sent.transaction.hash) else { continue }
            let outcome = refusal.map { .failure($0) } ?? take(entry, from: source, in: conditions, &ready)
            switch outcome {
            case .success: taken.append(entry.sent.transaction)
            case .failure where source == .preview: break
            case .failure(let reason): recordRefusal(of: entry.sent, because: reason)
            }
            if case .client(let ticket) = source { emit(.reply(ticket: ticket, outcome)) }
        }
        guard !taken.isEmpty else { return }
        if isFromClient { liftDrops(of: taken) }
        announce(ready)
        endIdleness()
    }

    /// No client waits for the refusal of a transaction from the journal.
    private mutating func reportLostSidecars(of entries: [OfferedTransaction?]) {
        let lost: [OfferedTransaction] = entries.compactMap(\.self).filter {
            lacksSidecar($0.sent.transaction) && $0.sent.transaction.nonce >= $0.account?.nonce ?? 0
        }
        guard let first = lost.first?.sent.transaction.hash else { return }
        note(
            .remark(
                "cannot restore \(lost.count.counted("transaction")) whose blobs are expired or unavailable, such as \(first)"
            ))
    }

    var isCoalescing: Bool { mempool.isCoalescing && clock.rhythm == .onDemand }

    mutating func setCoalescing(_ isOn: Bool) {
        mempool.isCoalescing = isOn
        guard !isOn, !runState.isRollingBack else { return }
        if mempool.hasGossip { flushGossip() }
        endIdleness()
    }

    /// Removes transactions. Queued gossip is sent first, so that it does not reach peers after their own drop.
    private mutating func drop(_ hashes: [Hash32]) {
        flushGossip()
        for hash in hashes { _ = mempool.drop(hash) }
    }

    /// Drops what would block its sender's later transactions. A transaction that suits the next block stays: a peer may
    /// have accepted it after sealing the head.
    mutating func dropUnminable() {
        let hashes: [Hash32] = pool.unminable(
            baseFee: pool.limits.dropsUnderpriced ? min(tail.header.baseFeePerGas, nextBaseFee) : 0,
            gasLimit: max(tail.header.gasLimit, nextGasLimit))
        if !hashes.isEmpty { drop(hashes) }
    }

    /// Drops the transactions that a vote has excluded, because each would block all later ones of its sender.
    mutating func dropExcluded() {
        let hashes: [Hash32] = pool.withSuccessors(pool.excluded(by: chain.gas))
        guard let first = hashes.first else { return }
        drop(hashes)
        note(
            .remark(
                "dropped \(hashes.count.counted("transaction")), such as \(first): the block gas limit or the minimum base "
                    + "fee excludes \(hashes.count == 1 ? "it" : "them")"))
    }

    /// Tells of what could run now and could not before.
    mutating func announce(_ ready: [PooledTransaction]) {
        if !ready.isEmpty { emit(.announce(ready.map(\.sent))) }
    }

    private mutating func take(
        _ entry: OfferedTransaction, from source: TransactionSource, in conditions: PoolConditions,
        _ ready: inout [PooledTransaction]
    ) -> Result<Hash32, PoolRefusal> {
        let transaction = entry.sent.transaction
        if transaction.kind == .blob {
            guard !lacksSidecar(transaction) else { return .failure(.missingSidecar) }
            sidecars.index.touch(transaction.hash, at: now)
            updateBlobBaseFee()
        }
        let wasCopy = mempool.pool.isCopy(transaction.hash)
        do {
            ready += try mempool.add(entry, in: conditions, overridden: overrides.state)
        } catch {
            // Its first sender may be cut off from the council, so having a copy must not stop the relay.
            if wasCopy, !conditions.isCopy { relay(entry, from: source) }
            return .failure(error)
        }
        if !conditions.isCopy { relay(entry, from: source) }
        return .success(transaction.hash)
    }

    private mutating func relay(_ entry: OfferedTransaction, from source: TransactionSource) {
        let origin: PeerNumber? = if case .peer(let number) = source { number } else { nil }
        // The council is a full mesh: what one validator hands out needs no second telling.
        if origin.flatMap({ table[$0]?.isCouncil }) != true || isRanger { spread(entry.sent.transaction, from: origin) }
    }

    // MARK: Telling others

    private mutating func spread(_ transaction: Transaction, from origin: PeerNumber?) {
        guard let delay = mempool.queueGossip(of: transaction, from: origin, at: now) else { return }
        emit(.setTimer(.gossip, after: delay))
    }

    mutating func flushGossip() {
        let batch = mempool.takeGossip(at: now)
        for number in table.confidants {
            tell(batch.compactMap { $0.from == number ? nil : $0.envelope }, to: number)
        }
        let receivers = copyReceivers
        guard !receivers.isEmpty else { return }
        let copies = mempool.admitCopies(batch.compactMap { $0.from == nil ? $0.envelope : nil }, at: now)
        for number in receivers { tell(copies, to: number, asCopies: true) }
    }

    /// The peers that get copies. Only the node that a client has called sends them, so each peer gets one.
    private var copyReceivers: [PeerNumber] {
        sharesPoolWithRangers && !table.councilNumbers.isEmpty ? table.rangerNumbers : []
    }

    mutating func tell(_ transactions: [Bytes], to number: PeerNumber, asCopies: Bool = false) {
        if !transactions.isEmpty { sendNewOverrides(to: number) }
        let marker: [Bytes] = asCopies ? [[]] : []
        var envelopes = marker
        var bytes = 0
        for envelope in transactions {
            if envelopes.count == Message.transactionsMax || bytes > Self.gossipBytesMax {
                send(.transactions(envelopes), to: [number])
                (envelopes, bytes) = (marker, 0)
            }
            envelopes.append(envelope)
            bytes += envelope.count
        }
        if envelopes.count > marker.count { send(.transactions(envelopes), to: [number]) }
    }

    /// Sends transactions that have been gossiped before to one peer, in the form that this peer gets.
    private mutating func retell(_ envelopes: [Bytes], to number: PeerNumber) {
        if table.confidants.contains(number) { return tell(envelopes, to: number) }
        tell(CopyLimiter.firstPeriod(of: envelopes), to: number, asCopies: true)
    }

    /// Of what clients sent here a node may not have heard that has just said hello, or has got a seat in the council.
    mutating func tellLocals(to peer: Peer) {
        if !overrides.isEmpty { sendNewOverrides(to: peer.number) }
        guard (table.confidants + copyReceivers).contains(peer.number) else { return }
        retell(pool.localTransactions().prefix(Message.transactionsMax).map(\.envelope), to: peer.number)
    }

    /// Looks after what has waited for long.
    mutating func maintainPool() {
        mempool.expireIfDue(at: now)
        let envelopes = mempool.takeReminders(at: now)
        guard !envelopes.isEmpty else { return }
        for number in table.confidants + copyReceivers { retell(envelopes, to: number) }
    }
}
