import Chain
import Consensus
import Fixtures
import Node
import Primitives
import Testing

@testable import Simulator

/// A validator whose record of votes is gone must neither contradict itself nor stop the chain (consensus.md 13).
@Suite struct RecollectionTests {
    private func scenario(_ seed: UInt64, _ accidents: [Accident]) -> SimulatedScenario {
        var scenario = SimulatedScenario(seed: Seed(seed))
        scenario.council = 4 + Int(seed % 2) * 3
        scenario.accidents = accidents
        scenario.livenessPatience = .seconds(30)
        return scenario
    }

    private func expectPeace(_ scenario: SimulatedScenario) {
        let report = Simulation.run(scenario)
        if let violation = report.violation { Issue.record("\(violation)\n\(scenario)") }
        #expect(report.faultsRecorded == 0)
        let silent = report.world.machines.filter { $0.node?.votingSilence != nil }.map(\.name)
        #expect(silent.isEmpty, "\(scenario)")
    }

    @Test(arguments: 0..<SearchSize.of(60) as Range<UInt64>)
    func `a validator that is synced anew votes again and is not accused`(seed: UInt64) {
        // At any moment, the very first ones too, and twice the same machine.
        let first = Duration.milliseconds(100 + Int(seed) * 40)
        let machine = Int(seed % 4)
        expectPeace(
            scenario(
                seed,
                [
                    Accident(.lostData(machine: machine, lasting: .milliseconds(50)), at: first),
                    Accident(.lostData(machine: machine, lasting: .milliseconds(300)), at: first + .seconds(2)),
                ]))
    }

    @Test(arguments: 0..<SearchSize.of(60) as Range<UInt64>)
    func `two of four validators lose their vote logs and the chain goes on`(seed: UInt64) {
        let time = Duration.milliseconds(300 + Int(seed) * 37)
        expectPeace(
            scenario(
                seed,
                [
                    Accident(.lostVotes(machine: 0, lasting: .milliseconds(100)), at: time),
                    Accident(.lostVotes(machine: 2, lasting: .milliseconds(150)), at: time + .milliseconds(5)),
                ]))
    }

