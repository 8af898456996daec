import EthRPC
import GatewayAgents
import JSON
import Primitives
import RPCServer

/// The notifications of one subscription that a fault may delay.
struct HeldNotifications {
    var results: [JSONValue] = []
    /// Whether the log already shows that all of them are delayed.
    var areLogged: Bool = false
}

// `lag`, `missing-logs` and `log-count` delay the changes of a filter or subscription. They lose none, because the
// client could not ask for them again.
extension Gateway {
    private static let subscriptionFaults: [GatewayFault] = [.lag, .missingLogs]
    private static let heldNotificationsMax: Int = RPCLimits().filterChangesMax

    func changes(ofFilter id: UInt256, for call: GatewayCall, by decisions: [FaultDecision]) async throws(RPCError)
        -> JSONValue
    {
        try await feed.update()
        var decisions: [FaultDecision] = decisions.filter { call.traits.isCovered(by: $0.rule.fault) == true }
        guard !decisions.isEmpty else { return try feed.filters.takeQueue(of: id) }
        let head: Height = try await servedHeight()
        let (topic, changes): (Topic, [JSONValue]) = try feed.filters.queue(of: id)
        var depths: [Height] = changes.map { Self.depth(of: $0, below: head) }
        if case .heads = topic {
            // The queue has a hash for each block up to the head.
            depths = changes.indices.reversed().map { Height($0) }
            decisions.removeAll { $0.rule.fault != .lag }
        }
        if case .pending = topic { decisions = [] }
        return try feed.filters.takeQueue(of: id, countMax: deliverableCount(of: depths, by: decisions, logging: true))
    }

    /// Queues a notification for `releaseNotifications`, and returns false if no fault can delay it.
    func hold(_ result: JSONValue, for subscription: Subscription<GatewayFeed.Subject>) -> Bool {
        let (id, name): (UInt256, String) = (subscription.id, subscription.topic.name)
        guard
            held[id] != nil
                || schedule.rules.contains(where: {
                    Self.delays($0.fault, name) && $0.matches(name) && $0.isActive(at: age)
                })
        else { return false }
        guard held[id]?.results.count ?? 0 < Self.heldNotificationsMax else {
            feed.sink?.close(subscription.subscriber)
            return true
        }
        held[id, default: HeldNotifications()].results.append(result)
        held[id]?.areLogged = false
        return true
    }

    /// Treats each subscription with queued notifications like a filter that is polled now.
    func releaseNotifications() async throws(RPCError) {
        guard !held.isEmpty else { return }
        let head: Height = try await servedHeight()
        let queues: [UInt256: HeldNotifications] = exchange(&held, with: [:])
        for subscription in feed.subscriptions.all {
            guard let queue = queues[subscription.id], case let name = subscription.topic.name else { continue }
            let decisions: [FaultDecision] = schedule.decide(onCalls: [name], at: age) { fault, _ in
                Self.delays(fault, name)
            }
            let depths: [Height] = queue.results.map { Self.depth(of: $0, below: head) }
            let count: Int = deliverableCount(of: depths, by: decisions, logging: !queue.areLogged)
            for result in queue.results[..<count] { deliver(result, for: subscription) }
            if count < depths.count {
                held[subscription.id] = HeldNotifications(results: Array(queue.results[count...]), areLogged: true)
            }
        }
    }

    private static func delays(_ fault: GatewayFault, _ topic: String) -> Bool {
        subscriptionFaults.contains(fault) && MethodTraits.of(topic: topic).isCovered(by: fault) == true
    }

    /// How many blocks follow the change's block. The removal of a log waits for none.
    private static func depth(of change: JSONValue, below head: Height) -> Height {
        guard change["removed"] != .bool(true), let height = change.height else { return .max }
        return head - min(height, head)
    }

    /// How many of the oldest changes the client gets now.
    private func deliverableCount(of depths: [Height], by decisions: [FaultDecision], logging: Bool) -> Int {
        func limit(under rule: GatewayRule) -> Int {
            rule.fault == .logCount
                ? Int(rule.amount) : depths.prefix { $0 >= (rule.fault == .lag ? rule.amount : 1) }.count
        }
        var count: Int = depths.count
        for fault in [GatewayFault.lag, .missingLogs, .logCount] {
            guard let decision = strike(fault, in: decisions, if: { limit(under: $0) < count }) else { continue }
            let allowed: Int = limit(under: decision.rule)
            if logging || !struck.contains(decision.rule.description) {
                record(decision, nil, "delayed \((count - allowed).counted("change"))")
            }
            count = allowed
        }
        return count
    }
}
