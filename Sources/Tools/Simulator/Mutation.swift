import Chain
import Consensus
import Crypto
import FaultCatalog
import FaultProofs
public import Misconduct
import Node
import Primitives
import Validation

extension SimulatedScenario {
    /// One custom fault among delays, restarts, partitions and rollbacks.
    ///
    /// - Parameter fault: Nil to draw it too.
    public static func drawnMutation(from seed: Seed, of fault: FaultDefinition? = nil) -> SimulatedScenario {
        var (scenario, generator): (SimulatedScenario, SeededGenerator) = (
            SimulatedScenario(seed: seed), SeededGenerator(seed: ~seed.value)
        )
        let fault: FaultDefinition = fault ?? FaultDefinition(drawnFrom: seed.value)
        (scenario.rangers, scenario.transfers, scenario.frames, scenario.safetyPhase) = (2, 6, .bytes, .seconds(3))
        scenario.cheatCodes = generator.chance(50) || fault.hasOverrides ? 6 : nil
        scenario.delay = 1...(generator.chance(30) ? 150 : 20)
        scenario.injections = [
            Injection(
                fault: .custom, level: fault.level, height: generator.pick(2...5), seed: seed.value, custom: fault)
        ]
        for _ in 0..<generator.pick(0...3) {
            let (machine, lasting): (Int, Duration) = (
                Int(generator.pick(0...5)), .milliseconds(generator.pick(50...2_000))
            )
            let kinds: [Accident.Kind] = [
                .powerCut(machine: machine, lasting: lasting), .partition(side: [machine], lasting: lasting),
                .rollback(machine: 4, blocks: generator.pick(0...3)),
            ]
            scenario.accidents.append(
                Accident(kinds[Int(generator.pick(0...2))], at: .milliseconds(generator.pick(100...2_500))))
        }
        return scenario
    }

    /// The nodes of `drawnMutation`.
    public static var mutationNodes: [FaultDefinition.NamedNode] {
        (0..<6).map {
            (
                $0 < 4 ? "cn\($0 + 1)" : "rn\($0 - 3)", SimulatedNetwork.nodeKey($0).address, $0 < 4,
                SimulatedNetwork.member($0).rewardAddress
            )
        }
    }

    var sealsCustomBlock: Bool { injections.contains { $0.fault == .custom && $0.level == .sealed } }

    var withSmallerFault: [SimulatedScenario] {
        (injections.first?.custom?.reductions ?? []).filter { $0.level == injections[0].level }.map { fault in
            var scenario: SimulatedScenario = self
            scenario.injections[0].custom = fault
            return scenario
        }
    }
}

extension World {
    /// Colluders need not be able to continue after an arbitrary block, but every ranger must stop before it.
    mutating func demandVerdict() {
        let wanted: Int =
            max(oracle.sealedBlocks.count, Int(scenario.injections[0].height)) + Int(scenario.livenessBlocks)
        let isDone: Bool = run(until: now + scenario.livenessPatience) { world in
            world.rangers.allSatisfy {
                $0.node?.eras == world.oracle.eras
                    && (world.oracle.needsRecovery ? $0.disk.frozen != nil : $0.chain.count >= wanted)
            }
        }
        if oracle.needsRecovery { return demandProofs() }
        if !isDone {
            oracle.report(
                .noProgress(machine: "a ranger", height: Height(oracle.sealedBlocks.count), wanted: Height(wanted)))
        }
    }

    var outcomeOfCustomFault: String? {
        guard let injection = scenario.injections.first, injection.fault == .custom else { return nil }
        if !oracle.faults.isEmpty { return "proven" }
        if injection.level == .conduct { return "message rules without a conflict" }
        if reached[Reach.refusedProposal.rawValue] > 0 { return "rejected without a proof" }
        return "valid or never proposed"
    }
}

extension SimulatedNetwork {
    /// A council of four, with cheat codes.
    static let developmentOrigin: Origin = {
        var rules: ChainRules = origin(council: 4).spec.rules
        rules.isForDevelopment = true
        rules.features.append(.overrides)
        return Origin(
            genesis(
                council: 4, rules,
                (0..<walletCount).map { GenesisAccount(address: wallet($0).address, balance: klay(1_000)) }))
    }()
}
