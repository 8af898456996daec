import Chain
import Configuration
import FaultCatalog
import Fixtures
import Foundation
import JSON
import Lab
import Primitives
import Scenarios
import Testing

struct ScenarioFileTests {
    private static let directory = Fixtures.checkout
        .appending(path: "configs/scenarios").path

    @Test
    func `the scenario files show every fault of the catalogue at each of its levels, once`() throws {
        let scenarios = try Scenario.all(in: Self.directory)
        let shown = scenarios.map { "\($0.faultName ?? "") \($0.level?.rawValue ?? "")" }
        let ofAmsterdam: [String] = ["wrong-state-gas", "missing-transfer-log", "wrong-access-list-hash"]
        let wanted =
            Catalogue.faults.flatMap { fault in fault.levels.map { "\(fault.name) \($0.rawValue)" } }
            + ofAmsterdam.flatMap { ["\($0) S", "\($0) P"] }
        #expect(shown.sorted() == wanted.sorted())
        #expect(Set(scenarios.map(\.name)).count == scenarios.count)
    }

    @Test
    func `a built-in fault file can be named like any other fault, in a step or in the heading`() throws {
        let expect: JSONValue = [["see": "detected", "within": "5s"]]
        let inStep = try parse {
            ($0["fault"], $0["level"]) = (nil, nil)
            $0["steps"] = [["do": "inject", "fault": "wrong-gas-used", "level": "P", "expect": expect]]
        }
        let inHeading = try parse {
            ($0["fault"], $0["level"]) = ("wrong-gas-used", "P")
            $0["steps"] = [["do": "nothing"], ["do": "inject", "expect": expect]]
        }
        let shipped = try #require(try ShippedFault.all().first { $0.name == "wrong-gas-used" }?.scenarios.last)
        for step in [inStep.steps[0], inHeading.steps[1]] {
            #expect(step.disruption == shipped.steps[0].disruption && step.edits == shipped.steps[0].edits)
        }
        #expect(inHeading.faultName == "wrong-gas-used")
    }

    @Test(arguments: [("double-commit", FaultLevel.conduct), ("overspend", .sealed), ("wrong-number", .proposal)])
    func `a step without a level has the first one of its fault`(fault: String, expected: FaultLevel) throws {
        let scenario = try parse {
            ($0["fault"], $0["level"]) = (nil, nil)
            $0["steps"] = [["do": "inject", "fault": .string(fault), "expect": [["see": "detected", "within": "5s"]]]]
        }
        let name = FaultKind(rawValue: fault) ?? .custom
        #expect(scenario.steps[0].disruption == .inject(fault: name.rawValue, level: expected, by: .proposer))
    }

    private func parse(_ change: (inout [String: JSONValue]) -> Void) throws(ConfigurationError) -> Scenario {
        var members: [String: JSONValue] = [
            "name": "sample", "summary": "A sample.", "fault": "kill", "level": "D",
            "steps": [
                ["height": 2, "do": "kill", "nodes": ["cn4"], "expect": [["see": "nothing-flagged", "for": "1s"]]]
            ],
        ]
        change(&members)
        return try Scenario(document: .object(members), file: "sample.json")
    }

    private func complaint(_ change: (inout [String: JSONValue]) -> Void) -> String {
        do throws(ConfigurationError) {
            return "accepted: \(try parse(change))"
        } catch {
            return error.description
        }
    }

    @Test
    func `what is left out of a scenario file is as usual`() throws {
        let scenario = try parse { _ in }
        #expect(scenario.council == 4 && scenario.rangers == 2 && scenario.blockTime == .seconds(1))
        #expect(scenario.seed == 1 && scenario.traffic == .none && scenario.patience == Scenario.usualPatience)
        #expect(scenario.steps[0].disruption == .kill(["cn4"]) && scenario.steps[0].moment == .height(2))
    }

    @Test
    func `a scenario file takes the keys of a manifest`() throws {
        let scenario = try parse { ($0["validators"], $0["committeeSizeMax"], $0["pruneHistory"]) = (7, 4, 200) }
        #expect(scenario.council == 7 && scenario.settings?.committeeSizeMax == 4)
        #expect(scenario.settings?.processKeys == ["pruneHistory"])
        #expect(try parse { $0["validators"] = 5 }.settings == nil)
        for (key, value) in [("hosts", "{node}.example.org"), ("accounts", 2), ("rangers", 0)] as [(String, JSONValue)]
        {
            #expect(throws: ConfigurationError.self) { try parse { $0[key] = value } }
        }
    }

