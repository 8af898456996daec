import Chain
import EVM
import NIOCore
import Node
import Primitives

/// Transactions of blocks that were left, which the pool has refused: they may count on what others did there, such as a gift,
/// a deployment or a fee payer's new key.
struct StrandedTransactions {
    var envelopes: [Bytes] = []
    /// For how many more blocks with transactions they are offered again; all of `blocksMax` whenever the pool takes one.
    var blocksLeft: Int = 0

    static let blocksMax: Int = 8
}

// What this node had before it was started again, or before its chain went back, is offered to the pool.
extension Host {
    /// Transactions that are looked at before others have a turn.
    private static let recalledAtOnce = 512

    func recall(_ envelopes: [Bytes]) {
        let era = node.eras.identity
        crew.read { reader in
            for start in stride(from: 0, to: envelopes.count, by: Self.recalledAtOnce) {
                let chunk = Array(envelopes[start..<min(start + Self.recalledAtOnce, envelopes.count)])
                let entries = reader.entries(for: chunk)
                self.loop.execute { self.assumeIsolated { $0.takeBack(chunk, entries, of: era) } }
            }
            // Behind the last of these events: what a block has included meanwhile is let go of.
            self.loop.execute { self.assumeIsolated { $0.rewriteJournal() } }
        }
    }

    /// - Parameter entries: The envelopes as they stood on the chain of `era`.
    private func takeBack(_ envelopes: [Bytes], _ entries: [OfferedTransaction?], of era: ChainIdentity) {
        guard node.eras.identity == era else {
            // The chain has gone back since: the senders' accounts are others now.
            if node.eras.latest?.keepsTransactions == true { recall(envelopes) }
            return
        }
        handle(.admitted(entries, from: .journal))
        guard stranded.blocksLeft > 0 else { return }
        let refused = entries.compactMap(\.self).filter { entry in
            !node.pool.contains(entry.sent.transaction.hash)
                && entry.sent.transaction.nonce >= entry.account?.nonce ?? 0
        }
        stranded.envelopes += refused.map(\.sent.transaction.envelope)
        if refused.count < entries.count { stranded.blocksLeft = StrandedTransactions.blocksMax }
    }

    /// A block with transactions has come. The pool knows what it has changed, though the disk may not yet.
    func recallStranded() {
        guard !stranded.envelopes.isEmpty else { return }
        recall(stranded.envelopes)
        stranded = StrandedTransactions(blocksLeft: stranded.blocksLeft - 1)
    }
}
