import Chain
import ChainAccess
package import PlasmaAgents
import Primitives
package import Simulator

extension Simulation {
    private static let plasmaInterval = Duration.milliseconds(500)
    private static let plasmaBusyPhase = Duration.seconds(20)
    private static let plasmaTimeout = Duration.seconds(200)

    /// Plays one game of Plasma Cash with the wallets and the operator that ship, until every honest coin is paid out.
    ///
    /// Most games have a thief and a lying operator. The others have rollbacks.
    package static func runPlasma(seed: Seed, contract: PlasmaContract, keepsTrace: Bool = false) async
        -> SimulationReport
    {
        var generator = SeededGenerator(seed: seed.value ^ 0x91a_53a)
        let hasThief: Bool = generator.chance(85)
        var scenario = SimulatedScenario(seed: seed)
        (scenario.council, scenario.rangers, scenario.transfers) = (1, 0, 0)
        (scenario.safetyPhase, scenario.blockTime) = (plasmaBusyPhase, .seconds(1))
        var world = World(scenario, funding: contract.proxy.genesisAccounts + PlasmaParties.genesisAccounts)
        world.keepsTrace = keepsTrace
        var parties = PlasmaParties(contract, hasThief: hasThief, drawingFrom: SeededGenerator(seed: generator.next()))
        // Some come while the coins exit.
        let rollbacksEnd: Duration = hasThief ? .zero : plasmaBusyPhase + .seconds(4)
        var now = Duration.zero
        while world.oracle.violation == nil {
            if now < rollbacksEnd, generator.chance(8) {
                world.decide(at: 0, back: generator.pick(1...12), keepsTransactions: generator.chance(25))
            }
            now += plasmaInterval
            _ = world.run(until: now)
            world.now = now
            await parties.step(in: &world, isBusy: now < plasmaBusyPhase) { $0.view() }
            guard now >= rollbacksEnd else { continue }
            guard let unfinished = parties.unfinished else { break }
            if now >= plasmaTimeout { world.oracle.report(.plasmaStalled(unfinished)) }
        }
        return SimulationReport(of: world)
    }
}
