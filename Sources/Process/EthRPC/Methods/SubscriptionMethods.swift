package import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// What eth_subscribe can, under the name of `family`: its notifications carry that name.
package func ethSubscriptionMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_subscribe.inNamespace(family),
            "Subscribes to new heads, matching logs, receipts or pending transactions (WebSocket only).",
            [.required("subscription", .subscription), .optional("options", .subscriptionOptions)],
            result: "subscription id",
            .subscribing { arguments, caller, writer throws(RPCError) in
                let tool: ToolProfile = context.tool(arguments)
                var topic: Topic = try ethTopic(arguments, of: family, limits: context.limits)
                if case .heads = topic, tool.announcesWholeBlocks { topic = .blocks }
                let id: UInt256 = try caller.subscribe(
                    to: topic, as: "\(family)_subscription", in: context.subscriptions)
                if case .syncing = topic, tool.announcesSyncStatus {
                    context.events.publish(.syncStatusRequested(subscription: id))
                }
                writer.quantity(id)
            }),
        unsubscribeMethod(EthMethod.eth_unsubscribe.inNamespace(family)) {
            context.tool($0).toleratesUnknownSubscriptions
        },
    ]
}

package func unsubscribeMethod(
    _ name: any NamedMethod, toleratesUnknown: @escaping @Sendable (Arguments) -> Bool = { _ in false }
) -> RPCMethod {
    RPCMethod(
        name, "Cancels a subscription of this connection.", [.required("id", .quantity)], result: "true",
        .subscribing { arguments, caller, writer throws(RPCError) in
            let id: UInt256 = try arguments.read(0, wideQuantityArgument)
            do throws(RPCError) { try caller.unsubscribe(id) } catch {
                guard caller.canBeToldLater, toleratesUnknown(arguments) else { throw error }
                return writer.bool(false)
            }
            writer.bool(true)
        })
}

package func ethTopic(_ arguments: Arguments, of family: String, limits: RPCLimits) throws(RPCError) -> Topic {
    switch try arguments.read(0, textArgument) {
    case "newHeads": return .heads
    case "syncing": return .syncing
    case "newPendingTransactions": return .pending(full: try arguments.flag(1) ?? false)
    case "transactionReceipts":
        let hashes: [Hash32] = try arguments.readOptional(1, receiptFilterArgument) ?? []
        guard hashes.count <= limits.subscriptionFilterMax else {
            throw .invalidArgument(
                1, "too many transaction hashes: the limit is \(limits.subscriptionFilterMax.grouped)")
        }
        return .receipts(Set(hashes))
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

private func receiptFilterArgument(_ value: JSONValue) throws(JSONMismatch) -> [Hash32] {
    guard value.object != nil else {
        throw JSONMismatch("expected an object with transactionHashes, found \(value.kind)")
    }
    guard let given = value["transactionHashes"], !given.isNull else { return [] }
    guard let hashes = given.array else {
        throw JSONMismatch("transactionHashes: expected an array, found \(given.kind)")
    }
    return try hashes.map(hashArgument)
}

extension Arguments {
    fileprivate func logFilterOfAll() throws(RPCError) -> LogFilter {
        try Arguments(values: [.object(JSONObject())]).read(0, LogFilter.init)
    }
}
