import Chain
import ChainAccess
import Fixtures
import LinkModel
import Node
import Primitives
import Testing

@testable import Simulator

@Suite struct CoordinationTests {
    @Test(arguments: 0..<SearchSize.of(UInt64(20)))
    func `clients are told what has happened`(group: UInt64) {
        for seed in group * 10 + 1...group * 10 + 10 {
            #expect(
                Simulation.runCoordination(seed: Seed(seed)).violation == nil, "simulate --coordination --seed \(seed)")
        }
    }

    @Test(arguments: 1...SearchSize.of(UInt64(12)))
    func `no cheat code overwrites a later one, and no dropped transaction is included`(seed: UInt64) {
        #expect(
            Simulation.runCheatCodes(seed: Seed(seed)).violation == nil, "simulate --feature cheat-codes --seed \(seed)"
        )
    }

    @Test func `a revert discards a transaction that a slow link delivers after the decision`() throws {
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.transfers, scenario.blockTime, scenario.safetyPhase) = (0, .seconds(1), .seconds(60))
        var world = World(scenario)
        _ = world.run(until: .milliseconds(2_200))
        world.disturb(world.machines.indices.map { (3, $0) }) { $0.delay = .seconds(3) }
        let content = SimulatedNetwork.content(
            of: ContractCall(to: .zero), nonce: 0, gas: 21_000, under: world.genesis.rules)
        let transaction = Transaction.signed(content, by: SimulatedNetwork.wallet(0))
        world.offer(transaction.envelope, at: 0)
        let sent = world.now
        _ = world.run(until: sent + .milliseconds(600))
        world.now = sent + .milliseconds(600)
        world.decide(at: 0, back: 1, keepsTransactions: false)
        _ = world.run(until: sent + .milliseconds(3_400))
        let late = try #require(world.machines[3].node)
        try #require(late.pool.contains(transaction.hash) && late.eras.latest == nil)
        world.changeLinks { $0.heal() }
        _ = world.run(until: .seconds(20))
        #expect(world.oracle.violation == nil && world.machines.allSatisfy { $0.disk.eras.latest != nil })
        #expect(world.sight().height > 8 && world.oracle.sealedBlocks.allSatisfy(\.block.transactions.isEmpty))
    }

    @Test func `a seed determines the run`() {
        #expect(Simulation.runCoordination(seed: Seed(3)).digest == Simulation.runCoordination(seed: Seed(3)).digest)
    }
}
