import FaultCatalog
import FaultProofs
import Incidents
import Lab
import Primitives
import Testing

// Testing has one too.
private typealias Expectation = Lab.Expectation

/// A scenario of one step, and what a runner that saw everything go well would have told of it.
private struct Run {
    var scenario: Scenario
    var seen: Observations

    static let names = ["cn1", "cn2", "cn3", "cn4", "rn1", "rn2"]

    static func address(_ name: String) -> Address {
        Address(Bytes(repeating: UInt8(1 + (names.firstIndex(of: name) ?? 9)), count: 20))
    }

    static func hash(_ seed: UInt8) -> Hash32 { Hash32(Bytes(repeating: seed, count: 32)) }

    init(_ disruption: Disruption, _ expectations: [Expectation], culprits: [String] = [], height: Height? = nil) {
        scenario = Scenario(
            name: "sample", summary: "A sample.", fault: "wrong-state-root", level: .sealed,
            steps: [Scenario.Step(.height(3), disruption, expecting: expectations)])
        seen = Observations(
            nodes: Self.names.map {
                Observations.Node(name: $0, isRanger: $0.hasPrefix("rn"), address: Self.address($0))
            })
        seen.now = .seconds(3)
        seen.tell(
            Observations.Act(step: 0, at: .seconds(3), height: height, culprits: culprits, effect: .seconds(3)))
    }

    /// A disruption that makes nobody lie.
    init(_ expectations: [Expectation]) {
        self.init(.nothing, expectations)
    }

    mutating func flag(
        _ node: String, after: Int, kind: FaultProof.Kind = .execution, rule: String = "stateRoot", guilty: [String],
        id: UInt8 = 7, bytes: Int? = 900, height: Height = 3
    ) {
        seen.now = .seconds(3) + .milliseconds(after)
        seen.tell(
            ObservedFault(
                FaultReport(
                    id: Self.hash(id), kind: kind, rule: rule, era: 0, height: height, block: Self.hash(3),
                    guilty: guilty.map(Self.address)), heldBy: node, at: seen.now))
        if let bytes {
            seen.tell(
                ProofCheck(
                    of: seen.faults[seen.faults.count - 1].report, byteCount: bytes, verifying: .milliseconds(2),
                    refusal: nil))
        }
    }

    mutating func block(_ node: String, _ height: Height, at milliseconds: Int, fork: UInt8 = 0, round: UInt64 = 0) {
        seen.now = .milliseconds(milliseconds)
        seen.tell(
            Observations.Block(
                node: node, at: seen.now, height: height, hash: Self.hash(UInt8(height) + fork), round: round,
                sealers: ["cn1", "cn2", "cn3"].map(Self.address)))
    }

    mutating func unheard(_ heights: [Height], by ranger: String, at seconds: Int) {
        seen.now = .seconds(seconds)
        for height in heights {
            seen.tell(FaultSign(.score(.unheard), about: Self.address("cn4"), height: height), at: ranger)
        }
    }

    /// Reads everything at all nodes, so late after the disruption.
    mutating func readAll(after milliseconds: Int = 5_000, except: [String] = []) {
        seen.now = .seconds(3) + .milliseconds(milliseconds)
        for name in Self.names where !except.contains(name) {
            for oracle in Observations.Oracle.allCases { seen.tellReading(of: oracle, at: name) }
        }
    }

    /// Adds a step that restarts `node`, six seconds after the first step.
    mutating func restart(_ node: String, expecting expectations: [Expectation]) {
        let step = scenario.steps.count
        scenario.steps.append(Scenario.Step(.afterwards(), .restart([node]), expecting: expectations))
        seen.now = .seconds(9)
        seen.tellStart(of: node, byStep: step)
        seen.tell(Observations.Act(step: step, at: seen.now, effect: seen.now))
    }

    var assessment: Assessment { assess(scenario, seen) }
}

private let injection = Disruption.inject(fault: "wrong-state-root", level: .sealed, by: .proposer)
private let liars = ["cn1", "cn2", "cn3"]

private func flagged(_ guilty: Expectation.Guilty = .sealers, bytesMax: Int? = nil) -> Expectation {
    Expectation(
        .flagged(Expectation.Flagging(kinds: ["EXEC"], rules: ["stateRoot"], guilty: guilty, bytesMax: bytesMax)),
        within: .seconds(1))
}

