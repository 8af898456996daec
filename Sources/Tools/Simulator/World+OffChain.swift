package import Chain
import ChainAccess
import Primitives

// What the simulations of off-chain protocols share.
extension World {
    /// A chain without features.
    package init(_ scenario: SimulatedScenario, funding accounts: [GenesisAccount]) {
        let rules = ChainRules(
            chainID: SimulatedNetwork.chainID, pocFund: SimulatedNetwork.address("poc"),
            kirFund: SimulatedNetwork.address("kir"))
        self.init(
            scenario, on: SimulatedNetwork.Origin(SimulatedNetwork.genesis(council: scenario.council, rules, accounts)))
        keepsNotes = false
    }
}

extension SimulationReport {
    package init(of world: World) {
        self.init(
            scenario: world.scenario, violation: world.oracle.violation,
            height: Height(world.oracle.sealedBlocks.count),
            digest: world.digest, trace: world.trace, faultsRecorded: world.oracle.faults.count, world: world)
    }
}
