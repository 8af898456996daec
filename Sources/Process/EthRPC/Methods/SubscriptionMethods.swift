import JSON
import NodeAPI
import Primitives
package import RPCServer

/// What eth_subscribe can, under the name of `family`: its notifications carry that name.
package func ethSubscriptionMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    [
        RPCMethod(
            "\(family)_subscribe", "Subscribes to new heads, matching logs or pending transactions (WebSocket only).",
            [.required("subscription", .subscription), .optional("options", .subscriptionOptions)],
            result: "subscription id",
            .subscribing { arguments, caller, writer throws(RPCError) in
                let topic = try ethTopic(arguments, of: family, limits: context.limits)
                writer.quantity(
                    try caller.subscribe(to: topic, as: "\(family)_subscription", in: context.subscriptions))
            }),
        unsubscribeMethod("\(family)_unsubscribe"),
    ]
}

package func unsubscribeMethod(_ name: String) -> RPCMethod {
    RPCMethod(
        name, "Cancels a subscription of this connection.", [.required("id", .quantity)], result: "true",
        .subscribing { arguments, caller, writer throws(RPCError) in
            try caller.unsubscribe(try arguments.read(0, wideQuantityArgument))
            writer.bool(true)
        })
}

package func ethTopic(_ arguments: Arguments, of family: String, limits: RPCLimits) throws(RPCError) -> Topic {
    switch try arguments.read(0, textArgument) {
    case "newHeads": return .heads
    case "syncing": return .syncing
    case "newPendingTransactions": return .pending(full: try arguments.flag(1) ?? false)
    case "logs":
        guard arguments[1] != nil else { return .logs(try arguments.logFilterOfAll()) }
        let filter = try arguments.read(1, LogFilter.init)
        // What is told is new whatever the range says; Go's clients say 0 to latest where nobody asked for a range.
        if case .block = filter.span {
            throw .invalidArgument(1, "blockHash is not allowed: a subscription reports only new logs")
        }
        try filter.checkRange()
        let wanted = filter.topics.reduce(filter.addresses.count) { $0 + $1.count }
        guard wanted <= limits.subscriptionFilterMax else {
            throw .invalidArgument(
                1, "too many addresses and topics: the limit is \(limits.subscriptionFilterMax.grouped) in total")
        }
        return .logs(filter)
    case let name: throw .unknownSubscription(name, in: family)
    }
}

extension Arguments {
    fileprivate func logFilterOfAll() throws(RPCError) -> LogFilter {
        try Arguments(values: [.object(JSONObject())]).read(0, LogFilter.init)
    }
}
