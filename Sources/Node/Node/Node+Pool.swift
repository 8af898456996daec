import Chain
import Consensus
import Primitives
import Ranger
import Validation

extension Node {
    /// A batch in one message stays below this.
    static var gossipBytesMax: Int { 1 << 20 }

    /// Takes decoded transactions into the pool and answers whoever waits.
    mutating func admitted(_ entries: [OfferedTransaction?], from source: TransactionSource) {
        if runState.isRollingBack, source == .journal {
            return runState.holdBack(entries.compactMap(\.?.sent.transaction))
        }
        var ready: [PooledTransaction] = []
        var isAnyTaken = false
        let refusal =
            runState.isRollingBack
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
            if case .client(let ticket) = source { emit(.reply(ticket: ticket, outcome)) }
        }
        guard isAnyTaken else { return }
        announce(ready)
        endIdleness()
    }

    /// Removes transactions. Queued gossip is sent first, so that it does not reach peers after their own drop.
    mutating func drop(_ hashes: [Hash32]) {
        flushGossip()
        for hash in hashes { _ = mempool.drop(hash) }
    }

    /// Tells of what could run now and could not before.
    mutating func announce(_ ready: [PooledTransaction]) {
        if !ready.isEmpty { emit(.announce(ready.map(\.sent))) }
    }

    private mutating func take(
        _ entry: OfferedTransaction, from source: TransactionSource, in conditions: PoolConditions,
        _ ready: inout [PooledTransaction]
    ) -> Result<Hash32, PoolRefusal> {
        do {
            ready += try mempool.add(entry, in: conditions)
        } catch {
            return .failure(error)
        }
        let origin: PeerNumber? = if case .peer(let number) = source { number } else { nil }
        // The council is a full mesh: what one validator hands out needs no second telling.
        if origin.flatMap({ table[$0]?.isCouncil }) != true || isRanger { spread(entry.sent.transaction, from: origin) }
        return .success(entry.sent.transaction.hash)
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
        mempool.expireIfDue(at: now)
        let envelopes = mempool.takeReminders(at: now)
        for number in table.confidants { tell(envelopes, to: number) }
    }
}
