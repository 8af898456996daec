import Chain
import Consensus
import FaultCatalog
import Fixtures
import Incidents
import Lab
import LinkModel
import Primitives
import Ranger
import Testing

@testable import Node
@testable import Simulator

/// Networks whose committee is smaller than the council.
struct DrawnCommitteeTests {
    private func network(council: Int = 10, committee: Int = 7) throws -> LabRun {
        let step: Scenario.Step = .init(
            .afterwards(), .nothing, expecting: [Lab.Expectation(.nothingFlagged, within: .seconds(1))])
        var scenario: Scenario = .init(
            name: "test", summary: "", fault: nil, level: nil, council: council, rangers: 1,
            blockTime: .milliseconds(200), steps: [step], patience: .seconds(120))
        scenario.settings = NetworkSettings(manifest: [])
        scenario.settings?.committeeSizeMax = committee
        var lab: LabRun = try LabRun(scenario)
        let hasBegun: Bool = lab.begin()
        try #require(hasBegun)
        return lab
    }

    private func run(_ lab: inout LabRun, until isDone: (LabRun) -> Bool) throws {
        let end: Duration = lab.time + .seconds(60)
        while !isDone(lab), lab.time < end { lab.advance() }
        let violation: Oracle.Violation? = lab.world.oracle.violation
        let hasEnded: Bool = isDone(lab)
        try #require(hasEnded && violation == nil)
    }

    private func nodes(of lab: LabRun) -> [Node<SimulatedScheme>] { lab.world.machines.compactMap(\.node) }

    /// The machines of the validators, divided by the committee of `height`.
    private func roles(at height: Height, in lab: LabRun) throws -> (members: [Int], outsiders: [Int]) {
        let committee: Committee = try #require(nodes(of: lab).compactMap { $0.committee(at: height) }.first)
        let all: Range<Int> = 0..<lab.scenario.council
        let members: [Int] = all.filter { committee.contains(lab.world.machines[$0].address) }
        return (members, all.filter { !members.contains($0) })
    }

    @Test func `validators outside the committee get no prepares, and keep up with it`() throws {
        var lab: LabRun = try network()
        try run(&lab) { $0.head >= 24 }
        for height in Height(3)...20 {
            let (members, outsiders): ([Int], [Int]) = try roles(at: height, in: lab)
            let all: [Node<SimulatedScheme>] = nodes(of: lab)
            let holders: [Int] = all.indices.filter { index in
                all[index].ranger.archive.votes(at: height).contains { $0.vote.kind == .prepare }
            }
            #expect(holders == members + [10])
            let seals: [UInt64] = all.compactMap { $0.heightTimes.first { $0.key.height == height }?.seal }
            let first: UInt64 = try #require(members.map { seals[$0] }.min())
            // A message takes at most 3 ms.
            #expect(outsiders.allSatisfy { seals[$0] <= first + 3 })
            let round: RoundAccount = try #require(lab.explanation(of: height).rounds.last)
            let preparers: [String] = round.votes.flatMap(\.prepares)
            #expect(round.number == 0 && preparers.count >= 5)
            #expect(preparers.count + round.missingPrepares.count == 7)
        }
        #expect(nodes(of: lab).flatMap(\.scores).allSatisfy { $0.unheard == 0 && $0.observed.isEmpty })
    }

    @Test(arguments: [true, false])
    func `a stopped validator is reported as silent, and no other`(hasRanger: Bool) throws {
        var lab: LabRun = try network()
        if !hasRanger { lab.kill(10) }
        lab.kill(0)
        func conduct(_ lab: LabRun) -> [ValidatorScore] { MergedConduct(nodes(of: lab).map(\.conduct)).scores }
        var height: Height = 0
        repeat {
            height += 10
            try run(&lab) { $0.head >= height }
        } while height < 100 && conduct(lab).allSatisfy(\.observed.isEmpty)
        let stopped: Address = lab.world.machines[0].address
        #expect(conduct(lab).filter { $0.observed.map(\.kind) == [.silence] }.map(\.validator) == [stopped])
        #expect(Set(nodes(of: lab).flatMap(\.scores).filter { $0.unheard > 0 }.map(\.validator)) == [stopped])
    }

