import OffChain
import Primitives

// Handing coins from one wallet to another.
extension CoinBook {
    /// The offer of a coin whose transfer is in a block.
    func offer(of coin: WalletCoin) throws(RecordFailure) -> CoinOffer? {
        guard coin.isAccepted, let history = histories[coin.id],
            let next = history.holdings(after: coin.receivedAt).first
        else { return nil }
        var entries: [(block: UInt64, bytes: Bytes)] = []
        for block in (history.start..<max(history.start, next.block)).prefix(PlasmaLimits.entriesMax) {
            if let entry = try entry(of: coin.id, in: block + 1) { entries.append((block + 1, entry.bytes)) }
        }
        if let last = entries.last, last.block < next.block, let entry = try entry(of: coin.id, in: next.block) {
            entries[entries.count - 1] = (next.block, entry.bytes)
        }
        return CoinOffer(coin: coin.id, recipient: next, entries: entries)
    }

    /// Whether the wallet has accepted the coin from this block or a later one.
    func hasAccepted(_ offer: CoinOffer) throws(RecordFailure) -> Bool {
        guard offer.recipient.owner == account else { return false }
        if let coin = coins[offer.coin], coin.isAccepted, coin.receivedAt >= offer.recipient.block { return true }
        return try delivery(of: offer.coin).map { $0 >= offer.recipient.block } ?? false
    }

    /// Verifies an offer, and keeps the coin if it may be the wallet's.
    ///
    /// - Returns: Nil if the coin is accepted.
    mutating func receive(_ offer: CoinOffer, _ state: CoinState?) throws(RecordFailure) -> OfferObjection? {
        guard offer.recipient.owner == account else { return .otherOwner }
        guard offer.recipient.block <= ledger.blockCount else { return .rootMissing }
        guard let state, state.isLive else { return .unknownCoin }
        guard coins[offer.coin] != nil || liveCount < PlasmaLimits.coinsMax else { return .walletFull }
        var (writes, given): ([(key: Bytes, value: Bytes?)], [UInt64: Bytes]) = ([], [:])
        for (block, bytes) in offer.entries where block > state.through && block <= ledger.blockCount {
            do throws(ProofDefect) { writes.append(try write(bytes, of: offer.coin, in: block)) } catch {
                return .invalidProof(block: block, error)
            }
            given[block] = bytes
        }
        var history = CoinHistory(state)
        while history.end < offer.recipient.block {
            let stored: CoinEntry? = try entry(of: offer.coin, in: history.end + 1)
            history.append(
                given[history.end + 1].map { CoinEntry(trusting: $0, of: offer.coin) } ?? stored, in: contract.domain)
        }
        guard history.latest.owner == account, try delivery(of: offer.coin) ?? 0 < history.latest.block,
            coins[offer.coin].map({ !$0.isAccepted || $0.receivedAt < history.latest.block }) ?? true
        else { return history.gap.map { .gap(block: $0) } ?? .otherOwner }
        // The payer must have verified the coin itself, or the wallet could not answer challenges to its exit.
        if let gap = history.gap, history.holdings.dropLast().contains(where: { $0.block > gap }) {
            return .gap(block: gap)
        }

        var coin = WalletCoin(id: offer.coin, amount: state.amount, receivedAt: history.latest.block, isAccepted: false)
        if let earlier = coins[offer.coin] {
            coin.wantsExit = earlier.wantsExit && !earlier.isAccepted
            if earlier.isAccepted { writes.append((PlasmaTable.delivered.key(coin.id), earlier.receivedAt.rlp)) }
        }
        try store([coin], with: writes)
        ledger.setState(of: coin.id, state)
        try updateHistory(of: coin.id, afresh: true)
        return try review(coin)
    }

    /// Accepts an unverified coin as soon as that is safe, and removes one that has turned out to be somebody else's.
    @discardableResult
    mutating func review(_ unverified: WalletCoin) throws(RecordFailure) -> OfferObjection? {
        guard let history = histories[unverified.id], unverified.receivedAt <= ledger.blockCount else {
            return .rootMissing
        }
        let isExitOpen: Bool = ledger.states[unverified.id]?.exit != nil
        guard history.latest.owner == account, try delivery(of: unverified.id) ?? 0 < history.latest.block else {
            if history.completeThrough >= unverified.receivedAt, !isExitOpen { try remove(unverified) }
            return .otherOwner
        }
        var coin = unverified
        coin.receivedAt = history.latest.block
        coin.isAccepted = history.completeThrough >= coin.receivedAt && !isExitOpen
        if coin.isAccepted || coin.receivedAt != unverified.receivedAt { try store([coin]) }
        guard coin.isAccepted else { return isExitOpen ? .exitOpen : history.gap.map { .gap(block: $0) } }
        let payer: Address? = history.holdings.dropLast().last?.owner
        events.append(WalletEvent(kind: .received, coin: coin.id, peer: payer, block: coin.receivedAt))
        return nil
    }

    /// Whether the recipient has passed the coin on or been paid, which shows that it has had the history.
    func isKnownToRecipient(_ coin: WalletCoin) -> Bool {
        guard coin.isAccepted, let recipient = coin.outgoing?.owner else { return false }
        guard let later = histories[coin.id]?.holdings(after: coin.receivedAt), let first = later.first else {
            return ledger.payees[coin.id] == recipient
        }
        return later.count > 1 || first.owner != recipient
    }
}
