import Configuration
import FaultCatalog
import FaultProofs
import Incidents
import JSON
import Lab
import Misconduct
import Primitives
import Testing

@testable import LabRunner
@testable import Launcher

/// What is made of all that was seen of one fault in a network that runs.
struct `The answer to a fault` {
    private static let names = ["cn1", "cn2", "rn1", "rn2"]
    private static func address(_ name: String) -> Address {
        Address(Bytes(repeating: UInt8(1 + (names.firstIndex(of: name) ?? 9)), count: 20))
    }

    private static func record(_ name: String, _ status: InjectionRecord.Status) -> InjectionRecord {
        var record = InjectionRecord(node: address(name), fault: "double-commit", height: 9, status: status)
        (record.id, record.era, record.culprits) = (7, 0, [address("cn1")])
        record.blocks = status == .applied ? [.zero] : []
        return record
    }

    /// cn1 commits to two blocks at height 9, `noticed` by some.
    private func answer(
        noticed: [(by: String, after: Int, guilty: String)], applied: Bool = true, isStuck: Bool = false,
        require requirement: DetectionRequirement = .any, running: [String] = names,
        _ change: (inout Observations) -> Void = { _ in }
    ) -> FaultAnswer {
        let groups = ["rn", "cn"].map { role in running.filter { $0.hasPrefix(role) } }.filter { !$0.isEmpty }
        let injection = Injection(fault: .doubleCommit, level: .conduct, height: 9)
        let trial = FaultTrial(
            injection, at: .absolute(9),
            observers: groups, requirement: requirement,
            patience: .seconds(1))
        var seen = Observations(
            nodes: running.map {
                Observations.Node(name: $0, isRanger: $0.hasPrefix("rn"), address: Self.address($0))
            })
        var act = Observations.Act(step: 0, at: .zero, effect: isStuck ? nil : .zero)
        act.arm("double-commit", id: 7, height: 9, round: 0, actor: nil)
        seen.tell(act)
        seen.tell(
            [Self.record("cn1", applied ? .applied : .missed("it was called off", .cancelled))], of: Self.address("cn1")
        )
        seen.tell([Self.record("cn2", .bystander)], of: Self.address("cn2"))
        for (index, notice) in noticed.enumerated() {
            seen.now = .milliseconds(notice.after)
            let id = Hash32(Bytes(repeating: UInt8(index), count: 32))
            seen.tell(
                ObservedFault(
                    FaultReport(
                        id: id, kind: .pair, rule: "E1", era: 0, height: 9, block: .zero,
                        guilty: [Self.address(notice.guilty)]), heldBy: notice.by, at: seen.now))
            seen.tell(
                ProofCheck(
                    of: seen.faults[seen.faults.count - 1].report, byteCount: 259, verifying: .milliseconds(1),
                    refusal: nil))
        }
        seen.now = .seconds(2)
        change(&seen)
        return trial.answer(to: injection, seen, rangers: ["rn1", "rn2"], ending: isStuck ? .stalled : .finished)
    }

    @Test(arguments: [
        (["cn1"], [DetectionRequirement]()), (["cn2"], [.any]), (["cn2", "rn2"], [.any, .ranger]),
        (["cn2", "rn1", "rn2"], [.any, .ranger, .everyRanger]),
    ])
    func `is the same whether a ranger is stopped or sees nothing`(detectors: [String], met: [DetectionRequirement]) {
        let silent = ["rn1", "rn2"].filter { !detectors.contains($0) }
        for running in [Self.names, Self.names.filter { !silent.contains($0) }] {
            for requirement in DetectionRequirement.allCases {
                let answer = answer(noticed: detectors.map { ($0, 5, "cn1") }, require: requirement, running: running)
                #expect(answer.judgment.isNoticed == met.contains(requirement), "\(requirement), running: \(running)")
                #expect(answer.judgment.missing == silent && answer.json["require"]?.string == requirement.rawValue)
            }
        }
    }

    @Test
    func `does not count a proof about another block or era`() {
        var (otherBlock, otherEra) = (Self.record("cn1", .applied), Self.record("cn1", .applied))
        (otherBlock.blocks, otherEra.era) = ([Hash32(Bytes(repeating: 1, count: 32))], 1)
        for record in [otherBlock, otherEra] {
            let answer = answer(noticed: [("rn1", 5, "cn1")]) { seen in
                seen.tell([record], of: record.node)
            }
            #expect(!answer.judgment.isNoticed && answer.judgment.verdict == .undetected)
        }
    }