/// A sealed bad block that both rangers flag.
private func goodRun(_ expectation: Expectation = flagged()) -> Run {
    var run = Run(injection, [expectation], culprits: liars, height: 3)
    run.block("cn1", 3, at: 3_000)
    run.flag("rn1", after: 120, guilty: liars)
    run.flag("rn2", after: 300, guilty: liars)
    run.readAll()
    return run
}

struct AssessmentTests {
    @Test(arguments: [
        (InjectionRecord.Status.applied, InjectionVerdict.undetected), (.missed("late", .timing), .missed),
    ])
    func `colluders alone do not make a sealed fault occur`(proposer: InjectionRecord.Status, verdict: InjectionVerdict)
    {
        let records = zip(liars, [proposer, .applied, .applied]).map { name, status in
            var record = InjectionRecord(node: Run.address(name), fault: "overspend", height: 9, status: status)
            (record.id, record.level, record.culprits) = (7, .sealed, liars.map(Run.address))
            return record
        }
        var evidence = FaultEvidence()
        evidence.wait.ending = .finished
        #expect(InjectionOutcome(records).map { Judgment($0, evidence).verdict } == verdict)
    }

    @Test
    func `injections of one fault are told apart by their id`() {
        var act = Observations.Act(step: 0, at: .zero, effect: nil)
        func isMeant(id: UInt64, height: Height) -> Bool {
            var record = InjectionRecord(node: .zero, fault: "double-commit", height: height, status: .bystander)
            record.id = id
            return act.isMeant(by: record)
        }
        act.arm("double-commit", id: 7, height: 9, round: 0, actor: nil)
        #expect(isMeant(id: 7, height: 12) && !isMeant(id: 8, height: 9) && !isMeant(id: 7, height: 8))
    }

    @Test
    func `a fault that every ranger flags in time is green, with the times of the first and of all`() {
        let assessment = goodRun().assessment
        #expect(assessment.reasons == [])
        #expect(assessment.first == .milliseconds(120) && assessment.all == .milliseconds(300))
        #expect(assessment.detectors == ["rn1", "rn2"] && assessment.convicted == liars)
        #expect(assessment.proofs.map(\.byteCount) == [900])
    }

    @Test
    func `a verified proof convicts although it meets no expectation`() {
        var run = goodRun(Expectation(.progress(blocks: 0, by: .nodes(["cn1"])), within: .seconds(1)))
        run.flag("rn1", after: 900, guilty: ["cn4"], id: 8, bytes: nil)
        run.seen.tell(
            ProofCheck(
                of: run.seen.faults[run.seen.faults.count - 1].report, byteCount: 9, verifying: nil,
                refusal: "the root is right"))
        #expect(run.assessment.convicted == liars && run.assessment.proofs.isEmpty)
    }

