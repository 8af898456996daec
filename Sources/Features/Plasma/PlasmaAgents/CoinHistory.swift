import Primitives

/// Who has owned a coin since its checkpoint, according to the entries that a wallet has.
package struct CoinHistory: Sendable {
    /// The last block that the checkpoint covers.
    package let start: UInt64
    /// The checkpoint's owner, and each one after it. Those after a gap are not certain: it may hide an earlier spend.
    package private(set) var holdings: [CoinHolding]
    /// The last block that was added.
    package private(set) var end: UInt64
    /// The first block whose entry is missing.
    package private(set) var gap: UInt64?

    init(_ state: CoinState) { (start, holdings, end) = (state.through, [state.checkpoint], state.through) }

    /// The last block before any gap.
    package var completeThrough: UInt64 { gap.map { $0 - 1 } ?? end }
    package var latest: CoinHolding { holdings[holdings.count - 1] }

    /// Adds the next block. A transfer that the owner has not signed is skipped, as the contract does.
    ///
    /// - Parameter entry: Nil if it is missing.
    mutating func append(_ entry: CoinEntry?, in domain: PlasmaDomain) {
        end += 1
        if entry == nil { gap = gap ?? end }
        guard let transfer = entry?.transfer, transfer.spends(latest, in: domain) else { return }
        holdings.append(CoinHolding(transfer.owner, since: end))
    }

    /// The holdings that began after this block.
    func holdings(after block: UInt64) -> [CoinHolding] { holdings.filter { $0.block > block } }
}

/// One of the three challenges, with the block whose entry it shows.
package enum ExitChallenge: Hashable, Sendable {
    /// The claimant has spent the coin.
    case after(UInt64)
    /// The previous owner had already spent it.
    case between(UInt64)
    /// The claim does not descend from this holding, which was not spent.
    case before(UInt64)
}

extension CoinHistory {
    /// Nil if the history has nothing against the exit.
    func challenge(to exit: CoinState.Exit) -> ExitChallenge? {
        if holdings.contains(exit.claim) {
            return holdings(after: exit.claim.block).first.flatMap { $0.block <= exit.last ? .after($0.block) : nil }
        }
        if holdings.contains(where: { $0.block == exit.parent }) {
            return holdings(after: exit.parent).first.flatMap { $0.block < exit.claim.block ? .between($0.block) : nil }
        }
        return holdings.last { $0.block < exit.parent }.map { .before($0.block) }
    }
}
