import Calls
package import EthRPC
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// eth_simulateV1 and eth_fillTransaction: what could be sent, and what would come of it.
package func ethSimulationMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "eth_simulateV1", "Simulates blocks of transactions on the state of a block, without sending them.",
            [.required("payload", .simulation), .optional("block", .blockOrHash)],
            result: "array of blocks with calls",
            .reading { arguments, writer throws(RPCError) in
                let simulation = try arguments.read(0, SimulationArgument.init)
                let height = try context.stateHeight(arguments.blockOrHash(1))
                let profile = try context.profile(above: height)
                let blocks = try answering(context.limits) { () throws(CallError) in
                    try BlockSimulation(
                        simulation.request, at: height, on: context.chain, under: profile,
                        within: .after(context.limits.callTimeout), SimulationLimits(context.limits)
                    ).run()
                }
                writer.beginArray()
                for block in blocks { try writer.simulatedBlock(block, hydrated: simulation.showsTransactions) }
                writer.endArray()
            }),
        RPCMethod(
            "eth_fillTransaction", "Fills in the missing nonce, gas and fees of a transaction and returns it unsigned.",
            [.required("transaction", .call)], result: "object: raw, tx",
            .asking { arguments, writer throws(RPCError) in
                let filled = try await context.filled(arguments.read(0, CallArgument.init))
                writer.filledTransaction(UnsignedTransaction(filled))
            }),
    ]
}