    @Test
    func `a ranger that flags nothing, flags late, or names somebody else is red`() {
        var silent = Run(injection, [flagged()], culprits: liars, height: 3)
        silent.block("cn1", 3, at: 3_000)
        silent.flag("rn1", after: 120, guilty: liars)
        silent.readAll()
        #expect(silent.assessment.reasons.contains { $0.contains("rn2 flagged no EXEC") })

        var late = Run(injection, [flagged()], culprits: liars, height: 3)
        late.block("cn1", 3, at: 3_000)
        late.flag("rn1", after: 120, guilty: liars)
        late.flag("rn2", after: 1_001, guilty: liars)
        late.readAll()
        #expect(late.assessment.reasons.contains { $0.contains("rn2 was too late, after 1 s") })

        var other = Run(injection, [flagged()], culprits: liars, height: 3)
        other.block("cn1", 3, at: 3_000)
        other.flag("rn1", after: 120, guilty: liars)
        other.flag("rn2", after: 130, guilty: ["cn1"], id: 8)
        other.readAll()
        #expect(
            other.assessment.reasons.contains {
                $0.contains("rn2 accuses cn1 for EXEC, expected the validators that sealed the block")
            })
    }

    @Test
    func `whoever is honest and accused makes every scenario red`() {
        var run = Run([Expectation(.progress(blocks: 1, by: .everyNode), within: .seconds(2))])
        for name in Run.names { run.block(name, 4, at: 3_500) }
        run.flag("rn1", after: 800, guilty: ["cn4"])
        run.readAll()
        #expect(run.assessment.reasons == ["rn1 accuses cn4, which is honest: EXEC stateRoot"])
    }

    @Test
    func `a proof that nobody checked, that shows nothing, or that is too large is red`() {
        var unchecked = Run(injection, [flagged()], culprits: liars, height: 3)
        unchecked.block("cn1", 3, at: 3_000)
        for ranger in ["rn1", "rn2"] { unchecked.flag(ranger, after: 100, guilty: liars, bytes: nil) }
        unchecked.readAll()
        #expect(unchecked.assessment.reasons == ["the proof of EXEC stateRoot was not checked"])

        unchecked.seen.tell(
            ProofCheck(
                of: unchecked.seen.faults[unchecked.seen.faults.count - 1].report, byteCount: 9, verifying: nil,
                refusal: "the root is right"))
        #expect(unchecked.assessment.reasons == ["the proof of EXEC stateRoot is invalid: the root is right"])

        #expect(!goodRun(flagged(bytesMax: 899)).assessment.isGreen)
        #expect(goodRun(flagged(bytesMax: 900)).assessment.isGreen)
    }

    @Test
    func `a disruption that was not done, was refused or took no effect is red`() {
        let scenario = goodRun().scenario
        var seen = Observations(nodes: goodRun().seen.nodes)
        #expect(assess(scenario, seen).reasons.contains { $0.hasPrefix("the step was never executed") })
        seen.tell(Observations.Act(step: 0, at: .zero, refusal: "unknown fault", effect: nil))
        #expect(assess(scenario, seen).reasons.contains { $0.hasSuffix("unknown fault") })
        seen.tell(Observations.Act(step: 0, at: .zero, effect: nil))
        #expect(assess(scenario, seen).reasons.contains { $0.hasPrefix("the step had no effect") })
        var run = goodRun()
        var act = run.seen.acts[0]
        (act.isConfirmed, act.missed) = (false, "there is no transaction to spoil")
        run.seen.tell(act)
        #expect(
            run.assessment.reasons.count == 1 && run.assessment.reasons[0].hasSuffix("there is no transaction to spoil")
        )
    }

    @Test
    func `a ranger whose faults were not read after the disruption is red, whatever else was seen`() {
        var run = Run([Expectation(.progress(blocks: 1, by: .everyNode), within: .seconds(2))])
        for name in Run.names { run.block(name, 4, at: 3_500) }
        run.readAll(except: ["rn2"])
        #expect(run.assessment.reasons == ["the faults of rn2 were not read after the step"])
    }

    @Test
    func `a fork is red unless it is expected, and an expected one that does not come is red`() {
        let progress = Expectation(.progress(blocks: 1, by: .everyNode), within: .seconds(2))
        let fork = Expectation(.fork, within: .seconds(2))
        for (expectations, forks, isGreen) in [
            ([progress], true, false), ([progress], false, true), ([progress, fork], true, true),
            ([progress, fork], false, false),
        ] {
            var run = Run(expectations)
            for name in Run.names { run.block(name, 4, at: 3_500, fork: forks && name == "cn4" ? 100 : 0) }
            run.readAll()
            #expect(run.assessment.isGreen == isGreen, "\(run.assessment.reasons)")
        }
    }

    /// All who know of it may have stopped below it before anybody has asked for their blocks.
    @Test
    func `a fork counts as seen where its proof is`() {
        var run = Run(.nothing, [Expectation(.fork, within: .seconds(2))], culprits: ["cn1", "cn2"])
        run.flag("rn1", after: 500, kind: .fork, rule: "fork", guilty: ["cn1", "cn2"], height: 4)
        run.readAll()
        #expect(run.assessment.reasons == [])
    }

    @Test
    func `a standstill is broken by a block within it, and unknown to whoever did not watch to its end`() {
        let standstill = Expectation(.standstill(by: .everyNode), within: .seconds(3))
        var still = Run([standstill])
        still.block("cn1", 4, at: 3_900)
        still.readAll(after: 4_000)
        #expect(still.assessment.reasons == [])

        var moving = Run([standstill])
        moving.block("cn1", 4, at: 4_001)
        moving.readAll(after: 4_000)
        #expect(moving.assessment.reasons.contains { $0.contains("cn1 received block 4") })

        var unwatched = Run([standstill])
        unwatched.readAll(after: 3_999)
        #expect(unwatched.assessment.reasons.contains { $0.contains("not observed") })
    }

    @Test
    func `only the heights after a disruption count for it`() {
        var run = Run([Expectation(.score(.unheard, of: .node("cn4"), atLeast: 2), within: .seconds(4))])
        run.block("cn1", 5, at: 2_000)
        for (ranger, heights) in [("rn1", [Height(6), 7]), ("rn2", [5, 6])] { run.unheard(heights, by: ranger, at: 4) }
        run.readAll()
        #expect(run.assessment.reasons.contains { $0.contains("rn2 counts 1 unheard, expected 2") })
        run.unheard([7], by: "rn2", at: 6)
        #expect(run.assessment.reasons == [] && run.assessment.all == .seconds(3))
    }

    @Test(arguments: [(299, false), (300, true), (301, false)] as [(Height, Bool)])
    func `a miss counts for a fault only at its height`(height: Height, isGreen: Bool) {
        let score = Expectation(.score(.unheard, of: .culprits, atLeast: 1), within: .seconds(4))
        var run = Run(injection, [score], culprits: ["cn4"], height: 300)
        for ranger in ["rn1", "rn2"] { run.unheard([height], by: ranger, at: 4) }
        run.readAll()
        #expect(run.assessment.isGreen == isGreen, "\(run.assessment.reasons)")
    }

    @Test
    func `a restarted ranger must show its proof again, and the others need not`() {
        var run = goodRun()
        run.restart("rn1", expecting: [flagged(.culprits)])
        run.readAll(after: 8_000)
        #expect(run.assessment.findings.map { $0.outcome == .met } == [true, false])
        run.flag("rn1", after: 6_500, guilty: liars)
        #expect(run.assessment.reasons == [] && run.assessment.all == .milliseconds(300))
    }

    @Test
    func `the old misses that a restarted node computes again do not count`() {
        var run = goodRun()
        run.block("cn1", 7, at: 8_000)
        let score = Expectation(.score(.unheard, of: .node("cn4"), atLeast: 1), within: .seconds(4))
        run.restart("rn1", expecting: [score])
        run.unheard([8], by: "rn2", at: 10)
        run.unheard([6, 7], by: "rn1", at: 10)
        run.readAll(after: 8_000)
        #expect(run.assessment.findings.last?.isOpen == true)
        run.unheard([9], by: "rn1", at: 11)
        #expect(run.assessment.reasons == [])
    }

    @Test
    func `who took part may say so a while after the disruption`() {
        let score = Expectation(.score(.unheard, of: .culprits, atLeast: 1), within: .seconds(4))
        var run = Run(injection, [score], height: 3)
        #expect(run.assessment.findings.first?.isOpen == true)
        run.readAll(after: 4_000)
        #expect(run.assessment.findings.first?.isOpen == false)
    }

    @Test
    func `memory that grows too much, and a node that does not answer at the end, are red`() {
        let alive = Expectation(.alive("cn1", growthMax: 10 << 20), within: .seconds(4))
        for (bytes, except, isGreen) in [
            (110 << 20, [], true), (110 << 20 + 1, [], false), (100 << 20, ["cn1"], false),
        ] as [(UInt64, [String], Bool)] {
            var run = Run(.oversizeFrame(to: "cn1", bytes: .max, connections: 1), [alive])
            run.seen.tell(Observations.Memory(node: "cn1", at: .seconds(2), bytes: 100 << 20))
            run.seen.tell(Observations.Memory(node: "cn1", at: .seconds(5), bytes: bytes))
            run.readAll(after: 9_500, except: except)
            #expect(run.assessment.isGreen == isGreen, "\(run.assessment.reasons)")
        }
    }

    @Test
    func `clients that stay connected, or are not refused as expected, are red`() {
        let disruption = Disruption.flood("cn1", connections: 2, lasting: .seconds(1))
        for (ended, refusals, isGreen) in [(2, [429], true), (1, [429], false), (2, [503], false)]
            as [(Int, [Int64], Bool)]
        {
            var run = Run(
                disruption,
                [
                    Expectation(.dropped, within: .seconds(2)),
                    Expectation(.refused(codes: [429]), within: .seconds(2)),
                ])
            run.seen.tell(
                Observations.Clients(step: 0, at: .seconds(4), connections: 2, ended: ended, refusals: refusals))
            run.readAll()
            #expect(run.assessment.isGreen == isGreen, "\(run.assessment.reasons)")
        }
    }

    @Test
    func `what may still come is open until its time is over`() {
        var run = Run([Expectation(.progress(blocks: 2, by: .nodes(["cn1"])), within: .seconds(2))])
        run.block("cn1", 3, at: 2_900)
        run.seen.now = .milliseconds(4_999)
        #expect(findings(ofStep: 0, of: run.scenario, run.seen).allSatisfy { $0.isOpen })
        run.seen.now = .seconds(5)
        #expect(findings(ofStep: 0, of: run.scenario, run.seen).allSatisfy { !$0.isOpen && $0.outcome != .met })
        run.block("cn1", 5, at: 4_999)
        #expect(findings(ofStep: 0, of: run.scenario, run.seen).allSatisfy { $0.outcome == .met })
    }

    /// Each check is its start in milliseconds after the step, and whether the condition held. The span is two seconds.
    @Test(
        arguments: [
            (false, [(0, false), (1_500, true)], true), (false, [(0, false), (2_500, true)], false),
            (false, [(-500, true)], false), (false, [], false), (true, [(0, true), (2_000, true)], true),
            (true, [(0, true), (1_000, false), (2_000, true)], false), (true, [(0, true), (1_999, true)], false),
        ] as [(Bool, [(Int, Bool)], Bool)])
    func `a feature's condition must be seen in time, or throughout`(
        isHolding: Bool, checks: [(Int, Bool)], isGreen: Bool
    ) {
        let term = FeatureTerm(name: "sample", summary: "a sample", body: 0)
        var run = Run([Expectation(.feature(term, isHolding: isHolding), within: .seconds(2))])
        for (start, holds) in checks {
            let time = Duration.milliseconds(3_000 + start)
            run.seen.tell(
                Observations.Check(
                    step: 0, expectation: 0, time: time...time + .milliseconds(5), problem: holds ? nil : "no"))
        }
        run.readAll()
        #expect(run.assessment.isGreen == isGreen, "\(run.assessment.reasons)")
    }

    @Test
    func `convictions add up over a ranger's proofs where several are expected together`() {
        let together = Expectation(
            .flagged(Expectation.Flagging(kinds: ["PAIR"], guilty: .together(2))), within: .seconds(1))
        var run = Run(injection, [together], culprits: ["cn1", "cn2"], height: 3)
        for ranger in ["rn1", "rn2"] {
            run.flag(ranger, after: 10, kind: .pair, rule: "E1", guilty: ["cn1"], id: 1)
            if ranger == "rn1" { run.flag(ranger, after: 20, kind: .pair, rule: "E1", guilty: ["cn2"], id: 2) }
        }
        run.readAll()
        #expect(run.assessment.reasons.contains { $0.contains("rn2 convicts 1 validator, expected 2") })
        run.flag("rn2", after: 30, kind: .pair, rule: "E1", guilty: ["cn2"], id: 2)
        run.readAll()
        #expect(run.assessment.reasons == [] && run.assessment.convicted == ["cn1", "cn2"])
    }
}

