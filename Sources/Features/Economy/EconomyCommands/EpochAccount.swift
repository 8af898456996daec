import Calls
import Chain
import EVM
import EconomyContracts
import EconomyService
import JSON
import Launcher
import NodeHost
import Primitives
import Storage
import Validation

/// Whom an epoch has paid: as the contract has it, and counted again from the blocks.
struct EpochAccount: Sendable {
    private let epoch: UInt64
    private let heights: ClosedRange<Height>
    private let pots: [UInt256]
    private let payments: [EpochPayments.Group: [EpochPayments.Payment]]
    private let recount: ContributionRecount

    /// Why there is nothing to tell yet.
    struct Gap: Error {
        let text: String
    }

    static func read(
        _ epoch: UInt64, in view: StoreView, _ chain: ChainSpec, _ economy: EconomyRules
    ) throws(StorageError) -> Result<EpochAccount, Gap> {
        let (last, overflow) = (epoch &+ 1).multipliedReportingOverflow(by: economy.epochLength)
        guard epoch < .max, !overflow, last <= view.headHeight else {
            return .failure(
                Gap(
                    text:
                        "it ends at block \(view.headHeight), and an epoch has "
                        + "\(economy.epochLength.counted("block")). If the node is paused or has crashed, its database "
                        + "can be up to \(ChainStore.pendingBlocksMax) blocks behind until it runs again"
                ))
        }
        guard let head = try view.head(at: last) else {
            throw .corrupted(
                path: "the chain", what: "block \(last)", expected: "a block", found: "none")
        }
        let sandbox = Sandbox(chain, after: head, reading: PastState(view, after: last))
        func ask(_ question: Bytes) throws(StorageError) -> Bytes {
            try sandbox.call(SystemAddress.contributions, question, inBlock: last)?.output ?? []
        }
        var payments: [EpochPayments.Group: [EpochPayments.Payment]] = [:]
        let pots: [UInt256] = EpochPayments.pots(in: try ask(EpochPayments.potsQuestion)) ?? []
        for (group, pot) in zip(EpochPayments.Group.allCases, pots) {
            guard let found = try EpochPayments.explained(group, pot: pot, under: chain.rules, asking: ask) else {
                return .failure(Gap(text: "the Contributions contract did not list the \(group) after block \(last)"))
            }
            payments[group] = found
        }
        var payees: [Address: Address] = [:]
        for service in ServiceCall.services(in: try ask(ServiceCall.question)) ?? [] {
            let answer = try ask(ServiceCall.payeeQuestion(service))
            payees[service] = (try? Hash32(checking: Bytes(answer.prefix(32)))).map { Address(lastBytesOf: $0) }
        }
        for payment in payments[.services] ?? [] where payment.basis == .partner {
            if let service = payment.service { payees[service] = payment.account }
        }
        let heights = last - economy.epochLength + 1...last
        return .success(
            EpochAccount(
                epoch: epoch, heights: heights, pots: pots,
                payments: payments, recount: try ContributionRecount(heights, in: view, payees)))
    }

    /// Whether the blocks give the same figures.
    var isConfirmed: Bool {
        recount.figures.allSatisfy { group, counted in
            // One account may be paid for several services.
            var told: [Address: ContributionRecount.Figures] = [:]
            for payment in payments[group] ?? [] where !payment.main.isZero || !payment.other.isZero {
                told[payment.account, default: .init()].add(payment.main, payment.other)
            }
            // Who was silent in a drill has contributed and is paid for nothing.
            return told.allSatisfy { counted[$0] == $1 } && (group == .rangers || counted.count == told.count)
        }
    }

    var fields: [String: JSONValue] {
        let groups: [JSONValue] = zip(EpochPayments.Group.allCases, pots).map { group, pot in
            let paid: [JSONValue] = (payments[group] ?? []).map { Self.json(of: $0, in: group) }
            return ["name": .string("\(group)"), "budget": .string(pot.description), "payments": .array(paid)]
        }
        return [
            "epoch": .integer(epoch), "firstBlock": .integer(heights.lowerBound),
            "lastBlock": .integer(heights.upperBound),
            "groups": .array(groups),
        ]
    }

    private static func json(of payment: EpochPayments.Payment, in group: EpochPayments.Group) -> JSONValue {
        let fields: [(String, JSONValue?)] = [
            ("account", .string(payment.account.hex)), ("amount", .string(payment.amount.description)),
            (group.jsonNames.main, .number("\(payment.main)")),
            (group.jsonNames.other, group == .services ? .string("\(payment.other)") : .number("\(payment.other)")),
            ("service", payment.service.map { .string($0.hex) }), ("basis", payment.basis.map { .string($0.rawValue) }),
            ("reason", payment.reason.map { .string($0) }),
        ]
        return .object(JSONObject(fields.compactMap { name, value in value.map { JSONObject.Member(name, $0) } }))
    }

    func lines(naming record: NetworkRecord) -> [String] {
        var lines = ["Epoch \(epoch), blocks \(heights.lowerBound) to \(heights.upperBound)"]
        for (group, pot) in zip(EpochPayments.Group.allCases, pots) {
            let titles = group.titles
            let found = payments[group] ?? []
            let paid = found.reduce(UInt256.zero) { $0 &+ $1.amount }
            // Each has his share in the staking contract, until he wants it.
            let words =
                group == .investors
                ? "\(pot.formattedKLAY), available to collect" : "\(paid.formattedKLAY) of \(pot.formattedKLAY)"
            lines += ["", "\(titles.name): \(words)"]
            guard !found.isEmpty else { continue }
            var table = Table("ACCOUNT", titles.main, titles.other, "PAID")
            for payment in found {
                let name = record.nodes.first { $0.rewardAddress == payment.account }?.name
                let other = group == .services ? payment.other.formattedKLAY : payment.other.grouped
                table.add(name ?? payment.account.hex, payment.main.grouped, other, payment.amount.formattedKLAY)
            }
            lines += table.lines
            let reasons: [String] = found.compactMap { payment in
                let subject: String =
                    payment.service.map { "Service \($0.hex)" } ?? "A service of \(payment.account.hex)"
                return payment.reason.map { "\(subject) earned \(payment.amount.formattedKLAY) (\($0))." }
            }
            if !reasons.isEmpty { lines += [""] + reasons }
        }
        let words =
            isConfirmed ? "matches the contract" : "does not match the contract. This is a bug; please report it"
        return lines + ["", "A recount from the epoch's \(heights.count.counted("block")) \(words)."]
    }
}

extension EpochPayments.Group {
    fileprivate var titles: (name: String, main: String, other: String) {
        switch self {
        case .operators: ("Node operators", "SEALED", "PROPOSED")
        case .services: ("Services", "USERS", "FEES")
        case .investors: ("Stakers, by stake and time", "", "")
        case .rangers: ("Rangers", "ANSWERS", "REPORTS AND DRILLS")
        }
    }
}
