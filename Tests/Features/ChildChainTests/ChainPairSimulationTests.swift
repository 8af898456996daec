import Primitives
import Testing

@testable import ChildChainSimulator
@testable import Simulator

/// Two chains with Byzantine nodes in either council, two relayers, and an attacker that corrupts their transactions.
@Suite struct ChainPairSimulationTests {
    @Test func `no user gains or loses KLAY, whichever nodes are faulty`() async {
        var (messages, operations): (Int, [SimulatedOperation]) = (0, [])
        for seed in UInt64(1)...12 {
            let run = await CombinedSimulation.run(CombinedPlan(childChainsFrom: Seed(seed)))
            #expect(run.violation == nil, "replay with: firetower simulate --child-chains --seed \(seed) --trace")
            messages += run.totals[0][SimulatedNetwork.chainID + 1].opened
            operations += run.operations.done
        }
        #expect(messages > 30)
        #expect(operations.contains(.childForgery) && operations.contains(.rollbackKeepingTransactions))
    }
}
