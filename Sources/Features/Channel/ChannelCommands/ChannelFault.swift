import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import ChannelAgents
import ChannelService
import Commands
import JSON
import Launcher
import Primitives
import ServiceHost

/// A way in which a channel node cheats or fails on purpose.
enum ChannelFault: String, CaseIterable, ExpressibleByArgument, Sendable {
    case oldBalance = "old-balance"
    case withholdSecret = "withhold-secret"
    case disappear, jam
}

/// Who has noticed a fault, and what it has cost each node.
struct ChannelFaultOutcome: Sendable {
    struct Cost: Sendable {
        let node: String
        /// In its channels, compared with what the payments should have left it.
        let lost, gained: UInt256
        let gas: UInt256
    }

    let fault: ChannelFault
    let culprit: String
    let noticedBy: String
    let notice: String
    let costs: [Cost]

    var honestLoss: Cost? { costs.first { $0.node != culprit && !$0.lost.isZero } }

    var json: JSONValue {
        [
            "fault": .string(fault.rawValue), "culprit": .string(culprit), "noticedBy": .string(noticedBy),
            "notice": .string(notice),
            "costs": .array(
                costs.map {
                    ["node": .string($0.node), "lost": .peb($0.lost), "gained": .peb($0.gained), "gas": .peb($0.gas)]
                }),
        ]
    }

    var lines: [String] {
        var table = Table("node", "lost", "gained", "paid for gas")
        for cost in costs {
            table.add(cost.node, cost.lost.formattedKLAY, cost.gained.formattedKLAY, cost.gas.formattedKLAY)
        }
        let verdict =
            honestLoss.map { "\($0.node) has lost \($0.lost.formattedKLAY)" }
            ?? "no honest node has lost anything but gas"
        return ["noticed: \(notice)"] + table.lines + [verdict]
    }
}

/// Injects one fault into a payment from a payer over a hub to a target.
struct ChannelFaultRun {
    let fleet: ChannelFleet
    let fault: ChannelFault
    var (payer, hub, target) = ("alice", "hub1", "bob")

    private var before: [String: JSONValue] = [:]
    /// By node: what the payment should have brought it, and cost it.
    private var due: [String: (gained: UInt256, lost: UInt256)] = [:]

    private static let amount: UInt256 = UInt64(1).klay

    init(_ fault: ChannelFault, in fleet: ChannelFleet) { (self.fault, self.fleet) = (fault, fleet) }

    var culprit: String { fault == .oldBalance || fault == .jam ? payer : hub }

    private func statuses() async throws -> [String: JSONValue] {
        var all: [String: JSONValue] = [:]
        for node in try fleet.nodes where fleet.process(node).state == .running {
            all[node.name] = try await ServiceClient(node).status()
        }
        return all
    }

    private func arm(_ name: String, _ request: JSONValue) async throws -> JSONValue {
        try await fleet.client(name).request("/v1/faults", request)
    }

    /// - Returns: What was done, as a sentence.
    mutating func inject() async throws -> String {
        (payer, hub, target) = (try fleet.node(payer).name, try fleet.node(hub).name, try fleet.node(target).name)
        // This fails if the network does not allow faults.
        _ = try await arm(culprit, ["fault": "none"])
        before = try await statuses()
        for (one, other) in [(payer, hub)] + (fault == .oldBalance ? [] : [(hub, target)]) {
            guard before[one]?.channel(with: other)?["usable"] == true else {
                throw TestnetError.operation(
                    "cannot inject \(fault.rawValue)", reason: "\(one) has no usable channel with \(other)")
            }
        }
        switch fault {
        case .oldBalance:
            try await pay(hub)
            try await fleet.waitForChannel(of: hub, with: payer, "to reach a watchtower") { $0["protected"] != false }
            _ = try await fleet.process(fleet.node(hub)).kill()
            try await fleet.client(payer).request("/v1/channels/\(hub)/close", ["force": true])
            return
                "\(payer) paid \(hub) \(Self.amount.formattedKLAY), and closes their channel without that payment while \(hub) is offline"
        case .withholdSecret, .disappear:
            _ = try await arm(hub, ["fault": .string(fault.rawValue)])
            let payment = try await pay(target)
            guard try await hasOccurred(in: payment) else {
                _ = try await arm(hub, ["fault": "none"])
                throw TestnetError.operation(
                    "cannot inject \(fault.rawValue)",
                    reason:
                        "the payment did not go through \(hub): \(payer) \(ChannelOverview.text(ofPayment: payment))")
            }
            let deed =
                fault == .disappear
                ? "has stopped in the middle of a payment" : "is paid, and keeps the secret from the next hop"
            return "\(hub) \(deed): \(payer) \(ChannelOverview.text(ofPayment: payment))"
        case .jam:
            guard before[hub]?.channel(with: target)?.amount("spendable").isZero == false else {
                throw TestnetError.operation("cannot inject jam", reason: "\(hub) has nothing left to pay \(target)")
            }
            let count =
                try await arm(payer, ["fault": "jam", "hub": .string(hub), "target": .string(target)]).field("locks")
                .uint64()
            guard count > 0 else {
                throw TestnetError.operation(
                    "cannot inject jam", reason: "\(payer) cannot send \(hub) a lock for \(target)")
            }
            return "\(payer) sent \(hub) \(count.counted("lock")) for \(target), whose secrets it will never reveal"
        }
    }

