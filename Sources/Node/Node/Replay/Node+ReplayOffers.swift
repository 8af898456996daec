import Chain
import Primitives
import Replays
import Validation

// A ranger, or a validator that a recovery has removed, may be the only node that has a discarded block. It announces
// each batch, and a validator that has nothing of its own to replay asks one such peer at a time.
extension Node {
    /// A peer that claims to be further ahead could otherwise make every block up to that height due.
    private static var offerLeadMax: Height { 8 }

    /// The batch that this node passes on. Its peers need not be connected to every validator.
    private var batchToOffer: ReplayOffers.Offer? {
        guard let batch = replay.batch, let height = replay.stepped?.height else { return replay.offers.current }
        return ReplayOffers.Offer(height: height, batch: batch)
    }

    mutating func announceReplay() {
        guard runState.isRunning, !isFrozen, replay.batch != nil, let height = replay.stepped?.height else { return }
        send(.replay(.available(height)), to: table.peers.filter(isOfOurEra).map(\.number))
    }

    mutating func receive(_ message: ReplayMessage, from peer: Peer) {
        switch message {
        case .request:
            let offer: ReplayOffer? = batchToOffer.map {
                ReplayOffer(
                    height: $0.height, envelopes: $0.batch.transactions.map(\.transaction.envelope),
                    contracts: $0.batch.contracts.sorted())
            }
            send(.replay(.offer(offer)), to: [peer.number])
        case .available(let height):
            // A batch may have impersonated transactions, which need the token.
            guard eras.latest?.keepsTransactions == true, trusts(peer.number) else { return }
            replay.offers.lastAnnouncement = now
            requestOffer(after: height, from: peer.number)
        case .offer(let offer):
            guard replay.offers.request?.peer == peer.number else { return }
            guard let offer, offer.height <= tail.height + Self.offerLeadMax else { return replay.offers.request = nil }
            emit(.replay(.decode(offer, from: peer.number)))
        }
    }

    private mutating func requestOffer(after height: Height, from number: PeerNumber) {
        guard takesPart, replay.batch == nil, replay.offers.current.map({ $0.height < height }) ?? true,
            replay.offers.request.map({ now - $0.at >= ReplayOffers.requestTimeout }) ?? true
        else { return }
        replay.offers.request = (number, now)
        send(.replay(.request), to: [number])
    }

    mutating func take(_ offer: ReplayOffer, _ transactions: [SentTransaction], from number: PeerNumber) {
        guard replay.offers.request?.peer == number else { return }
        var batch: ReplayBatch = .init()
        batch.transactions = transactions.filter { !overrides.drops.isDropped($0.transaction.hash) }
        batch.contracts = Set(offer.contracts)
        replay.offers.request = nil
        replay.offers.current = ReplayOffers.Offer(height: offer.height, batch: batch)
        for transaction in transactions.map(\.transaction) where lacksSidecar(transaction) {
            sidecars.fetch(transaction.hash, transaction.blobVersionedHashes, from: table[number]?.address, at: now)
        }
        advanceSidecars()
        if table[number]?.isCouncil == false { send(.replay(.available(offer.height)), to: table.councilNumbers) }
    }

    /// The blob transactions of the offer, whose sidecars this node fetches like those of gossip.
    var offeredBlobTransactions: [Hash32] {
        (replay.offers.current?.batch.transactions ?? []).filter { $0.transaction.kind == .blob }.map(
            \.transaction.hash)
    }

    var isOfferDue: Bool {
        replay.offers.isDue(after: tail.height, at: now)
            && !offeredBlobTransactions.contains { sidecars.fetches[$0]?.failedPasses == 0 }
    }
}
