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
    /// Accounts that had code before the rollback. A call to one waits until it has code again, because it would
    /// otherwise succeed as a plain transfer: its KLAY would be lost, and its sender's later calls would overtake others'.
    var contracts: Set<Address> = []

    static let blocksMax: Int = 8
}

// What this node had before it was started again, or before its chain went back, is offered to the pool.
extension Host {
    /// Transactions that are looked at before others have a turn.
    private static let recalledAtOnce = 512

    func recall(_ envelopes: [Bytes]) {
        let (era, contracts) = (node.eras.identity, stranded.contracts)
        crew.read { reader in
            for start in stride(from: 0, to: envelopes.count, by: Self.recalledAtOnce) {
                let chunk = Array(envelopes[start..<min(start + Self.recalledAtOnce, envelopes.count)])
                let entries = reader.entries(for: chunk)
                let called: [Address] = entries.compactMap { $0?.sent.transaction.to }.filter(contracts.contains)
                let missing: Set<Address> = reader.lackingCode(Set(called))
                self.loop.execute { self.assumeIsolated { $0.takeBack(chunk, entries, of: era, missing: missing) } }
            }
            // Behind the last of these events: what a block has included meanwhile is let go of.
            self.loop.execute { self.assumeIsolated { $0.rewriteJournal() } }
        }
    }

    /// - Parameters:
    ///   - entries: The envelopes as they stood on the chain of `era`.
    ///   - missing: The contracts that did not exist there.
    private func takeBack(
        _ envelopes: [Bytes], _ entries: [OfferedTransaction?], of era: ChainIdentity, missing: Set<Address>
    ) {
        guard node.eras.identity == era else {
            // The chain has gone back since: the senders' accounts are others now.
            if node.eras.latest?.keepsTransactions == true { recall(envelopes) }
            return
        }
        let ready = entries.filter { $0?.sent.transaction.to.map(missing.contains) != true }
        handle(.admitted(ready, from: .journal))
        guard stranded.blocksLeft > 0 else { return }
        let refused = entries.compactMap(\.self).filter { entry in
            !node.pool.contains(entry.sent.transaction.hash)
                && entry.sent.transaction.nonce >= entry.account?.nonce ?? 0
        }
        stranded.envelopes += refused.map(\.sent.transaction.envelope)
        if refused.count < entries.count { stranded.blocksLeft = StrandedTransactions.blocksMax }
    }

    /// A block with transactions has come. Whether it has deployed a contract is read from the disk.
    func recallStranded() {
        guard !stranded.envelopes.isEmpty else { return }
        onceStored { host in
            guard !host.stranded.envelopes.isEmpty else { return }
            host.recall(host.stranded.envelopes)
            host.stranded.envelopes = []
            host.stranded.blocksLeft -= 1
        }
    }
}
