import Chain
import Crypto
import EVM
import EconomyAgents
import FaultCatalog
import Fixtures
import Misconduct
import Primitives
import Testing
import Validation

@testable import Simulator

/// Rangers that claim what they find, while liars propose blocks: those leave claims out and put a thief's copies first.
@Suite struct ClaimTests {
    private static let klay: UInt256 = 1_000_000_000_000_000_000

    private func word(_ slot: UInt256, of contract: Address, at machine: SimulatedMachine) throws -> UInt256 {
        try machine.ledger.storage(contract, slot)
    }

    @Test(arguments: [4, 7], 0..<SearchSize.of(8) as Range<UInt64>)
    func `the guilty lose their stake to a ranger that has looked, and nobody else wins or loses`(
        council: Int, seed: UInt64
    ) throws {
        var scenario = SimulatedScenario(seed: Seed(seed))
        (scenario.council, scenario.rangers, scenario.hasEconomy) = (council, 3, true)
        (scenario.delay, scenario.duplication) = (1...30, 5)
        // Seven withstand a second liar. Both help the thief from the first block on.
        scenario.injections = [8, 10].prefix(council == 7 ? 2 : 1).map {
            Injection(fault: .doubleCommit, level: .conduct, height: $0, seed: seed)
        }
        (scenario.safetyPhase, scenario.transfers) = (.seconds(12), 10)
        // One after the other, between hash and proof: they forget what they were about to claim, and remember what they
        // have found.
        if seed % 2 == 1 {
            scenario.accidents = (0..<3).map {
                Accident(
                    .powerCut(machine: council + $0, lasting: .milliseconds(250)),
                    at: .milliseconds(2_400 + 100 * seed + 300 * UInt64($0)))
            }
        }
        let report = Simulation.run(scenario)
        if let violation = report.violation { Issue.record("\(violation) in \(scenario), seed \(seed)") }
        let world = report.world
        let (liars, witness) = (world.oracle.liars, try #require(world.machines.first { $0.node != nil }))
        var lost = 0
        for member in world.genesis.council.members {
            let slot = StakingSlots.slot(.staked, of: member.address, member.rewardAddress)
            let stake = try word(slot, of: SystemAddress.staking, at: witness)
            if !liars.contains(member.address) { #expect(stake == 1_000 * Self.klay, "an honest member has lost") }
            lost += stake.isZero ? 1 : 0
        }
        #expect(lost == scenario.injections.count, "not all liars were convicted")
        // Everybody began with 1,000 KLAY and has left 10 as a bond.
        let (start, share) = (990 * Self.klay, 500 * Self.klay)
        #expect(try witness.ledger.account(SimulatedNetwork.thief.address)?.balance ?? 0 < start)
        let rangers = try world.machines.compactMap { $0.stakingAgent?.address }.map {
            try witness.ledger.account($0)?.balance ?? 0
        }
        #expect(rangers.allSatisfy { $0 > start - Self.klay })
        let won = rangers.reduce(UInt256.zero) { $0 + ($1 > start ? ($1 - start + Self.klay) / share : 0) }
        #expect(won == UInt256(UInt64(lost)))
    }
}
