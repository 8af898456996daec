import ABI
import Governance
public import Primitives

/// What the contract that divides rewards answers about one block.
public struct BlockPayments: Sendable {
    /// In peb, as all amounts here.
    public let minted, burnt, toStakers: UInt256
    /// The proposer, the PoC fund, the KIR fund, and each who gets a part of the stakers' share.
    public let payments: [(account: Address, amount: UInt256)]

    /// The input of a call that asks for them.
    ///
    /// - Parameter fees: What the transactions of the block have paid.
    public static func question(of proposer: Address, fees: UInt256) -> Bytes {
        RewardsABI.division.data((proposer, fees))
    }

    /// Reads the answer; nil where it is none.
    public init?(answer: Bytes) {
        guard let (minted, burnt, toStakers, accounts, amounts) = try? RewardsABI.division.decode(answer),
            accounts.count == amounts.count, accounts.count >= 3
        else { return nil }
        (self.minted, self.burnt, self.toStakers) = (minted, burnt, toStakers)
        payments = zip(accounts, amounts).map { (account: $0, amount: $1) }
    }
}

/// Whom an epoch has paid for what they have contributed.
public struct EpochPayments: Sendable {
    /// In the order of their shares.
    public enum Group: UInt64, CaseIterable, Sendable {
        case operators, services, investors, rangers
    }

    public struct Payment: Hashable, Sendable {
        public var account: Address
        /// Of operators seals that were called up, of services users, of rangers answers to what they were asked.
        public var main: UInt256
        /// Of operators blocks proposed at those heights, of services peb that users have paid for gas, of rangers finds
        /// and drills.
        public var other: UInt256
        /// In peb.
        public var amount: UInt256
        /// The contract of a service. Nil on a chain without the `servicePartners` amendment.
        package var service: Address?
        /// Only of services: the rule that has determined the amount, and the same in words.
        package var basis: ServiceRewardBasis?
        package var reason: String?

        package static let blank: Payment = .init(account: .zero, main: 0, other: 0, amount: 0)
    }

    public let payments: [Payment]

    /// The input of a call that asks for what `group` was paid, after the block with which the epoch has ended.
    public static func question(_ group: Group) -> Bytes { ContributionsABI.payments.data(group.rawValue) }
    /// The input of a call that asks what there was for each group, in peb; the answer is read by `pots(in:)`.
    public static let potsQuestion: Bytes = ContributionsABI.pots.data()

    public static func pots(in answer: Bytes) -> [UInt256]? {
        try? ContributionsABI.pots.decode(answer)
    }

    /// Reads the answer to `question`; nil where it is none.
    public init?(answer: Bytes) {
        guard let (accounts, main, other, amounts) = try? ContributionsABI.payments.decode(answer),
            [main, other, amounts].allSatisfy({ $0.count == accounts.count })
        else { return nil }
        payments = accounts.indices.map {
            Payment(account: accounts[$0], main: main[$0], other: other[$0], amount: amounts[$0])
        }
    }
}
