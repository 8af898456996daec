import Blobs
import Chain
import Node
import Primitives
import Testing

@testable import Simulator

/// Blob transactions in whole networks. The oracle checks every vote, and what each node retains in the end.
@Suite struct SidecarRunTests {
    private var scenario: SimulatedScenario = .init(seed: Seed(1))

    init() { (scenario.sendsBlobs, scenario.transfers) = (true, 12) }

    private func reportsUnavailable(_ world: World) -> Bool {
        world.machines.contains { $0.node?.missingSidecars.contains(where: \.askedAll) == true }
    }

    @Test(arguments: [0, 200]) mutating func `slow verification causes no round change`(blockTime: Int) {
        (scenario.blockTime, scenario.blobTime) = (.milliseconds(blockTime), .milliseconds(600))
        let report: SimulationReport = Simulation.run(scenario)
        #expect(report.violation == nil)
        #expect(report.world.machines[4].chain.contains { $0.block.header.blobGasUsed > 0 })
        #expect(!report.world.notes.contains { if case .roundChanged = $0.note { true } else { false } })
    }

    @Test mutating func `blobs survive a partition, a blackout, a lost disk and a rollback`() {
        scenario.frames = .bytes
        scenario.accidents = [
            Accident(.partition(side: [0, 4], lasting: .seconds(1)), at: .milliseconds(500)),
            Accident(.blackout(lasting: .milliseconds(300)), at: .seconds(2)),
            Accident(.lostData(machine: 4, lasting: .milliseconds(200)), at: .seconds(3)),
            Accident(.rollback(machine: 1, blocks: 6), at: .milliseconds(4_500)),
        ]
        #expect(Simulation.run(scenario).violation == nil)
    }

    @Test mutating func `a node that syncs never takes expired blobs for unavailable`() {
        scenario.blobRetention = 2
        var world: World = Simulation.run(scenario).world
        world.befall(.lostData(machine: 4, lasting: .milliseconds(100)))
        let hasReported: Bool = world.run(until: world.now + .seconds(5), reportsUnavailable)
        world.demandSidecars()
        #expect(!hasReported && world.oracle.violation == nil)
        #expect(world.machines[4].node?.blobsExpiredThrough ?? 0 > 0)
    }

    @Test mutating func `a proposer that cannot deliver a sidecar loses its round, and the chain continues`() {
        scenario.transfers = 0
        var world: World = .init(scenario)
        _ = world.run(until: .seconds(1))
        let (transaction, sidecar) = SimulatedNetwork.addingBlobs(
            to: SimulatedNetwork.transfer(from: 0, nonce: 0), of: 0)
        world.submit(transaction, sidecar: sidecar, to: 0)
        world.machines[0].disk.sidecars = SimulatedSidecarStore()
        world.oracle.liars.insert(world.machines[0].address)
        _ = world.run(until: .seconds(8))
        let chain: [CertifiedBlock] = world.machines[4].chain
        #expect(world.oracle.violation == nil && chain.count > 12)
        #expect(chain.allSatisfy(\.block.transactions.isEmpty) && chain.contains { $0.certificate.round > 0 })
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>) func `drawn accidents lose no blob`(seed: UInt64) {
        #expect(Simulation.run(.drawnWithBlobs(from: Seed(seed))).violation == nil)
    }
}
