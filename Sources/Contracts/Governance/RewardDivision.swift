public import Chain
public import Primitives

/// What a block of a chain with an economy gives to whom, in peb: what it has made, and the fees of its transactions.
public struct RewardDivision: Hashable, Sendable {
    /// Newly made.
    public let minted: UInt256
    /// Paid by transactions.
    public let fees: UInt256
    public private(set) var burnt: UInt256
    public private(set) var proposer: UInt256
    /// For all who have more than the minimum at stake.
    public private(set) var stakers: UInt256
    public let poc, kir: UInt256

    /// Half of the fees is burnt, and the other half divided like what was made, as Klaytn did from Magma on.
    ///
    /// - Parameter part: The proposer's part of the council's share, in hundredths. With it KIP-82 holds: the proposer has
    ///   that, and the second half of the fees as far as it is more; the rest of them is burnt too.
    public init(of terms: RewardTerms, fees: UInt256, proposerPart part: UInt64? = nil) {
        (minted, self.fees) = (terms.blockReward, fees)
        let half = fees >> 1
        let shared = part == nil ? minted &+ half : minted
        (poc, kir) = (shared.hundredths(terms.split.poc), shared.hundredths(terms.split.kir))
        let council = shared &- poc &- kir
        guard let part else {
            (burnt, proposer, stakers) = (fees &- half, council, 0)
            return
        }
        let own = council.hundredths(part)
        let more = half > own ? half - own : 0
        (burnt, proposer, stakers) = (fees &- more, own &+ more, council &- own)
    }

    /// Who gets what of the stakers' share, by `stakes` above `minimum`. What cannot be divided is the proposer's.
    public mutating func divide(
        among stakes: [(account: Address, stake: UInt256)], above minimum: UInt256
    ) -> [(account: Address, amount: UInt256)] {
        let excess = stakes.map { $0.stake > minimum ? $0.stake - minimum : 0 }
        let sum = excess.reduce(0, &+)
        var given: [(account: Address, amount: UInt256)] = []
        for (stake, more) in zip(stakes, excess) where !more.isZero {
            // Less than 2^120 each (SupplySlots.supplyMax).
            given.append((stake.account, stakers &* more / sum))
        }
        let total = given.reduce(0) { $0 &+ $1.amount }
        (proposer, stakers) = (proposer &+ (stakers &- total), total)
        return given
    }
}
