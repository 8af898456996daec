import Chain
import Primitives

// Gossip carries blob transactions without their sidecars. They reach the pool once those are fetched, and the peer's later
// transactions wait behind them, because barriers and `--order fifo` rely on the order of a link.
extension Node {
    mutating func admit(_ envelopes: [Bytes], from number: PeerNumber) {
        let lacking: [Transaction] = envelopes.compactMap(blobTransactionToFetch)
        let earlier: [ParkedBatch] = sidecars.parked.filter { $0.peer == number }
        guard !lacking.isEmpty || !earlier.isEmpty else { return emit(.admit(envelopes, from: number)) }
        let bytes: Int = envelopes.reduce(0) { $0 + $1.count }
        guard earlier.count < ParkedBatch.perPeerMax,
            earlier.reduce(bytes, { $0 + $1.byteCount }) <= ParkedBatch.bytesPerPeerMax
        else { return emit(.admit(envelopes, from: number)) }
        let awaited: ArraySlice<Transaction> = lacking.prefix(
            earlier.reduce(pool.limits.blobsMax) { $0 - $1.awaited.count })
        for transaction in awaited where sidecars.fetches[transaction.hash] == nil {
            sidecars.fetch(transaction.hash, transaction.blobVersionedHashes, from: table[number]?.address, at: now)
        }
        sidecars.parked.append(
            ParkedBatch(
                peer: number, envelopes: envelopes, byteCount: bytes, arrival: now, awaited: awaited.map(\.hash)))
        if !awaited.isEmpty { advanceSidecars() }
    }

    /// Nil also for an envelope that the pool will refuse anyway.
    private func blobTransactionToFetch(_ envelope: Bytes) -> Transaction? {
        guard envelope.first == Transaction.Kind.blob.rawValue, let blobs = rules.blobs,
            let transaction = try? Transaction(envelope: envelope),
            !transaction.blobVersionedHashes.isEmpty,
            transaction.blobVersionedHashes.count <= blobs.transactionBlobsMax,
            !sidecars.holds(transaction.hash), sidecars.index.inclusions[transaction.hash] == nil,
            !pool.contains(transaction.hash)
        else { return nil }
        return transaction
    }

    mutating func releaseParkedBatches() {
        guard !sidecars.parked.isEmpty else { return }
        var (waiting, blocked): ([ParkedBatch], Set<PeerNumber>) = ([], [])
        for var batch in sidecars.parked {
            batch.awaited.removeAll { sidecars.fetches[$0]?.failedPasses ?? .max >= ParkedBatch.passesMax }
            if !batch.awaited.isEmpty, now - batch.arrival < ParkedBatch.lifetime, table[batch.peer] != nil {
                blocked.insert(batch.peer)
            }
            guard !blocked.contains(batch.peer) else {
                waiting.append(batch)
                continue
            }
            emit(.admit(batch.envelopes, from: batch.peer))
            if batch.precedesMining { overrideGossip.miningRequested() }
            countAnswers(behind: batch)
        }
        sidecars.parked = waiting
        overrideGossip.awaitsSidecars = waiting.contains(where: \.precedesMining)
    }

    mutating func dropParkedBatches() {
        for batch in sidecars.parked { countAnswers(behind: batch) }
        sidecars.parked = []
    }

    private mutating func countAnswers(behind batch: ParkedBatch) {
        for _ in 0..<batch.answers { table.countAnswer(from: batch.peer) }
    }

    /// A peer has answered a survey.
    mutating func countAnswer(from number: PeerNumber) {
        guard let last = sidecars.parked.lastIndex(where: { $0.peer == number }) else {
            return table.countAnswer(from: number)
        }
        sidecars.parked[last].answers += 1
    }

    /// The block of a request to mine must include the transactions that have arrived before it.
    mutating func holdMiningForParkedBatches() {
        for position in sidecars.parked.indices { sidecars.parked[position].precedesMining = true }
        overrideGossip.awaitsSidecars = !sidecars.parked.isEmpty
    }

    /// Tells the pool which blob transactions the next block can include.
    mutating func updateBlobBaseFee() {
        mempool.setBlobBaseFee(rules.blobBaseFee(after: tail.header, runLength: tail.extension.runLength))
    }
}
