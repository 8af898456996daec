import Configuration
import Fixtures
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// `run-scenario`: the verdict, the exit code, and that nothing is left behind.
    @Suite
    struct LabTests {
        private static let scenarios = Fixtures.checkout.appending(path: "configs/scenarios")

        private static let recipient = "0x00000000000000000000000000000000000a11ce"

        private static func folder(of job: NodeProgram.Job, _ scenario: String) -> String {
            let place = ProcessInfo.processInfo.environment["TMPDIR"] ?? "/tmp"
            return "\(place)/firetower-lab-\(job.process.processIdentifier)-\(scenario)"
        }

        /// Level P, and a fault of the network.
        @Test(arguments: [("wrong-transactions-root", true), ("partition-halves", false)])
        func `a scenario of the catalogue is green, and leaves nothing behind`(name: String, isDetected: Bool)
            async throws
        {
            let file = Self.scenarios.appending(path: "\(name).json").path
            let job = try NodeProgram.Job(["run-scenario", file, "--json"])
            let folder = Self.folder(of: job, name)
            let run = try await job.end(within: .seconds(120))
            let answer = try run.json()
            #expect(run.status == 0 && answer["green"] == .bool(true), "\(run.testDescription)")
            #expect(answer["name"] == .string(name) && answer["reasons"]?.array == [])
            let detectors = try #require(answer["detectedBy"]?.array)
            #expect(isDetected ? detectors.contains("rn1") && detectors.contains("rn2") : detectors.isEmpty)
            #expect(!FileManager.default.fileExists(atPath: folder))
        }

        /// Level S. The only ranger keeps its proof through a restart, and is gone when the run is assessed.
        @Test
        func `a scenario of one's own is judged as those of the catalogue are`() async throws {
            let folder = try TemporaryFolder()
            let file = try folder.file("own.json")
            try Data(
                """
                {"name": "own", "summary": "A bad block is sealed soon.", "fault": "wrong-state-root", "level": "S",
                 "rangers": 1, "blockTime": "500ms", "traffic": "transfers",
                 "steps": [{"do": "inject", "expect": [
                    {"see": "flagged", "kinds": ["EXEC"], "guilty": "sealers", "within": "5s"}]},
                    {"do": "restart", "nodes": ["rn1"], "expect": [
                        {"see": "flagged", "kinds": ["EXEC"], "guilty": "sealers", "within": "5s"}]},
                    {"do": "kill", "nodes": ["rn1"]}]}
                """.utf8
            ).write(to: file)
            let run = try await NodeProgram.run("run-scenario", file.path, "--json")
            let answer = try run.json()
            #expect(run.status == 0 && answer["green"] == .bool(true), "\(run.testDescription)")
            #expect(answer["convicted"]?.array?.count == 3)
            let proof = try #require(answer["proofs"]?.array?.first)
            #expect(proof["kind"] == "EXEC" && proof["verifyMicroseconds"]?.unsigned ?? 0 > 0)
        }

        /// The sender has 10,000 KLAY. It can afford the second transfer because the first is reverted, but not the third.
        @Test
        func `a scenario can send transactions, revert them and recover`() async throws {
            let folder = try TemporaryFolder()
            let file = try folder.file("own.json")
            let progress = #"[{"see": "progress", "blocks": 2, "within": "30s"}]"#
            try Data(
                """
                {"name": "own", "summary": "Rollbacks.", "fault": "wrong-state-root", "level": "S", "rangers": 1,
                 "blockTime": "300ms", "timeout": "120s", "steps": [
                    {"height": 2, "do": "send", "to": "\(Self.recipient)", "value": "9000 KLAY"},
                    {"do": "revert", "to": 1, "expect": \(progress)},
                    {"do": "send", "to": "\(Self.recipient)", "value": "9000 KLAY"},
                    {"do": "inject", "expect": [
                        {"see": "notice", "notice": "stopped-following", "within": "30s"}]},
                    {"do": "recover", "expect": \(progress)},
                    {"do": "send", "to": "\(Self.recipient)", "value": "9000 KLAY"}]}
                """.utf8
            ).write(to: file)
            let job = try NodeProgram.Job(["run-scenario", file.path, "--json"])
            let run = try await job.end(within: .seconds(150))
            let reasons = try #require(run.json()["reasons"]?.array).compactMap(\.string)
            #expect(run.status == 2 && reasons.count == 1, "\(reasons)")
            #expect(try run.json()["findings"]?.array?.map { $0["met"] } == [true, true, true])
            #expect(reasons.first?.contains("cannot pay 9,000 KLAY") == true, "\(run.testDescription)")
        }

        @Test
        func `a scenario whose fault nobody can commit is red, and says why`() async throws {
            let folder = try TemporaryFolder()
            let file = try folder.file("impossible.json")
            try Data(
                """
                {"name": "impossible", "summary": "Nobody can do this.", "fault": "fork", "level": "F", "council": 1,
                 "rangers": 1, "blockTime": "250ms",
                 "steps": [{"height": 3, "do": "inject", "expect": [{"see": "nothing-flagged", "for": "100ms"}]}]}
                """.utf8
            ).write(to: file)
            let run = try await NodeProgram.run("run-scenario", file.path, "--json")
            let answer = try run.json()
            #expect(run.status == 2 && answer["green"] == .bool(false))
            let reasons = try #require(answer["reasons"]?.array).compactMap(\.string)
            #expect(reasons.contains { $0.hasPrefix("the step failed: fork (F)") }, "\(reasons)")
        }

        @Test
        func `a mistake in a scenario file is told before anything is started`() async throws {
            let folder = try TemporaryFolder()
            let file = try folder.file("wrong.json")
            try Data(#"{"name": "wrong", "summary": "", "fault": "kill", "level": "D", "steps": 5}"#.utf8).write(
                to: file)
            let run = try await NodeProgram.run("run-scenario", file.path)
            #expect(run.status == 2 && run.text.contains("steps: expected an array, found 5"), "\(run.testDescription)")
        }

        @Test
        func `an interrupted run ends its nodes and removes its folder`() async throws {
            let file = Self.scenarios.appending(path: "partition-halves.json").path
            let job = try NodeProgram.Job(["run-scenario", file])
            let folder = NetworkFolder(Self.folder(of: job, "partition-halves"))
            var identities: [ProcessIdentity] = []
            try await until("six nodes run") {
                guard let record = try? folder.record() else { return false }
                identities = record.nodes.compactMap { NodeProcess($0.name, in: folder).identity }
                return identities.count == 6
            }
            kill(job.process.processIdentifier, SIGINT)
            let run = try await job.end(within: .seconds(60))
            #expect(run.status == 130)
            #expect(identities.allSatisfy { $0.state == .stopped })
            #expect(!FileManager.default.fileExists(atPath: folder.path))
        }
    }
}
