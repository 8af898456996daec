import ABI
import Chain
import EVM
import EconomyContracts
import Governance
import NodeHost
import Primitives
import Storage
import Validation

/// Contributions as they follow from blocks and receipts, without the contract that pays for them.
struct ContributionRecount: Sendable {
    struct Figures: Hashable, Sendable {
        private(set) var main: UInt256 = 0
        private(set) var other: UInt256 = 0

        mutating func add(_ main: UInt256, _ other: UInt256) {
            self.main = self.main &+ main
            self.other = self.other &+ other
        }
    }

    /// By who is paid for them.
    private(set) var figures: [EpochPayments.Group: [Address: Figures]] = [
        .operators: [:], .services: [:], .rangers: [:],
    ]
    /// By place of the roll call, who has answered.
    private var answered: [UInt64: Set<Address>] = [:]
    private var use: [Address: (users: Set<Address>, fees: UInt256)] = [:]
    private let payees: [Address: Address]

    /// - Parameter payees: Who is paid for each service.
    init(
        _ heights: ClosedRange<Height>, in view: StoreView, _ payees: [Address: Address]
    ) throws(StorageError) {
        self.payees = payees
        for height in heights {
            guard let block = try view.block(at: height), let receipts = try view.receipts(at: height),
                let senders = try view.senders(at: height)
            else { continue }
            var gasBefore: Gas = 0
            var announced: Set<Address> = []
            for (index, receipt) in receipts.enumerated() {
                let transaction = block.transactions[index]
                let price = transaction.effectiveGasPrice(baseFee: block.header.baseFeePerGas) ?? 0
                let fee = UInt256(receipt.cumulativeGasUsed - gasBefore) &* price
                gasBefore = receipt.cumulativeGasUsed
                guard receipt.succeeded else { continue }
                // Calls from before a service's registration or approval were not measured.
                for service in receipt.logs.compactMap(Self.announcedService) {
                    guard announced.insert(service).inserted, use[service] != nil else { continue }
                    let place: UInt256 = try PastState(view, after: height - 1)
                        .storage(SystemAddress.contributions, ServiceSlots.place(of: service))
                    if place.isZero { use[service] = nil }
                }
                count(transaction, by: senders[index], paying: fee)
                for log in receipt.logs { count(log) }
            }
        }
        for (service, payee) in payees {
            guard let (users, fees) = use[service] else { continue }
            add(UInt256(UInt64(users.count)), fees, to: payee, in: .services)
        }
    }

    /// The service that `log` registers or approves.
    private static func announcedService(in log: Log) -> Address? {
        let event: ContractEvent<Address, Address>
        switch log.address {
        case SystemAddress.contributions: event = ContributionsABI.serviceRegistered
        case SystemAddress.council: event = CouncilABI.partnerAdded
        default: return nil
        }
        return (try? event.decode(topics: log.topics, data: log.data))?.0
    }

    private mutating func count(_ transaction: Transaction, by sender: Address, paying fee: UInt256) {
        guard let target = transaction.to else { return }
        if payees[target] != nil {
            use[target, default: ([], 0)].users.insert(sender)
            use[target]?.fees += fee
        }
        guard target == SystemAddress.contributions, let answer = RollCallAnswer(call: transaction.data) else { return }
        if answered[answer.place] == nil { add(0, 1, to: answer.sealed.header.beneficiary, in: .operators) }
        for seal in answer.sealed.certificate.seals
        where answered[answer.place, default: []].insert(seal.validator).inserted {
            if let member = answer.council.member(seal.validator) {
                add(1, 0, to: member.rewardAddress, in: .operators)
            }
        }
    }

    private mutating func count(_ log: Log) {
        switch EconomyEvent(from: log.address, topics: log.topics, data: log.data) {
        case .watched(let ranger): add(1, 0, to: ranger, in: .rangers)
        case .convicted(let ranger, _, _, _, _, _), .drillFlagged(let ranger, _): add(0, 1, to: ranger, in: .rangers)
        default: break
        }
    }

    private mutating func add(_ main: UInt256, _ other: UInt256, to account: Address, in group: EpochPayments.Group) {
        figures[group, default: [:]][account, default: Figures()].add(main, other)
    }
}
