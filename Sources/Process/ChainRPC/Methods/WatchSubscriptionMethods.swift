import EthRPC
import JSON
import Primitives
import RPCServer

/// *_subscribe and *_unsubscribe: only where there is a connection to talk back on.
func subscriptionMethods(_ context: RPCContext) -> [RPCMethod] {
    ethSubscriptionMethods(context, of: "eth") + [
        RPCMethod(
            "ranger_subscribe", "Subscribes to proven faults or to this node's verdicts (WebSocket only).",
            [.required("subscription", .rangerSubscription)], result: "subscription id",
            .subscribing { arguments, caller, writer throws(RPCError) in
                let topic: Topic =
                    switch try arguments.read(0, textArgument) {
                    case "faults": .faults
                    case "verdicts": .verdicts
                    case let name: throw .unknownSubscription(name, in: "ranger")
                    }
                writer.quantity(try caller.subscribe(to: topic, as: "ranger_subscription", in: context.subscriptions))
            }),
        RPCMethod(
            "council_subscribe",
            "Subscribes to the results of consensus rounds or to votes as this node receives them (WebSocket only).",
            [.required("subscription", .councilSubscription)], result: "subscription id",
            .subscribing { arguments, caller, writer throws(RPCError) in
                let topic: Topic =
                    switch try arguments.read(0, textArgument) {
                    case "rounds": .rounds
                    case "votes": .votes
                    case let name: throw .unknownSubscription(name, in: "council")
                    }
                writer.quantity(try caller.subscribe(to: topic, as: "council_subscription", in: context.subscriptions))
            }),
        unsubscribeMethod("ranger_unsubscribe"), unsubscribeMethod("council_unsubscribe"),
    ]
}
