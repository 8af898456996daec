import Calls
import Chain
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// How the node is configured.
func klaytnNodeMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    [
        RPCMethod(
            KaiaMethod.klay_isParallelDBWrite.inNamespace(family),
            "Returns false: one thread writes each block to the database.",
            result: "true or false", .immediate { _, writer in writer.bool(false) }),
        RPCMethod(
            KaiaMethod.klay_isConsoleLogEnabled.inNamespace(family),
            "Returns whether this node logs the console.log calls of contracts.",
            result: "true or false",
            .immediate { _, writer in
                guard case .own(let chain) = context.profile.rules else { return writer.bool(false) }
                writer.bool(chain.rules.isForDevelopment)
            }),
    ]
}

/// The methods about the node that Kaia adds to Ethereum's namespaces.
func kaiaNetMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.net_networkID, "Returns the chain id as a number.", result: "number",
            .immediate { _, writer in writer.number(context.profile.chainID) }),
        RPCMethod(
            EthMethod.net_peerCountByType,
            "Returns the number of peers that are validators (cn), other nodes (en), and both.",
            result: "object: cn, en, total",
            .asking { _, writer throws(RPCError) in
                guard let council = await context.node.sealers(at: context.chain.headHeight + 1)?.council else {
                    throw .server("this node does not know the current council: use net_peerCount")
                }
                // As in Kaia, a type without peers is left out.
                var counts: [String: Int] = ["total": 0]
                for peer in await context.node.peers() {
                    for type in ["total", council.member(peer.node) == nil ? "en" : "cn"] {
                        counts[type, default: 0] += 1
                    }
                }
                writer.value(.object(counts.mapValues { .integer($0) }))
            }),
        RPCMethod(
            EthMethod.eth_getHashrate, "Returns zero: there is no proof of work.", result: "number",
            .immediate { _, writer in writer.number(0) }),
    ]
}