    @Test func `prepares from a round change do not make a validator outside the committee judge the height`() throws {
        var lab: LabRun = try network()
        try run(&lab) { nodes(of: $0).allSatisfy { $0.tail.height == 3 } }
        let (members, outsiders): ([Int], [Int]) = try roles(at: 4, in: lab)
        try run(&lab) { nodes(of: $0).allSatisfy { $0.tail.height == 4 } }
        let prepares: [SignedVote] = nodes(of: lab)[members[0]].ranger.archive.votes(at: 4).filter {
            $0.vote.kind == .prepare
        }
        let link: Peer = try #require(nodes(of: lab)[outsiders[0]].peers.first { $0.isCouncil })
        lab.world.deliver(.heard(.votes(prepares), from: link.number), to: outsiders[0])
        try run(&lab) { $0.head >= 9 }
        let outsider: Node<SimulatedScheme> = nodes(of: lab)[outsiders[0]]
        try #require(outsider.ranger.participation.hasWitnessed(4, quorum: 5))
        let own: ValidatorScore = try #require(outsider.scores.first { $0.validator == outsider.address })
        let judged: Int = outsider.scores.map(\.heightsHeard).reduce(0, +)
        #expect(own.heightsHeard > 0 && judged == 7 * own.heightsHeard)
    }

    @Test func `explain calls no vote missing if only validators outside the committee are left`() throws {
        var lab: LabRun = try network()
        try run(&lab) { $0.head >= 6 }
        for index in try roles(at: 4, in: lab).members + [10] { lab.kill(index) }
        let round: RoundAccount = try #require(lab.explanation(of: 4).rounds.first)
        #expect(round.blocks.count == 1 && round.sealed.count == 1)
        #expect(round.missingPrepares == [] && round.missingCommits == [])
    }

    @Test func `a committee that the previous one cannot reach gets the block from the other validators`() throws {
        var lab: LabRun = try network(council: 5, committee: 1)
        try run(&lab) { nodes(of: $0).allSatisfy { $0.tail.height == 2 } }
        // Only validator 4 is linked to all others.
        let others: [Int] = [0, 1, 2, 3, 5]
        for one in others { lab.world.disturb(others.filter { $0 > one }.map { (one, $0) }) { $0.isCut = true } }
        try run(&lab) { nodes(of: $0).allSatisfy { $0.tail.height >= 14 } }
    }

    @Test func `the chain resumes after every message about a block was lost`() throws {
        var lab: LabRun = try network(council: 5, committee: 1)
        try run(&lab) { nodes(of: $0).allSatisfy { $0.tail.height == 2 } }
        for sender in 0..<6 {
            for receiver in 0..<6 where receiver != sender {
                lab.world.befall(.oneWayLoss(from: sender, to: receiver, lasting: .seconds(5)))
            }
        }
        let end: Duration = lab.time + .seconds(4)
        try run(&lab) { $0.time >= end }
        // Only the author of the head has it, and another validator is the next committee.
        let informed: [Node<SimulatedScheme>] = nodes(of: lab).filter { $0.tail.height == lab.head }
        try #require(informed.map(\.isOutsideCommittee) == [true])
        try run(&lab) { nodes(of: $0).allSatisfy { $0.tail.height >= 14 } }
    }

    /// The drawn accidents, Byzantine validators, twins, council changes and rollbacks. A committee of four tolerates
    /// one faulty validator.
    @Test(arguments: 0..<SearchSize.of(40) as Range<UInt64>)
    func `the chain is safe and live, and misbehavior is proven`(seed: UInt64) throws {
        let seeds: Range<UInt64> = seed * 100..<(seed + 1) * 100
        let drawn: SimulatedScenario? = seeds.lazy.map { SimulatedScenario.drawn(from: Seed($0)) }.first {
            $0.council > 4 && $0.injections.isEmpty && $0.deceivers.count <= 1
        }
        var scenario: SimulatedScenario = try #require(drawn)
        scenario.committeeSizeMax = 4
        let violation: Oracle.Violation? = Simulation.run(scenario).violation
        #expect(violation == nil, "\(scenario)")
    }
}
