import Fixtures
import Misconduct
import Primitives
import Testing

@testable import Simulator

@Suite struct MutationTests {
    @Test(arguments: 0..<SearchSize.of(UInt64(20)))
    func `a random fault is proven at every ranger, or accuses nobody`(group: UInt64) {
        for seed in group * 10 + 1...group * 10 + 10 {
            #expect(
                Simulation.run(.drawnMutation(from: Seed(seed))).violation == nil, "simulate --mutate --seed \(seed)")
        }
    }

    @Test(arguments: [["do": "hold"], ["do": "drop", "when.to": "proposer+1,proposer+2,rn1,rn2"]])
    func `an invalid proposal is proven although it is late or reaches one validator`(rule: FaultSettings) throws {
        var settings = [
            "level": "proposal", "header.stateRoot": "hash", "messages.0.node": "proposer",
            "messages.0.when.kind": "proposal",
        ]
        for (key, value) in rule { settings["messages.0.\(key)"] = value }
        var scenario = SimulatedScenario.drawnMutation(from: Seed(1), of: try FaultDefinition(settings))
        scenario.accidents = [Accident(.powerCut(machine: 5, lasting: .seconds(4)), at: .milliseconds(1))]
        let report = Simulation.run(scenario)
        #expect(report.violation == nil && report.world.detection?.due.isEmpty == false)
        #expect(report.world.rangers.map { $0.disk.faults.count } == [1, 1])
    }

    @Test(arguments: [UInt64(60), 103, 793, 813, 978])
    func `seeds that have found a bug`(seed: UInt64) {
        #expect(Simulation.run(.drawnMutation(from: Seed(seed))).violation == nil)
    }

    @Test func `a custom fault survives a restart`() throws {
        let injection = SimulatedScenario.drawnMutation(from: Seed(7)).injections[0]
        #expect(try Injection(rlp: injection.rlp) == injection)
    }
}
