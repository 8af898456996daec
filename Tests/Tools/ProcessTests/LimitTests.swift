import Configuration
import NIOCore
import Node
import Primitives
import RPCServer
import Testing

@testable import NodeHost

extension Processes {
    /// What a configuration's limits do to a node.
    struct `A node's limits` {
        private func configuration(_ limits: [NodeLimit: UInt64]) -> NodeConfiguration {
            let endpoint = Endpoint(host: "127.0.0.1", port: 1)
            var settings: NodeConfiguration = .init(
                name: "cn1", role: .council, keyPath: "key", genesisPath: "genesis", dataDirectory: "data",
                listen: endpoint, rpc: endpoint)
            settings.limits = limits
            return settings
        }

        @Test
        func `are the usual ones where nothing is set`() {
            var usual: [NodeLimit: UInt64] = [:]
            for limit in NodeLimit.allCases { usual[limit] = limit.usual }
            for limits in [[:], usual] {
                let configuration = configuration(limits)
                var pool: PoolLimits = .init()
                // An explicit minimum tip of 0 also admits a fee cap of 0.
                pool.tipMin = limits.isEmpty ? nil : 0
                #expect(configuration.poolLimits == pool)
                let (rpc, own) = (configuration.rpcLimits(isFork: false, transactionGasMax: 1 << 24), RPCLimits())
                #expect(rpc.callGasMax == own.callGasMax && rpc.callTimeout == own.callTimeout)
                #expect(rpc.logBlocksMax == own.logBlocksMax && rpc.answerTimeout == own.answerTimeout)
            }
        }

        @Test
        func `leave time for the answer to a call that takes as long as it may`() {
            let limits = configuration([.callTimeout: 60_000]).rpcLimits(isFork: false, transactionGasMax: 1 << 24)
            #expect(limits.callTimeout == .seconds(60) && limits.answerTimeout == .seconds(65))
        }
    }
}
