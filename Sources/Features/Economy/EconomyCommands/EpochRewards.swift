import ChainAccess
import ChainClient
import EconomyContracts
import JSON
import Primitives

/// The contribution rewards of one epoch, as a node reports them.
struct EpochRewards {
    private var payments: [EpochPayments.Group: [(account: Address, amount: UInt256)]] = [:]

    /// The groups that are paid directly. Stakers collect their share from the staking contract.
    static let paidGroups: [EpochPayments.Group] = [.operators, .services, .rangers]

    init(of epoch: UInt64, on chain: ChainClient) async throws(ChainError) {
        let answer = try await chain.request(.contributions(epoch))
        for group in Self.paidGroups {
            payments[group] = try answer.field("\(group)").field("payments").elements().map {
                (payment) throws(ChainError) in
                (try payment.field("account").accountAddress(), try payment.field("amount").uint256())
            }
        }
    }

    /// In peb.
    func total(of group: EpochPayments.Group) -> UInt256 { payments[group, default: []].reduce(0) { $0 + $1.amount } }

    /// In peb.
    func amount(to account: Address?, in group: EpochPayments.Group) -> UInt256 {
        payments[group, default: []].filter { $0.account == account }.reduce(0) { $0 + $1.amount }
    }
}
