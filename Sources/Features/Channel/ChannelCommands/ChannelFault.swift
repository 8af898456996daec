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

        static let format: JSONFormat<Cost> = .output("ChannelFaultCost") {
            $0.derived("node", .string) { $0.node }
            $0.derived("lost", .decimal) { $0.lost }
            $0.derived("gained", .decimal) { $0.gained }
            $0.derived("gas", .decimal) { $0.gas }
        }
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
            "notice": .string(notice), "costs": .array(costs.map(Cost.format.write)),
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

    private var before: [String: ChannelStatus] = [:]
    /// By node: what the payment should have brought it, and cost it.
    private var due: [String: (gained: UInt256, lost: UInt256)] = [:]

    private static let amount: UInt256 = UInt64(1).klay

    init(_ fault: ChannelFault, in fleet: ChannelFleet) { (self.fault, self.fleet) = (fault, fleet) }

    var culprit: String { fault == .oldBalance || fault == .jam ? payer : hub }

    private func statuses() async throws -> [String: ChannelStatus] {
        var all: [String: ChannelStatus] = [:]
        for node in try fleet.nodes where fleet.state(of: node) == .running {
            all[node.name] = try await ServiceClient(node).request(ChannelAPI.status())
        }
        return all
    }

    private func arm(_ name: String, _ fault: ChannelAPI.Fault) async throws {
        try await fleet.client(name).request(ChannelAPI.fault((fault, nil, nil)))
    }

    /// - Returns: What was done, as a sentence.
    mutating func inject() async throws -> String {
        (payer, hub, target) = (try fleet.node(payer).name, try fleet.node(hub).name, try fleet.node(target).name)
        guard fleet.supervised == nil || (fault != .oldBalance && fault != .disappear) else {
            throw TestnetError.operation(
                "cannot inject \(fault.rawValue)",
                reason: "\(hub) would have to stay offline, but its supervisor would restart it")
        }
        // This fails if the network does not allow faults.
        try await arm(culprit, .none)
        before = try await statuses()
        for (one, other) in [(payer, hub)] + (fault == .oldBalance ? [] : [(hub, target)]) {
            guard before[one]?.channel(with: other)?.isUsable == true else {
                throw TestnetError.operation(
                    "cannot inject \(fault.rawValue)", reason: "\(one) has no usable channel with \(other)")
            }
        }
        switch fault {
        case .oldBalance:
            try await pay(hub)
            try await fleet.waitForChannel(of: hub, with: payer, "to reach a watchtower") { $0.isProtected != false }
            _ = try await fleet.process(fleet.node(hub)).kill()
            try await fleet.client(payer).request(ChannelAPI.close(hub, (true, nil)))
            return
                "\(payer) paid \(hub) \(Self.amount.formattedKLAY), and closes their channel without that payment while \(hub) is offline"
        case .withholdSecret, .disappear:
            try await arm(hub, fault == .disappear ? .disappear : .withholdSecret)
            let payment = try await pay(target)
            guard try await hasOccurred(in: payment) else {
                try await arm(hub, .none)
                throw TestnetError.operation(
                    "cannot inject \(fault.rawValue)",
                    reason:
                        "the payment did not go through \(hub): \(payer) \(payment.text)")
            }
            let deed =
                fault == .disappear
                ? "has stopped in the middle of a payment" : "is paid, and keeps the secret from the next hop"
            return "\(hub) \(deed): \(payer) \(payment.text)"
        case .jam:
            guard before[hub]?.channel(with: target)?.spendable.isZero == false else {
                throw TestnetError.operation("cannot inject jam", reason: "\(hub) has nothing left to pay \(target)")
            }
            let count: Int? = try await fleet.client(payer).request(ChannelAPI.fault((.jam, hub, target))).locks
            guard let count, count > 0 else {
                throw TestnetError.operation(
                    "cannot inject jam", reason: "\(payer) cannot send \(hub) a lock for \(target)")
            }
            return "\(payer) sent \(hub) \(count.counted("lock")) for \(target), whose secrets it will never reveal"
        }
    }

    /// A hub that is not on the route, or refuses the payment, has had no chance to misbehave.
    private func hasOccurred(in payment: PaymentReport) async throws -> Bool {
        guard fault == .disappear else { return payment.route.contains(hub) }
        let silences: [String] = [FailureReason.unreachable, .timedOut].map { "\($0)" }
        let process: NodeProcess = try fleet.process(fleet.node(hub))
        guard payment.failures.contains(where: { silences.contains($0.reason) }) else {
            return process.state == .stopped
        }
        return await process.waitForExit()
    }

    @discardableResult
    private mutating func pay(_ receiver: String) async throws -> PaymentReport {
        let payment = try await fleet.client(payer).request(
            ChannelAPI.pay(.amount(Self.amount, to: receiver, via: hub)))
        guard payment.status == .succeeded else {
            guard fault == .disappear else {
                if fault == .withholdSecret { try await arm(hub, .none) }
                throw TestnetError.operation(
                    "cannot inject \(fault.rawValue)", reason: payment.text)
            }
            return payment
        }
        due = [payer: (0, Self.amount + payment.fee), receiver: (Self.amount, 0)]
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
        let known: UInt64 = before[witness]?.events.last?.id ?? 0
        func count(in status: ChannelStatus?) -> UInt64 { status?.counts[kind] ?? 0 }
        func notice(in status: ChannelStatus) -> String? {
            let event: ChannelEventReport? = status.events.last { $0.kind == kind }
            // A node only counts an event that repeats a recent one.
            let isNew: Bool = event?.id ?? 0 > known || count(in: status) > count(in: before[witness])
            return isNew ? event?.message : nil
        }
        var text: String?
        try await fleet.wait(for: "\(witness) to notice", at: fleet.node(witness), through: fleet.settlementTime()) {
            text = notice(in: try ChannelAPI.status().value(of: $0))
            return try await text != nil ? true : hasCulpritCollected()
        }
        if text == nil {
            let cause: String? = await fleet.view.chainClient().obstacle(for: [try fleet.node(witness).account()])?
                .message
            text = "no transaction of \(witness) was included before the deadline" + (cause.map { ": \($0)" } ?? "")
        }
        try await restore()
        let after = try await statuses()
        let costs = before.keys.sorted().compactMap { name in after[name].map { cost(to: name, after: $0) } }
        return ChannelFaultOutcome(
            fault: fault, culprit: culprit, noticedBy: witness, notice: text ?? "", costs: costs)
    }

    /// Whether the deadline for the honest side has passed, and the culprit has taken the money.
    private func hasCulpritCollected() async throws -> Bool {
        guard fault == .oldBalance || fault == .withholdSecret else { return false }
        let name: String = fault == .oldBalance ? payer : target
        let channel: ChannelReport? = try await fleet.client(name).request(ChannelAPI.status()).channel(with: hub)
        if fault == .oldBalance { return channel?.state == .settled }
        return channel?.shortfall ?? 0 > before[target]?.channel(with: hub)?.shortfall ?? 0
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
            _ = try await fleet.waitUntilSettled(payer, hub)
            try await fleet.start([fleet.node(hub)])
            // The hub has to read the settlement before its result is known.
            _ = try await fleet.waitUntilSettled(hub, payer)
            if await fleet.view.chainClient().obstacle(for: [try fleet.node(hub).account()])?.cause != .censored {
                try await fleet.waitUntilUnwrapped(hub)
            }
        case .withholdSecret: try await arm(hub, .none)
        case .disappear: try await fleet.start([fleet.node(hub)])
        case .jam: break
        }
        // Hubs are paid a moment after the payment has succeeded.
        for node in try fleet.nodes where before[node.name] != nil {
            try await fleet.wait(for: "\(node.name) to come to rest", at: node, ChannelAPI.status()) {
                $0.channels.allSatisfy { !$0.isPending }
            }
        }
    }

    private func cost(to name: String, after: ChannelStatus) -> ChannelFaultOutcome.Cost {
        var (plus, minus): (UInt256, UInt256) = (due[name]?.lost ?? 0, due[name]?.gained ?? 0)
        for net in before[name]?.channels.map(\.net) ?? [] { (plus, minus) = (plus + net.lost, minus + net.gained) }
        for net in after.channels.map(\.net) { (plus, minus) = (plus + net.gained, minus + net.lost) }
        // A node counts its gas from its start.
        let wasRestarted = name == hub && (fault == .oldBalance || fault == .disappear)
        let (earlier, now): (UInt256, UInt256) = (
            wasRestarted ? 0 : before[name]?.gasSpent ?? 0, after.gasSpent
        )
        let net: NetAmount = .init(gained: plus, lost: minus)
        return ChannelFaultOutcome.Cost(node: name, lost: net.lost, gained: net.gained, gas: now - min(now, earlier))
    }
}

struct ChannelInjectCommand: CheckCommand {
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

    func verdict() async throws -> Verdict {
        var run = ChannelFaultRun(fault, in: try await options.fleet())
        (run.payer, run.hub, run.target) = (payer, hub, target)
        let deed = try await run.inject()
        if !options.json || wait == nil {
            options.print(["fault": .string(fault.rawValue), "culprit": .string(run.culprit)], or: deed)
        }
        guard let wait else { return .yes }
        let outcome: ChannelFaultOutcome = try await wait.limit { [run] in try await run.awaitOutcome() }
        options.print(outcome.json, or: outcome.lines.joined(separator: "\n"))
        return Verdict(isTrue: outcome.honestLoss == nil)
    }
}
