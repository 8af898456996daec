import ABI
import Chain
import EconomyContracts
import Governance
import Primitives

/// What the payees of the services must have after a block, computed from transactions and logs. Only the budget of an
/// epoch comes from the Contributions contract.
struct PartnerAudit: Sendable {
    struct Service: Sendable {
        let address: Address
        var registeredPayee: Address?
        /// Nil unless the service is a partner.
        var partnerPayee: Address?
        var isMeasured: Bool = false
        /// In the current epoch.
        var users: Set<Address> = []
        var fees: UInt256 = 0

        var userCount: UInt256 { UInt256(UInt64(users.count)) }
    }

    private(set) var services: [Service]
    private(set) var balances: [Address: UInt256] = [:]
    /// The blocks that have paid a partner.
    private(set) var payouts: [Hash32] = []
    /// What has happened so far, for the summary.
    private(set) var situations: Set<String> = []

    init(services: [Address]) { self.services = services.map { Service(address: $0) } }

    /// - Parameter senders: By hash, of the transactions to the services.
    mutating func add(_ block: Block, _ receipts: [Receipt], senders: [Hash32: Address]) {
        var gasBefore: Gas = 0
        for (transaction, receipt) in zip(block.transactions, receipts) {
            defer { gasBefore = receipt.cumulativeGasUsed }
            for log in receipt.logs { add(log, of: transaction) }
            guard receipt.succeeded, let index = index(of: transaction.to), services[index].isMeasured,
                let sender = senders[transaction.hash]
            else { continue }
            let price: UInt256 = transaction.effectiveGasPrice(baseFee: block.header.baseFeePerGas) ?? 0
            services[index].users.insert(sender)
            services[index].fees += price * UInt256(receipt.cumulativeGasUsed - gasBefore)
        }
    }

    private func index(of service: Address?) -> Int? { services.firstIndex { $0.address == service } }

    private mutating func add(_ log: Log, of transaction: Transaction) {
        if let (service, payee) = try? ContributionsABI.serviceRegistered.decode(topics: log.topics, data: log.data),
            let index = index(of: service)
        {
            (services[index].registeredPayee, services[index].isMeasured) = (payee, true)
        }
        guard [CouncilABI.partnerAdded.topic, CouncilABI.partnerRemoved.topic].contains(log.topics.first),
            case .partner(let change) = CouncilDecision(vote: transaction.data), let index = index(of: change.service)
        else { return }
        switch change {
        case .add(_, let payee):
            services[index].partnerPayee = payee == .zero ? services[index].registeredPayee : payee
            services[index].isMeasured = true
        case .remove:
            services[index].partnerPayee = nil
            if !services[index].users.isEmpty { situations.insert("a partner removed in an epoch with users") }
        }
    }

    mutating func endEpoch(with block: Hash32, budget: UInt256) {
        let used: [Service] = services.filter { !$0.users.isEmpty && ($0.partnerPayee ?? $0.registeredPayee) != nil }
        var (rest, partnerUsers): (UInt256, UInt256) = (budget, 0)
        for service in used {
            if service.partnerPayee != nil {
                partnerUsers += service.userCount
            } else if let payee = service.registeredPayee {
                let share: UInt256 = budget * service.userCount / used.map(\.userCount).reduce(0, +)
                balances[payee, default: 0] += min(share, service.fees / 2)
                rest -= min(share, service.fees / 2)
            }
        }
        var amounts: Set<UInt256> = []
        for service in used where !rest.isZero {
            guard let payee = service.partnerPayee else { continue }
            let amount: UInt256 = rest * service.userCount / partnerUsers
            balances[payee, default: 0] += amount
            amounts.insert(amount)
        }
        for index in services.indices { (services[index].users, services[index].fees) = ([], 0) }
        guard !amounts.isEmpty else { return }
        payouts.append(block)
        situations.insert("a payout to partners")
        if amounts.count > 1 { situations.insert("partners paid different amounts") }
        if rest < budget { situations.insert("a capped refund beside a payout to partners") }
    }
}