    @Test(arguments: [InjectionRecord.MissCause.timing, .impossible, .cancelled])
    func `tells a missed turn from a cancelled one`(cause: InjectionRecord.MissCause) {
        let answer = answer(noticed: []) {
            $0.tell([Self.record("cn1", .missed("why", cause))], of: Self.address("cn1"))
        }
        #expect(
            answer.judgment.verdict == (cause == .cancelled ? .cancelled : .missed)
                && answer.json["attempts"] == .integer(1))
    }

    @Test
    func `counts a ranger that is in time although another is too late`() {
        let answer = answer(noticed: [("rn2", 7, "cn1"), ("rn1", 1_500, "cn1")], require: .ranger)
        #expect(answer.judgment.isNoticed && answer.judgment.missing == ["rn1"])
    }

    @Test
    func `convicts by its own proofs, even unexpected ones, and not by those of another injection`() {
        let answer = answer(noticed: [("rn1", 6, "cn2")]) { seen in
            let (node, id) = (Self.address("cn2"), Hash32(Bytes(repeating: 9, count: 32)))
            seen.tell(
                ObservedFault(
                    FaultReport(
                        id: id, kind: .pair, rule: "E5", era: 0, height: 9, block: .zero, guilty: [Self.address("cn1")]),
                    heldBy: "rn1", at: .milliseconds(5)))
            seen.tell(
                ProofCheck(of: seen.faults[seen.faults.count - 1].report, byteCount: 259, verifying: nil, refusal: nil))
            seen.tell([InjectionRecord(node: node, fault: "amnesia", height: 9, status: .applied)], of: node)
        }
        #expect(!answer.judgment.isNoticed && answer.judgment.verdict == .proven && answer.json["convicted"] == ["cn1"])
    }

    @Test
    func `is yes as soon as one ranger has noticed, and names the others`() {
        let all = answer(noticed: [("rn2", 7, "cn1"), ("rn1", 5, "cn1")])
        #expect(all.judgment.isNoticed && all.judgment.missing.isEmpty)
        #expect(
            all.judgment.evidence.wait.detections.map(\.node) == ["rn1", "rn2"] && all.judgment.convicted == ["cn1"])
        let one = answer(noticed: [("rn2", 7, "cn1")])
        #expect(one.judgment.isNoticed && one.judgment.missing == ["rn1"] && one.judgment.absence == nil)
        #expect(one.json["detectedBy"]?.array?.first?["after"] == .integer(7))
    }

    @Test
    func `is no where nobody noticed, and says what kept the fault from happening`() {
        let silence = answer(noticed: [])
        #expect(
            !silence.judgment.isNoticed && silence.judgment.missing == ["rn1", "rn2"] && silence.judgment.absence == nil
        )
        #expect(answer(noticed: [], applied: false).judgment.absence == "cn1: it was called off")
        #expect(answer(noticed: [], isStuck: true).judgment.absence?.hasPrefix("no new block was sealed") == true)
    }

    @Test
    func `is no where an honest node is accused, but not where somebody else has told it to misbehave`() {
        let notices = [(by: "rn1", after: 5, guilty: "cn1"), (by: "rn1", after: 6, guilty: "cn2")]
        let wrong = answer(noticed: notices)
        #expect(!wrong.judgment.isNoticed && wrong.judgment.isRequirementMet)
        #expect(wrong.json["wrongAccusations"] == ["rn1 accuses cn2, which is honest: PAIR E1"])
        for (height, isNoticed) in [(Height(9), true), (8, false)] {
            let two = answer(noticed: notices) { seen in
                let node = Self.address("cn2")
                seen.tell([InjectionRecord(node: node, fault: "amnesia", height: height, status: .applied)], of: node)
            }
            #expect(two.judgment.isNoticed == isNoticed)
        }
    }

    @Test(arguments: [("applied", true), ("bystander", false)])
    func `asks an accused node about injections that the last poll missed`(status: String, isNoticed: Bool) async throws
    {
        let server = try await StubServer.start { _ in
            .ok(
                #"[{"jsonrpc":"2.0","id":0,"result":[{"id":"0x8","era":"0x0","fault":"amnesia","height":"0x9","status":"\#(status)"}]}]"#
            )
        }
        let accused = NodeRecord(
            name: "cn2", role: .council, address: Self.address("cn2"), rewardAddress: nil, rpc: server.endpoint,
            listen: server.endpoint)
        let notices = [(by: "rn1", after: 5, guilty: "cn1"), (by: "rn1", after: 6, guilty: "cn2")]
        var seen = Observations(nodes: [])
        #expect(!answer(noticed: notices) { seen = $0 }.judgment.isNoticed)
        await seen.readRecordsOfAccused(among: [accused], of: server.network(of: "cn2", .council))
        #expect(answer(noticed: notices) { $0 = seen }.judgment.isNoticed == isNoticed)
        try await server.stop()
    }
}