    /// A hub that is not on the route, or refuses the payment, has had no chance to misbehave.
    private func hasOccurred(in payment: JSONValue) async throws -> Bool {
        guard fault == .disappear else { return payment.strings("route").contains(hub) }
        let silences: [JSONValue?] = [FailureReason.unreachable, .timedOut].map { .string("\($0)") }
        let failures: [JSONValue] = payment["failures"]?.array ?? []
        let process: NodeProcess = try fleet.process(fleet.node(hub))
        guard failures.contains(where: { silences.contains($0["reason"]) }) else { return process.state == .stopped }
        return await process.waitForExit()
    }

    @discardableResult
    private mutating func pay(_ receiver: String) async throws -> JSONValue {
        let payment = try await fleet.client(payer).request(
            "/v1/payments", ["target": .string(receiver), "amount": .peb(Self.amount), "via": .string(hub)])
        guard payment["status"] == "succeeded" else {
            guard fault == .disappear else {
                if fault == .withholdSecret { _ = try await arm(hub, ["fault": "none"]) }
                throw TestnetError.operation(
                    "cannot inject \(fault.rawValue)", reason: ChannelOverview.text(ofPayment: payment))
            }
            return payment
        }
        due = [payer: (0, Self.amount + payment.amount("fee")), receiver: (Self.amount, 0)]
        return payment
    }

    /// Waits for the fault's end, and then has the nodes run normally again.
    func awaitOutcome() async throws -> ChannelFaultOutcome {
        let (witness, kind): (String, ChannelEvent.Kind) =
            switch fault {
            case .oldBalance: (try watchtower(of: hub), .closeAnswered)
            case .withholdSecret: (target, .secretRegistered)
            case .disappear: (payer, .hopFailed)
            case .jam: (hub, .quotaReached)
            }
        let known: UInt64 = before[witness]?["events"]?.array?.last?["id"]?.unsigned ?? 0
        func count(in status: JSONValue?) -> UInt64 { status?["counts"]?[kind.rawValue]?.unsigned ?? 0 }
        func notice(in status: JSONValue) -> String? {
            let event: JSONValue? = status["events"]?.array?.last { $0["kind"]?.string == kind.rawValue }
            // A node only counts an event that repeats a recent one.
            let isNew: Bool = event?["id"]?.unsigned ?? 0 > known || count(in: status) > count(in: before[witness])
            return isNew ? event?["message"]?.string : nil
        }
        let status = try await fleet.wait(
            for: "\(witness) to notice", at: fleet.node(witness), through: fleet.settlementTime()
        ) {
            notice(in: $0) != nil
        }
        try await restore()
        let after = try await statuses()
        let costs = before.keys.sorted().compactMap { name in after[name].map { cost(to: name, after: $0) } }
        return ChannelFaultOutcome(
            fault: fault, culprit: culprit, noticedBy: witness, notice: notice(in: status) ?? "", costs: costs)
    }

