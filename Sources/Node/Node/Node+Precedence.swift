import Primitives

// A large block goes before gossip (architecture.md D21). What peers tell of meanwhile is for a later block, and recovering its
// senders would take half of the cores from this one, for which clients wait.
extension Node {
    /// Smaller blocks are agreed on before gossip could be in their way.
    static var largeBlockTransactionsMin: Int { 256 }

    /// Lets gossip wait until the block is sealed, and at most a quarter of the block time: it has to be in the pool for the
    /// next one. So without a block time nothing waits.
    mutating func givePrecedence(toBlockOf transactionCount: Int) {
        guard !mempool.isPostponing, blockTime > .zero, transactionCount >= Self.largeBlockTransactionsMin else {
            return
        }
        mempool.beginPostponing()
        emit(.setTimer(.precedence, after: blockTime / 4))
    }

    mutating func endPrecedence() {
        guard let waiting = mempool.endPostponing() else { return }
        emit(.cancelTimer(.precedence))
        for (envelopes, number) in waiting.batches { admit(envelopes, from: number) }
    }

    mutating func receive(transactions envelopes: [Bytes], from number: PeerNumber) {
        guard mempool.isPostponing else { return admit(envelopes, from: number) }
        if mempool.postpone(envelopes, from: number) { endPrecedence() }
    }
}
