import ABI
import ChainAccess
import ChannelAgents
import Primitives
import Simulator

/// Compares what channel nodes have reported with the KLAY that they have put in and taken out on chain.
struct ChannelAudit: Sendable {
    struct Request: Sendable {
        let id: UInt64
        let payer, target: Int
        let amount: UInt256
    }

    private struct Outcome: Sendable {
        var hasRoute = false
        /// The amount and the fee.
        var cost: UInt256?
        var credits = 0
    }

    /// A member that cheats or has lost its log. It may lose money, and its reports are not believed.
    var exempt: Int?
    var expectsSuccess = false
    private(set) var requests: [Request] = []
    private(set) var violation: Oracle.Violation?
    private var outcomes: [UInt64: Outcome] = [:]
    /// By member: payments received and fees earned.
    private var income: [Int: UInt256] = [:]

    mutating func note(_ request: Request, hasRoute: Bool) {
        if outcomes[request.id] == nil { requests.append(request) }
        outcomes[request.id, default: Outcome()].hasRoute = hasRoute
    }

    mutating func note(_ event: ChannelEvent, at member: Int, in network: SimulatedChannelNetwork) {
        let (id, amount, fee) = (event.payment ?? 0, event.amount ?? 0, event.fee ?? 0)
        switch event.kind {
        case .paymentSucceeded: outcomes[id]?.cost = amount + fee
        case .paymentReceived:
            outcomes[id]?.credits += 1
            income[member, default: 0] += amount
        case .paymentForwarded: income[member, default: 0] += fee
        case .paymentFailed where outcomes[id]?.hasRoute == true:
            violation = .channelStalled("payment \(id) has a route, but \(event.text(naming: network.name))")
        case .logLost where exempt == nil:
            violation = .channelLoss("\(network.members[member].name) takes its log for lost")
        default: break
        }
    }

    func finalViolation(in network: SimulatedChannelNetwork, on view: SimulatedChainView) -> Oracle.Violation? {
        for request in requests where request.payer != exempt && request.target != exempt {
            let outcome = outcomes[request.id] ?? Outcome()
            if outcome.credits != (outcome.cost == nil ? 0 : 1) {
                let result = outcome.cost == nil ? "has not succeeded" : "has succeeded"
                return .channelLoss(
                    "payment \(request.id) \(result), and was received \(outcome.credits.counted("time"))")
            }
        }
        let token = network.members[0].settings.contracts.token
        let logs = view.logs(matching: LogQuery(contract: token, topics: []), in: 0 ... .max)
        let sums: [UInt256] = [ChannelABI.wrapped, ChannelABI.unwrapped].map { event in
            logs.filter { $0.topics.first == event.topic }.reduce(0) { $0 + UInt256(bigEndian: $1.data) }
        }
        guard (try? view.balance(of: token, at: .latest)) == sums[0] - sums[1] else {
            return .channelLoss("the token has KLAY that belongs to nobody")
        }
        for (index, member) in network.members.enumerated() where index != exempt {
            func total(_ event: ContractEvent<Address, UInt256>) -> UInt256 {
                logs.filter { $0.topics == [event.topic, UInt256(member.account).hash] }
                    .reduce(0) { $0 + UInt256(bigEndian: $1.data) }
            }
            let spent: UInt256 = requests.filter { $0.payer == index }.reduce(0) { $0 + (outcomes[$1.id]?.cost ?? 0) }
            let (has, due) = (
                total(ChannelABI.unwrapped) + spent, total(ChannelABI.wrapped) + income[index, default: 0]
            )
            if has < due { return .channelLoss("\(member.name) has lost \(due - has) peb") }
        }
        return nil
    }
}

extension SimulatedChannelNetwork {
    /// Whether every channel is open and funded, with no payment in progress.
    var isAtRest: Bool {
        members.allSatisfy { member in
            guard let node = member.node, node.pendingPaymentCount == 0 else { return false }
            return node.book.channels.enumerated().allSatisfy { index, channel in
                channel.closure != .none
                    || (channel.outbox.isEmpty && channel.sent.locks.isEmpty && node.book.hasAllDeposits(index))
            }
        }
    }

    /// Tries every path, with the balances that the nodes really have.
    func hasRoute(for request: ChannelAudit.Request) -> Bool {
        func isReachable(_ receiver: Int, with amount: UInt256, visited: [Int]) -> Bool {
            members.indices.contains { sender in
                guard !visited.contains(sender), let book = members[sender].node?.book,
                    let index = book.index(with: members[receiver].account), book.spendable(in: index) >= amount
                else { return false }
                guard sender != request.payer else { return true }
                let needed = book.settings.fee.needed(toForward: amount)
                return book.settings.role == .hub && isReachable(sender, with: needed, visited: visited + [sender])
            }
        }
        return isReachable(request.target, with: request.amount, visited: [request.target])
    }
}