    /// It joins the council at height 5, where the quorum needs it. If it asked again after the power cut, it would have
    /// to stay silent at that height.
    @Test func `a future validator remembers through a power cut from which height it may vote`() throws {
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.council, scenario.transfers, scenario.isHandmade) = (4, 0, true)
        scenario.handovers = [Handover(first: 5, seats: [0, 1, 2, 4])]
        var world = World(scenario)
        _ = world.run(until: .seconds(5)) { $0.machines[4].disk.silentThrough != nil }
        let silentThrough = try #require(world.machines[4].disk.silentThrough)
        try #require(silentThrough < 5)
        world.befall(.powerCut(machine: 4, lasting: .seconds(5)))
        _ = world.run(until: .seconds(5)) { $0.machines[0].chain.count == 4 }
        world.befall(.powerCut(machine: 0, lasting: .seconds(600)))
        _ = world.run(until: .seconds(10)) { $0.machines[4].isOn }
        try #require(world.oracle.sealedBlocks.count == 4 && world.machines[4].disk.lacksVotes)
        _ = world.run(until: .seconds(90)) { $0.machines[4].chain.count >= 8 }
        #expect(world.oracle.violation == nil && world.machines[4].chain.count >= 8)
    }

    @Test func `a validator that has fetched blocks reports its silence before any peer has responded`() throws {
        let (block, tail) = (try Loner.proposal().block, ChainHead(Loner.genesis.block(), certificate: nil))
        var node = Loner(3, memory: NodeMemory(tail: tail, lacksVotes: true))
        node.meet(0, head: 1)
        #expect(node.node.votingSilence == nil)
        node.hear(
            .blocks([CertifiedBlock(block: block, certificate: Loner.certificate(block, by: [0, 1, 2]))]), from: 0)
        #expect(node.chain.count == 1 && node.node.votingSilence?.waitsFor.count == 3)
    }

    /// What it has signed is known to the others: it says the same, or goes on in a later round.
    @Test func `a proposer that forgets its proposal does not sign a second one`() throws {
        var proposer = Loner(Loner.proposer(0))
        for other in 0..<Loner.council where other != proposer.index { proposer.meet(other) }
        proposer.wait(.milliseconds(200), for: .blockDue)
        let votes = proposer.votes.compactMap { record in
            if case .vote(let vote) = record { Loner.sign(vote, by: proposer.index) } else { nil }
        }
        #expect(votes.count == 2)

        let tail = ChainHead(Loner.genesis.block(), certificate: nil)
        var again = Loner(proposer.index, memory: NodeMemory(tail: tail, lacksVotes: true))
        for other in 0..<Loner.council where other != again.index { again.meet(other) }
        again.wait(.milliseconds(200), for: .blockDue)
        #expect(again.votes.isEmpty)
        for other in 0..<Loner.council where other != again.index {
            if other == (again.index + 1) % Loner.council { again.hear(.votes(votes), from: other) }
            again.hear(.peers([]), from: other)
        }
        again.wait(.seconds(2), for: .maintenance)
        #expect(again.restored == [votes.map { .vote($0.vote) }])
        #expect(again.said(.proposal).isEmpty && again.said(.prepare).isEmpty)
        #expect(again.said(.roundChange).map(\.signedVote.vote.round) == [1])
    }

    /// At the beginning of a chain a quorum is enough. One other may be the one that has heard nothing.
    @Test func `whoever has lost its votes says nothing when a single other has told what it knows`() {
        var member = Loner(
            0, memory: NodeMemory(tail: ChainHead(Loner.genesis.block(), certificate: nil), lacksVotes: true))
        for other in 1..<Loner.council { member.meet(other) }
        member.hear(.peers([]), from: 1)
        member.wait(.seconds(3), for: .maintenance)
        #expect(member.restored.isEmpty && member.votes.isEmpty)
        member.hear(.peers([]), from: 2)
        #expect(member.restored == [[]])
    }

    @Test(arguments: [0, 3] as [Height])
    func `a resynced validator does not vote below the height that the chain had`(target: Height) {
        var memory = NodeMemory(tail: ChainHead(Loner.genesis.block(), certificate: nil), lacksVotes: true)
        memory.resyncTarget = target
        var member = Loner(0, memory: memory)
        for other in 1..<Loner.council {
            member.meet(other)
            member.hear(.peers([]), from: other)
        }
        member.wait(.seconds(40), for: .maintenance)
        #expect(member.restored == (target == 0 ? [[]] : []))
    }

    /// A whole council was deleted: what it has sealed, a ranger still knows.
    @Test func `whoever has lost everything says nothing as long as there are blocks to fetch`() {
        var member = Loner(
            0, memory: NodeMemory(tail: ChainHead(Loner.genesis.block(), certificate: nil), lacksVotes: true))
        for other in 1..<Loner.council {
            member.meet(other)
            member.hear(.peers([]), from: other)
        }
        member.meet(7, head: 3, isRanger: true)
        member.wait(.seconds(3), for: .maintenance)
        #expect(member.restored.isEmpty && member.votes.isEmpty)
        // But not for ever, for whoever speaks of blocks may have none.
        member.wait(.seconds(30), for: .maintenance)
        #expect(member.restored == [[]])
    }

    @Test func `whoever knows a validator's votes reminds it before anything else`() throws {
        let proposal = try Loner.proposal()
        let proposer = Loner.proposer(0)
        var other = Loner((proposer + 1) % Loner.council)
        other.meet(proposer)
        other.hear(.proposal(proposal), from: proposer)
        other.sent = []
        other.hear(.getPeers, from: proposer)
        #expect(other.sent.map(\.message) == [.votes([proposal.vote]), .peers([])])
    }
}
