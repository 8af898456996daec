import Configuration
import EthRPC
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import RPCServer

// Filters and subscriptions, and the faults of their notifications.
extension Gateway {
    func answerFromFeed(_ call: GatewayCall, of caller: Caller, by decisions: [FaultDecision]) async throws(RPCError)
        -> JSONValue
    {
        let isKaias: Bool = KaiaIntegers.apply(to: call.method)
        let arguments = Arguments(values: call.parameters.map { isKaias ? KaiaIntegers.adapt($0, of: .logFilter) : $0 })
        let topic: Topic
        switch call.name {
        case "eth_uninstallFilter": return .bool(feed.filters.uninstall(try arguments.read(0, wideQuantityArgument)))
        case "eth_getFilterChanges":
            return try await changes(ofFilter: arguments.read(0, wideQuantityArgument), for: call, by: decisions)
        case "eth_newFilter": topic = .logs(try arguments.read(0, LogFilter.init))
        case "eth_newBlockFilter": topic = .heads
        case "eth_newPendingTransactionFilter":
            guard try arguments.flag(0) != true else {
                throw .invalidParameters("only the hashes of pending transactions are available here")
            }
            topic = .pending(full: false)
        case let name where name.hasSuffix("_unsubscribe"):
            try caller.unsubscribe(arguments.read(0, wideQuantityArgument))
            return .bool(true)
        default: return .string(try await subscribe(call, arguments, for: caller).quantity)
        }
        try await feed.update(joining: topic)
        return try feed.filters.install(topic, of: caller.connection)
    }

    /// The call of `eth_getLogs` that answers one of `eth_getFilterLogs`.
    func logQuery(for call: GatewayCall) throws(RPCError) -> GatewayCall {
        let id: UInt256 = try Arguments(values: call.parameters).read(0, wideQuantityArgument)
        return GatewayCall(
            call.replacing(0, with: try feed.filters.logFilter(id).json).json.setting(["method": "eth_getLogs"]))
    }

    private func subscribe(_ call: GatewayCall, _ arguments: Arguments, for caller: Caller) async throws(RPCError)
        -> UInt256
    {
        let (name, family): (String, String) = (
            try arguments.read(0, textArgument), String(call.method.prefix { $0 != "_" })
        )
        let isFollowed: Bool =
            ["newHeads", "logs"].contains(name) || (name == "newPendingTransactions" && call[1] != .bool(true))
        // The upstream's own notifications do not wait for the rangers.
        guard validated == nil || (call.name == "eth_subscribe" && (isFollowed || name == "newPendingTransactions"))
        else {
            throw ValidatedAccess.refusal(of: "the subscription \(name)")
        }
        let topic: Topic? =
            call.name == "eth_subscribe" && isFollowed ? try ethTopic(arguments, of: family, limits: RPCLimits()) : nil
        if let topic { try await feed.update(joining: topic) }
        let id: UInt256 = try caller.subscribe(to: (name, topic), as: "\(family)_subscription", in: feed.subscriptions)
        guard topic == nil else { return id }
        do { try await feed.relay(call, as: id) } catch {
            _ = feed.subscriptions.remove(id, of: caller.connection)
            throw error
        }
        return id
    }

    func notify(_ subscription: Subscription<GatewayFeed.Subject>, of result: JSONValue) {
        if !hold(result, for: subscription) { deliver(result, for: subscription) }
    }

    func deliver(_ result: JSONValue, for subscription: Subscription<GatewayFeed.Subject>) {
        guard let sink = feed.sink, sink.isSilent(subscription.subscriber) == false else { return }
        let decisions: [FaultDecision] = schedule.decide(on: .notification, subscription.topic.name, at: age)
        let about: String = result.height.map { " about block \($0)" } ?? ""
        if let decision = strike(.socketDrop, in: decisions) {
            record(decision, nil, "closed the connection in place of a notification\(about)")
            return sink.close(subscription.subscriber, abruptly: true)
        }
        if let decision = strike(.socketSilence, in: decisions) {
            record(decision, nil, "silent for \(decision.rule.delay.text), from a notification\(about) on")
            return sink.silence(subscription.subscriber, for: decision.rule.delay)
        }
        if let decision = strike(.socketSkip, in: decisions) {
            return record(decision, nil, "skipped a notification\(about)")
        }
        sink.send(result, for: subscription)
        if MethodTraits.of(topic: subscription.topic.name).hasReceipts { _ = noteReceipts(in: result) }
        guard let decision = strike(.socketRepeat, in: decisions) else { return }
        record(decision, nil, "repeated a notification\(about)")
        sink.send(result, for: subscription)
    }
}
