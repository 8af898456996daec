import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// *_subscribe and *_unsubscribe: only where there is a connection to talk back on.
func subscriptionMethods(_ context: RPCContext) -> [RPCMethod] {
    ethSubscriptionMethods(context, of: "eth") + [
        RPCMethod(
            RangerAPI.subscribe.description,
            .subscribing { arguments, caller, writer throws(RPCError) in
                let topic: Topic =
                    switch try arguments.parameters(of: RangerAPI.subscribe) {
                    case "faults": .faults
                    case "verdicts": .verdicts
                    case let name: throw .unknownSubscription(name, in: "ranger")
                    }
                writer.quantity(try caller.subscribe(to: topic, as: "ranger_subscription", in: context.subscriptions))
            }),
        RPCMethod(
            CouncilAPI.subscribe.description,
            .subscribing { arguments, caller, writer throws(RPCError) in
                let topic: Topic =
                    switch try arguments.parameters(of: CouncilAPI.subscribe) {
                    case "rounds": .rounds
                    case "votes": .votes
                    case let name: throw .unknownSubscription(name, in: "council")
                    }
                writer.quantity(try caller.subscribe(to: topic, as: "council_subscription", in: context.subscriptions))
            }),
        unsubscribeMethod(NetworkMethod.ranger_unsubscribe), unsubscribeMethod(NetworkMethod.council_unsubscribe),
    ]
}
