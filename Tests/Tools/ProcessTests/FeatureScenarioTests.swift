import Fixtures
import Foundation
import JSON
import Testing

extension Processes {
    /// The steps and expectations that features add to scenario files.
    @Suite(.serialized)
    struct FeatureScenarioTests {
        private func run(_ place: String) async throws -> NodeProgram.Run {
            try await NodeProgram.Job(["run-scenario", place, "--json"]).end(within: .seconds(280))
        }

        /// The first step is on line 2.
        private func run(settings: String = "", steps: [String]) async throws -> NodeProgram.Run {
            let folder = try TemporaryFolder()
            let file = try folder.file("own.json")
            let head =
                #"{"name": "own", "summary": "", "blockTime": "200ms", "timeout": "240s", \#(settings) "steps": ["#
            try Data((head + "\n" + steps.joined(separator: ",\n") + "]}").utf8).write(to: file)
            let result = try await run(file.path)
            withExtendedLifetime(folder) {}
            return result
        }

        @Test(arguments: [
            "slashing", "child-forgery", "false-claim", "channel-faults", "plasma-faults", "censored-challenge",
        ])
        func `a shipped example is green`(name: String) async throws {
            let run = try await run(name)
            #expect(try run.status == 0 && run.json()["reasons"]?.array == [], "\(run.testDescription)")
        }

        @Test
        func `an expectation about what did not happen fails`() async throws {
            let run = try await run(
                settings: #""council": 1, "rangers": 1, "economy": true, "rangersChallenge": false,"#,
                steps: [
                    #"{"do": "create-child", "child": "shop", "council": 1, "rangers": 0}"#,
                    """
                    {"do": "forge", "child": "shop", "expect": [
                        {"see": "checkpoint-refuted", "child": "shop", "frozen": true, "within": "1s"},
                        {"see": "balance", "account": 9, "atLeast": "10000 KLAY", "for": "1s"},
                        {"see": "slashed", "nodes": ["cn1"], "within": "1s"}]}
                    """,
                    #"{"do": "post-task", "program": "dogecoin", "input": "0x00", "challengePeriod": 4}"#,
                    """
                    {"do": "start-solver", "cheat": true, "expect": [
                        {"see": "task-finished", "result": "wrong", "within": "90s"}]}
                    """,
                    """
                    {"do": "nothing", "expect": [
                        {"see": "task-finished", "within": "1s"}, {"see": "claim-refuted", "within": "1s"}]}
                    """,
                    #"{"do": "pause", "nodes": ["rn1"]}"#,
                    #"{"do": "drill", "expect": [{"see": "drill-flagged", "within": "4s"}]}"#,
                ])
            let met = try run.json()["findings"]?.array?.map { $0["met"] }
            #expect(
                run.status == 1 && met == [false, false, false, true, false, false, false], "\(run.testDescription)")
            #expect(try run.json()["reasons"]?.array?.count == 6, "\(run.testDescription)")
        }

        @Test(arguments: [
            (#"{"do": "drill"}"#, "steps[0].do"),
            (#"{"do": "deposit", "child": "shop", "value": 1}"#, "steps[0].child"),
            (#"{"do": "create-child", "child": "shop/till"}"#, "steps[0].child"),
            (#"{"do": "create-child", "child": "../shop"}"#, "steps[0].child"),
            (#"{"do": "post-task", "program": "absent.wasm"}"#, "steps[0].program"),
            (#"{"do": "start-solver", "lie": true}"#, "steps[0].lie"),
            (#"{"do": "nothing", "expect": [{"see": "task-finished", "within": "1s"}]}"#, "expect[0].see"),
            (#"{"do": "nothing", "expect": [{"see": "balance", "account": 1, "for": "1s"}]}"#, "expect[0].equals"),
            (#"{"do": "nothing", "expect": [{"see": "balance", "account": 10, "equals": 1}]}"#, "expect[0].account"),
        ])
        func `a mistake is reported with its line and key before anything starts`(step: String, key: String)
            async throws
        {
            let run = try await run(steps: [step])
            #expect(run.status == 2 && run.output.isEmpty, "\(run.testDescription)")
            #expect(run.errors.contains(": line 2, ") && run.errors.contains(key), "\(run.testDescription)")
        }
    }
}
