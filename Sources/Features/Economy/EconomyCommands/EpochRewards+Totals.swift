import ChainAccess
import ChainClient
import EconomyContracts
import EconomyService
import JSON
import Primitives

extension EpochRewards {
    /// The groups that are paid directly. Stakers collect their share from the staking contract.
    static let paidGroups: [EpochPayments.Group] = [.operators, .services, .rangers]

    init(of epoch: UInt64, on chain: ChainClient) async throws(ChainError) {
        guard let rewards = try await chain.request(EconomyAPI.contributions(epoch)) else {
            throw .malformed("the node has not completed epoch \(epoch)")
        }
        self = rewards
    }

    /// In peb.
    func total(of group: EpochPayments.Group) -> UInt256 { self[group].payments.reduce(0) { $0 + $1.amount } }

    /// In peb.
    func amount(to account: Address?, in group: EpochPayments.Group) -> UInt256 {
        self[group].payments.filter { $0.account == account }.reduce(0) { $0 + $1.amount }
    }
}
