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
