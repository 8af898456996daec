import Chain
import Node
import Primitives
import Simulator
import Testing

/// Whatever legal transactions people send, the chain goes on and takes them in.
@Suite struct SlowBlockTests {
    @Test(arguments: [4, 10], [700, 6_000])
    func `slow transactions do not stop the chain`(council: Int, milliseconds: Int) {
        var scenario = SimulatedScenario(seed: Seed(UInt64(milliseconds)))
        scenario.council = council
        scenario.blockTime = .seconds(1)
        scenario.transfers = 10
        scenario.transferTime = .milliseconds(milliseconds)
        var world = World(scenario)
        var times: [Duration] = []
        let isDone = world.run(until: .seconds(600)) { world in
            let blocks = world.oracle.sealedBlocks
            if blocks.count > times.count { times.append(world.now) }
            return blocks.reduce(0) { $0 + $1.block.transactions.count } >= scenario.transfers
        }
        #expect(world.oracle.violation == nil && isDone)
        // A block is worked on twice, by its proposer and then by the others; before that, rounds grow until it fits.
        let gas = world.oracle.sealedBlocks.map(\.block.header.gasUsed).max() ?? 0
        let work = scenario.transferTime * Int(gas) / 21_000
        let longest = zip(times.dropFirst(), times).map { $0 - $1 }.max() ?? .zero
        #expect(longest < work * 6 + .seconds(2), "work \(work)")
    }
}
