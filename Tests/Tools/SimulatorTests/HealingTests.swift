import Chain
import LinkModel
import Primitives
import Testing

@testable import Simulator

/// How soon a network goes on after a misfortune, in the time of its nodes.
@Suite struct HealingTests {
    static let blockTime = Duration.seconds(1)

    private func network(_ seed: UInt64) -> World {
        var scenario = SimulatedScenario(seed: Seed(seed))
        scenario.blockTime = Self.blockTime
        scenario.delay = 1...5
        // Nothing else happens to it.
        scenario.safetyPhase = .seconds(600)
        return World(scenario)
    }

    /// Halves race through rounds by themselves, and try to reach each other all the time.
    @Test(arguments: UInt64(1)...8)
    func `halves that were apart for a minute seal a block within three seconds`(seed: UInt64) {
        var world = network(seed)
        _ = world.run(until: .seconds(5))
        world.disturb([(0, 2), (0, 3), (1, 2), (1, 3), (2, 4), (3, 4)]) { $0.isCut = true }
        _ = world.run(until: world.now + .seconds(60) + .milliseconds(seed * 331))
        let (before, healed) = (world.oracle.sealedBlocks.count, world.now)
        world.changeLinks { $0.heal() }
        #expect(world.run(until: healed + .seconds(30)) { $0.oracle.sealedBlocks.count > before })
        #expect(world.now - healed <= .seconds(3), "after \(world.now - healed)")
        #expect(world.oracle.violation == nil)
    }

    @Test(arguments: UInt64(1)...4)
    func `a dead proposer costs at most two block periods`(seed: UInt64) {
        var world = network(seed)
        _ = world.run(until: .seconds(5))
        world.powerOff(Int(seed) - 1)
        var (longest, last) = (Duration.zero, world.now)
        for _ in 0..<12 {
            let height = world.oracle.sealedBlocks.count
            #expect(world.run(until: last + .seconds(30)) { $0.oracle.sealedBlocks.count > height })
            (longest, last) = (max(longest, world.now - last), world.now)
        }
        #expect(longest > Self.blockTime + Self.blockTime / 4, "nobody was missed")
        #expect(longest <= Self.blockTime * 2, "\(longest)")
    }
}
