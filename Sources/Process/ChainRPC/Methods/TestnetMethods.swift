import EthRPC
import NodeAPI
import RPCServer

/// testnet_*: faults on purpose. In the table only where the manifest allows them.
func testnetMethods(_ context: RPCContext, _ testnet: any TestnetService) -> [RPCMethod] {
    [
        .asking(TestnetAPI.listFaults) { hasFiles throws(RPCError) in
            FaultDescription.builtIn + (hasFiles == true ? try testnet.faultFiles().orRPCError() : [])
        },
        .asking(TestnetAPI.inject) { request throws(RPCError) in
            try await testnet.inject(request, at: request.height.resolved(head: context.chain.headHeight)).orRPCError()
        },
        .asking(TestnetAPI.injections) { await testnet.injections() },
        .asking(TestnetAPI.cancelInjections) { await testnet.callOff($0) },
        .asking(TestnetAPI.drill) { _ throws(RPCError) in
            if let refusal = await testnet.holdDrill() { throw .server(refusal.message) }
        },
        .asking(TestnetAPI.setLinks) { orders, seed throws(RPCError) in
            try await testnet.setLinks(orders, seed: seed ?? 0).orRPCError()
        },
    ]
}
