import Chain
import Primitives

/// Transactions that peers have told of, not yet looked at.
struct PostponedGossip: Sendable {
    /// About 30,000 transfers. With more the block has to share the cores.
    static let bytesMax: Int = 4 << 20
    /// Messages, whatever they hold.
    static let batchesMax: Int = 1_024

    private(set) var batches: [(envelopes: [Bytes], from: PeerNumber)] = []
    private var byteCount: Int = 0

    var isFull: Bool { byteCount >= Self.bytesMax || batches.count >= Self.batchesMax }

    mutating func append(_ envelopes: [Bytes], from number: PeerNumber) {
        batches.append((envelopes, number))
        byteCount += envelopes.reduce(0) { $0 + $1.count }
    }
}

// A large block goes before gossip (architecture.md D21). What peers tell of meanwhile is for a later block, and recovering its
// senders would take half of the cores from this one, for which clients wait.
extension Node {
    /// Smaller blocks are agreed on before gossip could be in their way.
    static var largeBlockTransactionsMin: Int { 256 }

    /// Lets gossip wait until the block is sealed, and at most a quarter of the block time: it has to be in the pool for the
    /// next one. So without a block time nothing waits.
    mutating func givePrecedence(toBlockOf transactionCount: Int) {
        guard postponed == nil, blockTime > .zero, transactionCount >= Self.largeBlockTransactionsMin else { return }
        postponed = PostponedGossip()
        out.append(.setTimer(.precedence, after: blockTime / 4))
    }

    mutating func endPrecedence() {
        guard let waiting = postponed.take() else { return }
        out.append(.cancelTimer(.precedence))
        for (envelopes, number) in waiting.batches { out.append(.admit(envelopes, from: number)) }
    }

    mutating func receive(transactions envelopes: [Bytes], from number: PeerNumber) {
        guard postponed != nil else { return out.append(.admit(envelopes, from: number)) }
        postponed?.append(envelopes, from: number)
        if postponed?.isFull == true { endPrecedence() }
    }
}
