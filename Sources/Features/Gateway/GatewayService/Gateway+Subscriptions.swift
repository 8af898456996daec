import Configuration
import EthRPC
import JSON
import Primitives
import RPCServer
import ServiceHost

// Filters and subscriptions, and the faults of their notifications.
extension Gateway {
    func updateFeed() async throws(RPCError) {
        try await betweenReorgs { () throws(RPCError) in try await feed.update { notify($0, of: $1) } }
    }

    func answerFromFeed(_ call: GatewayCall, over socket: GatewaySocket?) async throws(RPCError) -> JSONValue {
        let arguments = Arguments(values: call.parameters)
        switch call.name {
        case "eth_uninstallFilter": return .bool(feed.filters.uninstall(try arguments.read(0, wideQuantityArgument)))
        case "eth_unsubscribe":
            guard let socket, feed.unsubscribe(try arguments.read(0, wideQuantityArgument).quantity, on: socket) else {
                throw .server("subscription not found")
            }
            return .bool(true)
        case "eth_getFilterChanges":
            try await feed.update { notify($0, of: $1) }
            return JSONValue(.array(try feed.filters.takeChanges(of: arguments.read(0, wideQuantityArgument))))
        case "eth_getFilterLogs":
            let filter: JSONValue = try feed.filters.logFilter(arguments.read(0, wideQuantityArgument)).json
            let query = GatewayCall(call.replacing(0, with: filter).json.setting("method", .string("eth_getLogs")))
            let response: JSONValue = try await answer(query, with: [], over: nil)
            guard let logs = response["result"] else {
                let error: JSONValue? = response["error"]
                throw RPCError(code: Int(error?["code"]?.int64 ?? -32000), message: error?["message"]?.string ?? "")
            }
            return logs
        default:
            let topic = try FeedTopic(call.name, arguments)
            try await feed.update(joining: topic) { notify($0, of: $1) }
            guard call.name == "eth_subscribe", let socket else { return JSONValue(try feed.filters.install(topic)) }
            return .string(try feed.subscribe(to: topic, on: socket))
        }
    }

    func notify(_ subscription: GatewayFeed.Subscription, of result: JSONTree) {
        let socket: GatewaySocket = subscription.socket
        guard socket.isOpen, !socket.isSilent else { return }
        let decisions: [FaultDecision] = schedule.decide(on: .notification, subscription.topic.name, at: age)
        let about: String = (result["blockNumber"] ?? result["number"])?.unsigned.map { " about block \($0)" } ?? ""
        if let decision = decisions[.socketDrop] {
            record(decision, nil, "closed the connection in place of a notification\(about)")
            return socket.close()
        }
        if let decision = decisions[.socketSilence] {
            record(decision, nil, "silent for \(decision.rule.delay.text), from a notification\(about) on")
            return socket.silence(for: decision.rule.delay)
        }
        if let decision = decisions[.socketSkip] { return record(decision, nil, "skipped a notification\(about)") }
        let content: JSONValue = .fields(["subscription": .string(subscription.id), "result": JSONValue(result)])
        let message: Bytes = JSONValue.fields([
            "jsonrpc": .string("2.0"), "method": .string("eth_subscription"), "params": content,
        ]).encoded
        socket.send(message)
        guard let decision = decisions[.socketRepeat] else { return }
        record(decision, nil, "repeated a notification\(about)")
        socket.send(message)
    }
}
