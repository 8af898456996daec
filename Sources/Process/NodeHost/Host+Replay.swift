import Chain
import NIOCore
import Node
import Primitives
import Replays
import Storage

// The replay queue and the journal: what a node had before a rollback or a restart.
extension Host {
    /// Transactions that are looked at before others have a turn.
    private static let recalledAtOnce: Int = 512

    func perform(_ action: ReplayAction) {
        let era: Hash32 = node.eras.identity.genesis
        switch action {
        case .step(let step):
            ledger.run(step) { [reader = crew.reader] result in
                switch result {
                case .failure(let error): self.post(.storageFailed("the replay has failed: \(error)"))
                case .success(let progress):
                    let entries: [OfferedTransaction?] = reader.entries(for: progress.envelopes)
                    self.loop.execute { self.assumeIsolated { $0.stepped(progress, entries, in: era) } }
                }
            }
        case .decode(let offer, let peer):
            crew.read { reader in
                let sent: [SentTransaction] = reader.entries(for: offer.envelopes).compactMap(\.?.sent)
                self.post(.replay(.offered(offer, sent, from: peer)))
            }
        case .forget(let hashes): ledger.update({ try $0.forgetReplay(of: hashes) }) { self.post(.storageFailed($0)) }
        }
    }

    private func stepped(_ progress: ReplayProgress, _ entries: [OfferedTransaction?], in era: Hash32) {
        guard node.eras.identity.genesis == era else { return }
        handle(.replay(.stepped(progress, entries)))
        // The queue lets go of the pending transactions at its end.
        if progress.outcome.releasesPending, !entries.isEmpty { rewriteJournal() }
    }

    /// Offers the transactions of the journal to the pool.
    func recall(_ envelopes: [Bytes]) {
        let era: ChainIdentity = node.eras.identity
        crew.read { reader in
            for start in stride(from: 0, to: envelopes.count, by: Self.recalledAtOnce) {
                let chunk: [Bytes] = Array(envelopes[start...].prefix(Self.recalledAtOnce))
                let entries: [OfferedTransaction?] = reader.entries(for: chunk)
                self.loop.execute { self.assumeIsolated { $0.takeBack(chunk, entries, of: era) } }
            }
            // After the last of these events, so that the journal loses only what a block has included meanwhile.
            self.loop.execute { self.assumeIsolated { $0.rewriteJournal() } }
        }
    }

    /// - Parameter entries: The envelopes with their senders' accounts on the chain of `era`.
    private func takeBack(_ envelopes: [Bytes], _ entries: [OfferedTransaction?], of era: ChainIdentity) {
        guard node.eras.identity != era else { return handle(.admitted(entries, from: .journal)) }
        // A rollback has changed those accounts since.
        if node.eras.latest?.keepsTransactions == true { recall(envelopes) }
    }
}