struct ScenarioTests {
    private static func spoiled(_ spoil: (inout Scenario) -> Void) -> Scenario {
        var scenario = goodRun().scenario
        spoil(&scenario)
        return scenario
    }

    @Test
    func `a scenario that makes no sense is told so`() throws {
        #expect(goodRun().scenario.problem == nil)
        for (words, scenario) in [
            ("unknown fault", Self.spoiled { $0.fault = "earthquake" }),
            ("supports level S, P, not G", Self.spoiled { $0.level = .gossip }),
            ("unknown node cn9", Self.spoiled { $0.steps[0].disruption = .kill(["cn9"]) }),
            ("council: expected 1 to 100", Self.spoiled { $0.council = 101 }),
            ("no step has an expectation", Self.spoiled { $0.steps[0].expectations = [] }),
            (
                "steps: expected 1 to 1024, found 1025",
                Self.spoiled { $0.steps = Array(repeating: $0.steps[0], count: 1_025) }
            ),
        ] {
            let problem = try #require(scenario.problem)
            #expect("\(problem)".contains(words))
        }
    }

    @Test
    func `the catalogue has a name, an id and a level for each fault`() {
        let count = Catalogue.faults.count
        #expect(count > 30)
        #expect(Set(Catalogue.faults.map(\.name)).count == count && Set(Catalogue.faults.map(\.id)).count == count)
        #expect(Catalogue.faults.allSatisfy { !$0.levels.isEmpty })
    }
}

struct ObservationsTests {
    @Test
    func `what is told twice is kept once, and what overflows makes the run red`() {
        var seen = Observations(nodes: [.init(name: "cn1", isRanger: false, address: .zero)])
        let block = { (height: Height) in
            Observations.Block(node: "cn1", at: .zero, height: height, hash: .zero, round: 0, sealers: [])
        }
        seen.tell(block(1))
        seen.tell(block(1))
        #expect(seen.blocks.count == 1)
        for count in 0..<Observations.entriesMax + 1 {
            seen.tell(Observations.Memory(node: "cn1", at: .zero, bytes: UInt64(count)))
        }
        #expect(seen.memory.count == Observations.entriesMax && seen.troubles.count == 1)
    }
}
