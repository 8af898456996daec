import Configuration
import Fixtures
import Foundation
import JSON
import Launcher
import Testing

extension Processes {
    /// The feature in Tests/Support/SampleFeature, in a program whose feature list has it.
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `The sample feature` {
        private func sample(_ arguments: String...) async throws -> NodeProgram.Run {
            try await NodeProgram.Job(arguments, program: NodeProgram.samplePath()).end(within: NodeProgram.runDeadline)
        }

        private func manifest(period: Int, in folder: TemporaryFolder) throws -> String {
            let path = "\(folder.path)/manifest.json"
            try #"{"features": {"heartbeat": {"parameters": {"period": \#(period)}}}}"#
                .write(toFile: path, atomically: true, encoding: .utf8)
            return path
        }

        @Test func `has a working contract, agent, method and command`() async throws {
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/net")
            do {
                let up = try await sample(
                    "up", "--dir", place.path, "--base-port", "0", "--validators", "1", "--rangers", "1",
                    "--block-time",
                    "250ms", "--manifest", try manifest(period: 2, in: folder))
                try #require(up.succeeded, "\(up.testDescription)")
                let network = TestNetwork(network: try LocalNetwork(place), executable: try NodeProgram.samplePath())
                // The ranger counts only beats in blocks that it has executed itself.
                for node in network.record.nodes {
                    try await until("\(node.name) has counted two beats") {
                        try #require(try await network.call(node, "heartbeat_count").unsigned) >= 2
                    }
                }
                let command = try await sample("heartbeat", "--dir", place.path)
                #expect(try #require(Int(command.output.dropLast()), "\(command.testDescription)") >= 2)
                let words = JSONValue.array([.string("heartbeat")])
                let button = try await network.call(network.record.nodes[0], "testnet_command", words)
                #expect(button["exitCode"]?.unsigned == 0)
                try await network.nobodyIsPenalised()

                try #require(try await sample("down", "--dir", place.path).succeeded)
                let without = try await NodeProgram.run("up", "--dir", place.path)
                #expect(without.status == 1 && without.text.contains("heartbeat"), "\(without.testDescription)")
            } catch {
                await TestNetwork.remove(place)
                throw error
            }
            await TestNetwork.remove(place)
        }

        @Test func `rejects bad parameters before a network is written`() async throws {
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/net")
            let up = try await sample(
                "up", "--dir", place.path, "--base-port", "0", "--manifest", try manifest(period: 0, in: folder))
            await TestNetwork.remove(place)
            #expect(up.status == 1 && up.errors.contains("period"), "\(up.testDescription)")
            #expect(!FileManager.default.fileExists(atPath: place.recordPath))
        }

        @Test func `is named by no file of the program`() throws {
            let sources = Fixtures.checkout.appending(path: "Sources")
            let paths = try FileManager.default.subpathsOfDirectory(atPath: sources.path).filter {
                // The links between peers have heartbeats of their own.
                $0.hasSuffix(".swift") && !$0.hasPrefix("Process/Network/")
            }
            try #require(!paths.isEmpty)
            let naming = try paths.filter {
                try String(contentsOf: sources.appending(path: $0), encoding: .utf8).lowercased().contains("heartbeat")
            }
            #expect(naming == [])
        }
    }
}
