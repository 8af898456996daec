import FaultCatalog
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

    /// Injects the fault at height 2, and expects that nobody is accused.
    private func run(unprovable settings: FaultSettings, _ accidents: [Accident] = []) throws -> SimulationReport {
        let fault = try FaultDefinition(settings)
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.rangers, scenario.transfers, scenario.frames, scenario.safetyPhase) = (2, 6, .bytes, .seconds(3))
        (scenario.cheatCodes, scenario.accidents) = (6, accidents)
        scenario.injections = [Injection(fault: .custom, level: fault.level, height: 2, seed: 1, custom: fault)]
        let report = Simulation.run(scenario, keepsTrace: true)
        #expect(report.violation == nil && report.faultsRecorded == 0)
        return report
    }

    @Test func `an invalid proposal that is held back until a rollback accuses nobody`() throws {
        let settings = [
            "level": "proposal", "extension.accessListRoot": "+1", "messages.0.node": "proposer",
            "messages.0.when.kind": "proposal", "messages.0.when.round": "0", "messages.0.do.hold": "1",
        ]
        let accidents = [
            Accident(.rollback(machine: 4, blocks: 0), at: .milliseconds(400)),
            Accident(.partition(side: [2], lasting: .milliseconds(1_200)), at: .milliseconds(900)),
            Accident(.rollback(machine: 4, blocks: 0), at: .milliseconds(1_700)),
        ]
        let trace = try run(unprovable: settings, accidents).trace
        let rollback = try #require(trace.firstIndex { $0.hasSuffix("rolls the chain back to block 1") })
        #expect(trace[..<rollback].contains { $0.contains("fault injected") })
    }

    @Test(arguments: [
        ("klaytnTransfer", "sealed", "^0x8000000000000000"), ("setCode", "proposal", "0xffffffffffffffff"),
    ])
    func `a fault with a chain ID that no signature can encode is not injected`(kind: String, level: String, id: String)
        throws
    {
        let report = try run(unprovable: [
            "level": level, "transactions.0.insert": kind, "transactions.0.from": "dev",
            "transactions.0.set.chainId": id,
        ])
        #expect(report.trace.contains { $0.contains("cannot build a block: chainId") })
    }

    @Test func `a sealed edit that leaves the block valid accuses nobody`() throws {
        let restart = Accident(.powerCut(machine: 4, lasting: .milliseconds(700)), at: .milliseconds(1_200))
        let world = try run(unprovable: ["extension.rulesVersion": "0"], [restart]).world
        #expect(world.machines.flatMap(\.injections).count { $0.record.isApplied(at: 2, round: 0) } == 3)
        #expect(world.oracle.wrongHeight == nil)
    }

    @Test func `a proposal with a wrong height and a wrong extension hash is rejected without a proof`() throws {
        let report = try run(unprovable: ["header.number": "1", "header.extraData": "32*0xfe"])
        #expect(report.trace.contains { $0.contains("proposal refused: expected height 2, found 1") })
    }

    @Test func `a custom fault survives a restart`() throws {
        let injection = SimulatedScenario.drawnMutation(from: Seed(7)).injections[0]
        #expect(try Injection(rlp: injection.rlp) == injection)
    }
}
