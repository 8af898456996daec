import Chain
import ChainAccess
package import ChannelAgents
import Primitives
package import Simulator

extension Simulation {
    private static let channelInterval = Duration.milliseconds(250)
    private static let channelBusyPhase = Duration.seconds(18)
    private static let channelTimeout = Duration.seconds(300)

    /// While channels are opened, while payments run, or while channels are closed and settled.
    private static let channelRollbacks: [(times: Range<Duration>, depthMax: UInt64)] = [
        (.zero ..< .seconds(18), 12), (.seconds(10) ..< .seconds(18), 12), (.seconds(15) ..< .seconds(26), 24),
    ]

    /// Runs the channel nodes that ship on a chain that halts and rolls back, until every channel is paid out.
    package static func runChannels(seed: Seed, contracts: ChannelContracts, keepsTrace: Bool = false) async
        -> SimulationReport
    {
        var generator = SeededGenerator(seed: seed.value ^ 0xc4a_22e1)
        let isCalm = generator.chance(10)
        var world = channelWorld(drawChannelScenario(seed, isCalm: isCalm, &generator), contracts: contracts)
        world.keepsTrace = keepsTrace
        var parties = ChannelParties(contracts, isCalm: isCalm, drawingFrom: SeededGenerator(seed: generator.next()))
        var now = Duration.zero
        // In percent of the steps.
        let rollbackRate: UInt64 = isCalm ? 0 : generator.oneOf([0, 2, 4])
        let rollbacks: (times: Range<Duration>, depthMax: UInt64) = generator.oneOf(channelRollbacks)
        let end: Duration = rollbackRate == 0 ? channelBusyPhase : rollbacks.times.upperBound
        while world.oracle.violation == nil {
            if rollbacks.times.contains(now), generator.chance(rollbackRate) {
                world.decide(
                    at: 0, back: generator.pick(1...rollbacks.depthMax), keepsTransactions: generator.chance(25))
            }
            now += channelInterval
            _ = world.run(until: now)
            world.now = now
            await parties.step(in: &world, isBusy: now < channelBusyPhase) { $0.view() }
            guard now >= end, let view = world.view() else { continue }
            if let violation = parties.violation(on: view) { world.oracle.report(violation) }
            guard let unfinished = parties.unfinished else { break }
            if now >= channelTimeout { world.oracle.report(.channelStalled(unfinished)) }
        }
        return SimulationReport(of: world)
    }

    static func channelWorld(_ scenario: SimulatedScenario, contracts: ChannelContracts) -> World {
        World(scenario, funding: contracts.proxy.genesisAccounts + ChannelParties.genesisAccounts)
    }

    /// One validator is enough, because the combined simulation has channels on larger councils.
    private static func drawChannelScenario(
        _ seed: Seed, isCalm: Bool, _ generator: inout SeededGenerator
    ) -> SimulatedScenario {
        var scenario = SimulatedScenario(seed: seed)
        (scenario.council, scenario.rangers, scenario.transfers) = (1, 0, 0)
        (scenario.safetyPhase, scenario.blockTime) = (channelBusyPhase, .seconds(1))
        guard !isCalm else { return scenario }
        if generator.chance(20) {
            // Longer than any timeout in seconds.
            let halt = Accident.Kind.powerCut(machine: 0, lasting: .seconds(generator.oneOf([2, 10, 45])))
            scenario.accidents.append(Accident(halt, at: .milliseconds(generator.pick(5_000...17_000))))
        }
        return scenario
    }
}
