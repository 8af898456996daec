import Chain
import Consensus
import EVM
import Primitives
import Ranger
import Validation

extension Node {
    /// Transactions are sent on in batches, at most one in this time.
    static var gossipDelay: Duration { .milliseconds(3) }
    /// Transactions that wait for the next batch; more are left to whoever else has them.
    static var gossipMax: Int { 16_384 }
    /// A batch in one message stays below this.
    static var gossipBytesMax: Int { 1 << 20 }
    /// What clients sent here and no block has taken is told to the council again this often.
    static var reminderPeriod: Duration { .seconds(30) }
    /// So many transactions at a time.
    static var reminderMax: Int { 256 }
    /// Queued transactions whose time is over are looked for this often.
    static var expiryPeriod: Duration { .seconds(60) }

    /// Takes decoded transactions into the pool and answers whoever waits.
    mutating func admitted(_ entries: [OfferedTransaction?], from source: TransactionSource) {
        if continuing != nil, source == .journal { return heldBack += entries.compactMap(\.?.sent.transaction) }
        var ready: [PooledTransaction] = []
        var isAnyTaken = false
        let refusal =
            continuing != nil
            ? PoolRefusal.syncing
            : standstill.map { PoolRefusal.stopped("\($1.reason); block \($0) is the last good one") }
        var conditions = PoolConditions(
            gasLimit: chain.gasLimit(after: tail.header.gasLimit), baseFee: chain.baseFee(after: tail.header), now: now)
        if case .peer = source {} else { conditions.isLocal = true }
        conditions.isRecalled = source == .journal
        for entry in entries {
            guard let entry else { continue }
            let outcome = refusal.map { .failure($0) } ?? take(entry, from: source, in: conditions, &ready)
            if case .success = outcome { isAnyTaken = true }
            if case .client(let ticket) = source { out.append(.reply(ticket: ticket, outcome)) }
        }
        guard isAnyTaken else { return }
        announce(ready)
        endIdleness()
    }

    /// Tells of what could run now and could not before.
    mutating func announce(_ ready: [PooledTransaction]) {
        if !ready.isEmpty { out.append(.announce(ready.map(\.sent))) }
    }

    private mutating func take(
        _ entry: OfferedTransaction, from source: TransactionSource, in conditions: PoolConditions,
        _ ready: inout [PooledTransaction]
    ) -> Result<Hash32, PoolRefusal> {
        do {
            ready += try pool.add(lateChanges.current(entry), in: conditions)
        } catch {
            return .failure(error)
        }
        let origin: PeerNumber? = if case .peer(let number) = source { number } else { nil }
        // The council is a full mesh: what one validator hands out needs no second telling.
        if origin.flatMap({ table[$0]?.isCouncil }) != true || isRanger { spread(entry.sent.transaction, from: origin) }
        return .success(entry.sent.transaction.hash)
    }

    /// Brings the pool up to a new block.
    mutating func settlePool(after changes: StateChanges) {
        let keys = changes.storage.filter { $0.address == SystemAddress.accountKeys }
        announce(pool.update(accounts: changes.accounts.map { ($0.address, $0.after) }, keys: keys))
        lateChanges.add(changes.accounts, keys: keys)
    }

    // MARK: Telling others

    private mutating func spread(_ transaction: Transaction, from origin: PeerNumber?) {
        guard gossip.count < Self.gossipMax else { return }
        if gossip.isEmpty { out.append(.setTimer(.gossip, after: max(gossipDue - now, .zero))) }
        gossip.append((transaction.envelope, origin))
    }

    mutating func flushGossip() {
        let batch = gossip
        (gossip, gossipDue) = ([], now + Self.gossipDelay)
        for number in table.confidants {
            tell(batch.compactMap { $0.from == number ? nil : $0.envelope }, to: number)
        }
    }

    private mutating func tell(_ transactions: [Bytes], to number: PeerNumber) {
        var envelopes: [Bytes] = []
        var bytes = 0
        for envelope in transactions {
            if envelopes.count == Message.transactionsMax || bytes > Self.gossipBytesMax {
                send(.transactions(envelopes), to: [number])
                (envelopes, bytes) = ([], 0)
            }
            envelopes.append(envelope)
            bytes += envelope.count
        }
        if !envelopes.isEmpty { send(.transactions(envelopes), to: [number]) }
    }

    /// Of what clients sent here a node may not have heard that has just said hello, or has got a seat in the council.
    mutating func tellLocals(to peer: Peer) {
        guard table.confidants.contains(peer.number) else { return }
        tell(pool.localTransactions().prefix(Message.transactionsMax).map(\.envelope), to: peer.number)
    }

    /// Looks after what has waited for long.
    mutating func maintainPool() {
        if now >= expiryDue {
            expiryDue = now + Self.expiryPeriod
            pool.expire(at: now)
        }
        guard now >= reminderDue else { return }
        reminderDue = now + Self.reminderPeriod
        // Batches get lost: their receiver was down, or its pool was full.
        let waiting = pool.localTransactions(arrivedBefore: now - Self.reminderPeriod)
        let envelopes = waiting.prefix(Self.reminderMax).map(\.envelope)
        for number in table.confidants { tell(envelopes, to: number) }
    }
}