    @Test
    func `steps name the validators that earlier steps have added`() throws {
        let quiet: JSONValue = [["see": "nothing-flagged", "for": "1s"]]
        let scenario = try parse {
            $0["steps"] = [
                ["do": "add", "role": "validator"], ["do": "add"], ["do": "remove", "node": "cn6"],
                ["do": "add", "node": "cn6"],
                ["do": "vote", "parameter": "istanbul.committeesize", "value": 4, "expect": quiet],
            ]
        }
        #expect(
            scenario.steps.map(\.disruption.motion) == [
                .addNew("cn5"), .addNew("cn6"), .remove("cn6"), .add("cn6"), .set(.committeeSize, [4]),
            ])
        for step in [["do": "add", "node": "rn1", "expect": quiet], ["do": "remove", "node": "cn5", "expect": quiet]]
            as [JSONValue]
        {
            #expect(throws: ConfigurationError.self) { try parse { $0["steps"] = [step] } }
        }
    }

    @Test(arguments: Disruption.Kind.allCases)
    func `every action is declared, and reports an unknown key before a missing one`(kind: Disruption.Kind) {
        let error: ConfigurationError? = #expect(throws: ConfigurationError.self) {
            try parse { $0["steps"] = [["do": .string(kind.rawValue), "typo": 1]] }
        }
        guard case .unknownKey(_, "steps[0].typo", let known) = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(Set(known).count == known.count)
    }

    @Test
    func `timeout is another name for patience`() throws {
        #expect(try parse { $0["timeout"] = "7s" }.patience == .seconds(7))
        #expect(try parse { $0["patience"] = "7s" }.patience == .seconds(7))
        #expect(complaint { ($0["timeout"], $0["patience"]) = ("7s", "8s") }.hasSuffix("set only timeout"))
    }

    @Test
    func `duplicate and stall are other names for twin and standstill`() throws {
        func scenario(_ action: JSONValue, _ expected: JSONValue) throws -> Scenario {
            try parse { $0["steps"] = [["do": action, "node": "cn4", "expect": [["see": expected, "for": "1s"]]]] }
        }
        #expect(try scenario("duplicate", "stall") == scenario("twin", "standstill"))
    }

    @Test
    func `a directory that cannot be listed is reported with the system's message`() {
        let path = Self.directory + "/absent"
        let reason = "cannot list the directory: No such file or directory"
        #expect(throws: ConfigurationError.inaccessible(file: path, reason: reason)) { try Scenario.all(in: path) }
    }

    @Test
    func `a mistake in a scenario file is told with its place, what was expected and what was found`() {
        #expect(complaint { $0["speed"] = 1 }.hasPrefix("sample.json: unknown key speed"))
        #expect(complaint { $0["level"] = "Q" }.hasPrefix("sample.json: level: expected one of P, S"))
        #expect(complaint { $0["steps"] = nil }.hasPrefix("sample.json: steps is missing"))
        #expect(complaint { $0["fault"] = "flood of frogs" }.contains("unknown fault flood of frogs"))
        func step(_ step: JSONValue) -> String { complaint { $0["steps"] = [step] } }
        #expect(step(["do": "explode"]).hasPrefix("sample.json: steps[0].do: expected one of nothing, inject"))
        #expect(step(["do": "kill", "nodes": []]).contains("steps[0].nodes: expected at least one node name"))
        #expect(step(["do": "kill", "nodes": ["cn4"], "node": "cn4"]).contains("unknown key steps[0].node"))
        #expect(step(["do": "heal", "round": 1]).contains("steps[0].height is missing"))
        #expect(step(["do": "heal", "height": 1, "after": "1s"]).contains(#"either "height" or "after""#))
        #expect(step(["do": "partition", "sides": [["cn1"]]]).contains("at least two sides"))
        #expect(step(["do": "heal"]).contains("no step has an expectation"))
        #expect(step(["do": "kill", "nodes": ["cn7"], "expect": []]).contains("no step has an expectation"))
    }

    @Test(arguments: [
        (#"{"do": "kill"}"#, "steps[1].nodes is missing"), (#"{"do": "kill", "nodes": ["cn9"]}"#, "unknown node cn9"),
        (#"{"do": "revert"}"#, "no snapshot"), (#"{"do": "inject"}"#, "steps[1].fault is missing"),
        (#"{"do": "heal", "expect": [{"see": "fork"}]}"#, "steps[1].expect[0].within is missing"),
    ])
    func `a mistake in a step is reported with its line`(step: String, reason: String) throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let file = folder.appending(path: "sample.json")
        try Data(
            """
            {"name": "sample", "summary": "", "steps": [
                {"do": "heal", "expect": [{"see": "fork", "within": "1s"}]},
                \(step)]}
            """.utf8
        ).write(to: file)
        let error = try #require(throws: ConfigurationError.self) { try Scenario(file: file.path) }
        #expect(error.description.contains(": line 3, ") && error.description.contains(reason), "\(error)")
    }

    @Test
    func `a mistake in an expectation is told with its place`() {
        func expect(_ expectation: JSONValue) -> String {
            complaint { $0["steps"] = [["do": "heal", "expect": [expectation]]] }
        }
        #expect(expect(["see": "ghosts"]).contains("steps[0].expect[0].see: expected one of flagged"))
        #expect(expect(["see": "fork"]).contains("steps[0].expect[0].within is missing"))
        #expect(expect(["see": "standstill", "within": "1s"]).contains("unknown key steps[0].expect[0].within"))
        #expect(
            expect(["see": "flagged", "kinds": ["PAIR"], "guilty": "somebody", "within": "1s"])
                .contains("steps[0].expect[0].guilty: expected"))
        #expect(
            expect(["see": "flagged", "kinds": ["EXECUTION"], "guilty": "sealers", "within": "1s"])
                .contains("kinds[0]: expected one of PAIR, HEADER, BODY, EXEC"))
        #expect(
            expect(["see": "flagged", "kinds": ["exec"], "rules": ["root"], "guilty": "sealers", "within": "1s"])
                .contains("rules[0]: expected one of E1, E2"))
        #expect(
            expect(["see": "progress", "blocks": 1, "by": ["cn9"], "within": "1s"]).contains("unknown node cn9"))
        #expect(
            expect(["see": "refused", "codes": ["x"], "within": "1s"]).contains(
                "codes[0]: expected an integer error code"))
    }
}
