import Chain
import Crypto
import Node
import Primitives

/// The payments that users send on the two sides of a fork. They are more than a simulated pool takes.
struct PaymentLoad: CustomStringConvertible {
    /// Consecutive payments of one sender, from nonce 0 on.
    typealias Sequence = [SentTransaction]

    static let poolLimits: PoolLimits = {
        var limits: PoolLimits = .init()
        limits.slotsMax = 12
        limits.perSenderMax = 6
        limits.queuedMax = 4
        limits.replayBatchMax = 5
        limits.overrideWeightMax = 8 * Override(id: 0, .baseFee(1)).weight
        return limits
    }()

    private static let hopsMax: Int = 12
    private static let bulkMax: Int = 30
    private static let gas: Gas = 21_000
    /// More than the highest fee of a payment.
    private static let feeMargin: UInt256 = SimulatedNetwork.klay(1) / 100
    /// What a cheat code gives to a side's `beneficiary`.
    static let gift: UInt256 = SimulatedNetwork.klay(1)

    /// Signed once in a process.
    private static let sides: [Side] = (0..<2).map(Side.init)
    private static let shared: Sequence = (0..<18).map {
        payment(from: SimulatedNetwork.wallet(3), nonce: $0, to: SimulatedNetwork.address("shared payee"), 1)
    }

    private struct Side: Sendable {
        /// Its first payment funds the first hop.
        let bulk: Sequence
        /// Each sender has only what the one before has paid it.
        let hops: [SentTransaction]
        /// The other side uses the same nonces. The first one funds `spentOnward`.
        let doubleSpends: Sequence
        let spentOnward: SentTransaction
        /// Its sender has only what a cheat code has given it.
        let spentGift: SentTransaction

        init(_ side: Int) {
            let keys: [AccountKey] = (0..<hopsMax + 3).map { SimulatedNetwork.wallet(100 * (side + 1) + $0) }
            let payee: Address = SimulatedNetwork.address("payee \(side)")
            let sum: UInt256 = SimulatedNetwork.klay(1)
            func sequence(_ count: Int, from wallet: Int, funding first: AccountKey) -> Sequence {
                (0..<UInt64(count)).map {
                    payment(
                        from: SimulatedNetwork.wallet(wallet), nonce: $0, to: $0 == 0 ? first.address : payee, sum)
                }
            }
            bulk = sequence(bulkMax, from: side, funding: keys[0])
            hops = (0..<hopsMax).map {
                payment(from: keys[$0], nonce: 0, to: keys[$0 + 1].address, sum - feeMargin * UInt256(UInt64($0 + 1)))
            }
            // The last two of the second side have no conflict, and stay valid whichever side gets the earlier nonces.
            doubleSpends = sequence(2 + 2 * side, from: 2, funding: keys[hopsMax + 1])
            spentOnward = payment(from: keys[hopsMax + 1], nonce: 0, to: payee, sum - feeMargin)
            spentGift = payment(from: keys[hopsMax + 2], nonce: 0, to: payee, gift - feeMargin)
        }
    }

    private let hops: Int
    private let bulk: Int
    private let hasDoubleSpends: Bool

    init(drawnBy generator: inout SeededGenerator) {
        hops = generator.oneOf([1, 3, 3, Self.hopsMax])
        bulk = generator.oneOf([8, 14, Self.bulkMax])
        hasDoubleSpends = generator.chance(70)
    }

    /// What is sent before the attack. Both sides continue with the same further payments.
    static var common: Sequence { Array(shared.prefix(12)) }

    static func beneficiary(of side: Int) -> Address { sides[side].spentGift.sender }

    /// Whether only an earlier payment of this load can fund it.
    static func isDependent(_ payment: SentTransaction) -> Bool {
        sides.contains { $0.spentOnward.sender == payment.sender || $0.hops.contains { $0.sender == payment.sender } }
    }

    /// - Parameter hasGift: Whether a cheat code funds the side's beneficiary.
    func sequences(of side: Int, hasGift: Bool) -> [Sequence] {
        let own: Side = Self.sides[side]
        var sequences: [Sequence] = own.hops.prefix(hops).map { [$0] }
        if hasGift { sequences.append([own.spentGift]) }
        if hasDoubleSpends { sequences += [[own.spentOnward], own.doubleSpends] }
        return sequences + [Array(own.bulk.prefix(bulk)), Self.shared]
    }

    private static func payment(from key: AccountKey, nonce: UInt64, to payee: Address, _ value: UInt256)
        -> SentTransaction
    {
        let content: Transaction.Content = .init(
            chainID: SimulatedNetwork.chainID, nonce: nonce, maxPriorityFeePerGas: 1_000_000_000,
            maxFeePerGas: 100_000_000_000, gasLimit: gas, to: payee, value: value)
        return SentTransaction(.signed(content, by: key), from: key.address)
    }

    var description: String {
        "\(bulk) payments and \(hops) dependent ones a side\(hasDoubleSpends ? ", double spends" : "")"
    }
}
