import Chain
import Consensus
import Fixtures
import Node
import Primitives
import Testing

@testable import Simulator

/// A validator whose disk is restored from an earlier copy must neither contradict itself nor stop the chain.
@Suite struct RestoredDiskTests {
    @Test(arguments: 0..<SearchSize.of(40) as Range<UInt64>)
    func `a restored validator votes again and is not accused`(seed: UInt64) {
        var scenario: SimulatedScenario = .init(seed: Seed(seed))
        var generator: SeededGenerator = .init(seed: seed)
        scenario.council = 4
        scenario.livenessPatience = .seconds(30)
        scenario.accidents = scenario.drawRestore(of: Int(seed % 4), &generator)
        let report = Simulation.run(scenario)
        if let violation = report.violation { Issue.record("\(violation)\n\(scenario)") }
        #expect(report.faultsRecorded == 0 && report.world.reached[Reach.restoredDisk.rawValue] == 1)
        #expect(report.world.machines.allSatisfy { $0.node?.votingSilence == nil })
    }

    /// Without a quorum the height stays open, so the validator meets its own votes again.
    @Test(arguments: 0..<4)
    func `a validator that is restored while the chain lacks a quorum signs nothing twice`(restored: Int) {
        var scenario: SimulatedScenario = .init(seed: Seed(1))
        scenario.council = 4
        var world: World = .init(scenario)
        world.befall(.backup(machine: restored))
        _ = world.run(until: .seconds(10)) { $0.machines.allSatisfy { $0.chain.count >= 2 } }
        for absent in [1, 2] { world.befall(.powerCut(machine: (restored + absent) % 4, lasting: .seconds(8))) }
        _ = world.run(until: .seconds(2)) { _ in false }
        world.befall(.restoredDisk(machine: restored, lasting: .milliseconds(50)))
        _ = world.run(until: .seconds(90)) { $0.machines.allSatisfy { $0.chain.count >= 8 } }
        #expect(world.oracle.violation == nil && world.machines[restored].chain.count >= 8)
    }

    @Test(arguments: [3, 20])
    func `a restored sole validator does not seal the heights again that a stopped ranger has`(blocks: Int) {
        var scenario: SimulatedScenario = .init(seed: Seed(1))
        scenario.council = 1
        scenario.rangers = 1
        var world: World = .init(scenario)
        world.befall(.backup(machine: 0))
        _ = world.run(until: .seconds(60)) { $0.machines.allSatisfy { $0.chain.count == blocks } }
        world.befall(.restoredDisk(machine: 0, lasting: .milliseconds(50)))
        world.befall(.powerCut(machine: 1, lasting: .seconds(40)))
        _ = world.run(until: .seconds(120)) { $0.machines.allSatisfy { $0.chain.count > blocks + 2 } }
        #expect(world.oracle.violation == nil && world.machines[1].chain.count > blocks + 2)
    }

    private func copied(_ index: Int, votes: [VoteRecord] = [], hasReadDisks: Bool, stopped: [Int] = []) -> Loner {
        var memory: NodeMemory = .init(tail: ChainHead(Loner.genesis.block(), certificate: nil), votes: votes)
        memory.hasUnverifiedVotes = true
        memory.witnesses.hasReadDisks = hasReadDisks
        memory.witnesses.stopped = stopped.map(Loner.address)
        return Loner(index, memory: memory)
    }

    @Test(arguments: [(true, [3], true), (true, [], false), (false, [], true)] as [(Bool, [Int], Bool)])
    func `an absent validator is awaited only if its disk cannot answer and it has a process`(
        hasReadDisks: Bool, stopped: [Int], resumes: Bool
    ) {
        var member: Loner = copied(0, hasReadDisks: hasReadDisks, stopped: stopped)
        for other in [1, 2] {
            member.meet(other)
            member.hear(.peers([]), from: other)
        }
        #expect((member.node.votingSilence == nil) == !stopped.isEmpty)
        member.wait(.seconds(3), for: .maintenance)
        #expect((member.node.votingSilence == nil) == resumes)
        // No round is skipped, because nothing shows that the log is out of date.
        #expect(member.said(.roundChange).isEmpty)
    }

    @Test func `the lock in a copied log outlasts the recollection`() throws {
        let block: Block = try Loner.proposal().block
        let prepare: Vote = .init(kind: .prepare, height: 1, round: 0, block: block.hash, preparedRound: nil)
        let lock: PreparedCertificate = .init(
            round: 0, block: block, prepares: (0..<3).map { Loner.sign(prepare, by: $0) })
        let commit: Vote = .commit(height: 1, round: 0, block: block.hash)
        let lost: Vote = .init(kind: .roundChange, height: 1, round: 1, block: block.hash, preparedRound: 0)
        var member: Loner = copied(
            0, votes: [.vote(prepare), .prepared(height: 1, lock), .vote(commit)], hasReadDisks: true, stopped: [2, 3])
        member.meet(1)
        member.hear(.votes([Loner.sign(lost, by: 0)]), from: 1)
        member.hear(.peers([]), from: 1)
        #expect(member.restored == [[.vote(lost)]])
        let claims: [Vote] = member.said(.roundChange).map(\.signedVote.vote)
        #expect(claims == [Vote(kind: .roundChange, height: 1, round: 2, block: block.hash, preparedRound: 0)])
    }
}