    private func watchtower(of client: String) throws -> String {
        let account = try fleet.node(client).channelConfiguration().watchtower
        guard let tower = try fleet.nodes.first(where: { try $0.channelConfiguration().account == account }) else {
            throw TestnetError.operation(
                "nobody will notice", reason: "\(client) has no watchtower. Start it before the settlement")
        }
        return tower.name
    }

    private func restore() async throws {
        switch fault {
        case .oldBalance:
            try await fleet.waitForChannel(of: payer, with: hub, "to be paid out", through: fleet.settlementTime()) {
                $0["state"] == "settled"
            }
            try await fleet.start([fleet.node(hub)])
            try await fleet.wait(for: "the KLAY to be unwrapped", at: fleet.node(hub)) { $0["wrapped"] == "0" }
        case .withholdSecret: _ = try await arm(hub, ["fault": "none"])
        case .disappear: try await fleet.start([fleet.node(hub)])
        case .jam: break
        }
        // Hubs are paid a moment after the payment has succeeded.
        for node in try fleet.nodes where before[node.name] != nil {
            try await fleet.wait(for: "\(node.name) to come to rest", at: node) {
                $0["channels"]?.array?.allSatisfy { $0["pending"] == false } ?? true
            }
        }
    }

    private func cost(to name: String, after: JSONValue) -> ChannelFaultOutcome.Cost {
        var (plus, minus): (UInt256, UInt256) = (due[name]?.lost ?? 0, due[name]?.gained ?? 0)
        for (status, isAfter) in [(before[name] ?? .null, false), (after, true)] {
            for channel in status["channels"]?.array ?? [] {
                if (channel["net"]?.string?.hasPrefix("-") != true) == isAfter {
                    plus += channel.amount("net")
                } else {
                    minus += channel.amount("net")
                }
            }
        }
        // A node counts its gas from its start.
        let wasRestarted = name == hub && (fault == .oldBalance || fault == .disappear)
        let (earlier, now): (UInt256, UInt256) = (
            wasRestarted ? 0 : before[name]?.amount("gasSpent") ?? 0, after.amount("gasSpent")
        )
        let least = min(plus, minus)
        return ChannelFaultOutcome.Cost(
            node: name, lost: minus - least, gained: plus - least, gas: now - min(now, earlier))
    }
}

struct ChannelInjectCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "inject", abstract: "Make a channel node cheat or fail during a payment of 1 KLAY.",
        discussion: """
            old-balance: the payer pays the hub, and closes their channel while the hub is offline.
            withhold-secret: the hub is paid, and does not pay the target.
            disappear: the hub stops when it receives the payment.
            jam: the payer fills its channel with locks that it never pays.

            With --wait, it exits with 0 if the fault is noticed and no honest node loses anything but gas, with 1 if one \
            does, and with 2 if there is no verdict. Other payments during the wait distort the result.
            """)

    @Argument(help: "The fault.")
    var fault: ChannelFault
    @Option(help: ArgumentHelp("The node that pays.", valueName: "node"))
    var payer = "alice"
    @Option(help: ArgumentHelp("The hub on its route.", valueName: "node"))
    var hub = "hub1"
    @Option(help: ArgumentHelp("The node that is paid.", valueName: "node"))
    var target = "bob"
    @Option(
        defaultAsFlag: DurationArgument.longestWait, parsing: .next,
        help: ArgumentHelp(
            "Wait for the outcome, report who noticed and what it cost whom, and restore the hub.", valueName: "time"))
    var wait: DurationArgument?
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let outcome: ChannelFaultOutcome? = try await answering {
            var run = ChannelFaultRun(fault, in: try options.fleet())
            (run.payer, run.hub, run.target) = (payer, hub, target)
            let deed = try await run.inject()
            if !options.json || wait == nil {
                options.print(["fault": .string(fault.rawValue), "culprit": .string(run.culprit)], or: deed)
            }
            return try await wait?.limit { [run] in
                try await run.awaitOutcome()
            }
        }
        guard let outcome else { return }
        options.print(outcome.json, or: outcome.lines.joined(separator: "\n"))
        guard outcome.honestLoss == nil else { throw ExitCode.failure }
    }
}
