import Calls
import Chain
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// eth_* about the chain as a whole.
package func ethChainMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.chainID.description,
            .immediate { _, writer in writer.quantity(context.profile.chainID) }),
        RPCMethod(
            EthAPI.blockNumber.description,
            .immediate { _, writer in writer.quantity(context.chain.headHeight) }),
        RPCMethod(
            EthMethod.eth_syncing, "Returns the sync progress, or false if the node is not syncing.",
            result: "object or false",
            .asking { _, writer in
                guard let report = await context.node.syncing() else { return writer.bool(false) }
                writer.sync(report)
            }),
    ]
}

extension JSONWriter {
    package mutating func sync(_ report: SyncReport) {
        object { writer in
            writer.name("startingBlock")
            writer.quantity(report.startingHeight)
            writer.name("currentBlock")
            writer.quantity(report.currentHeight)
            writer.name("highestBlock")
            writer.quantity(report.highestHeight)
        }
    }
}
