import Configuration
import Fixtures
import JSON
import Launcher
import Primitives
import Testing

extension Processes {
    /// `node follow` on a running network of this project's own.
    @Suite(.timeLimit(.minutes(2)))
    struct `Following a council` {
        @Test
        func `a wrong block that the council sealed is flagged from outside, and its file convicts them`() async throws
        {
            try await TestNetwork.run(blockTime: .realTime) { network in
                try await network.advance(3)
                let (genesis, folder) = (network.folder.genesisPath, "\(network.folder.path)/followed")
                let arguments = ["follow"] + network.record.council.map { $0.rpc.description }
                let options = ["--genesis", genesis, "--dir", folder, "--listen", "none", "--timeout", "2s", "--until"]
                let honest = try await NodeProgram.Job(arguments + options + ["3"]).end(within: NodeProgram.runDeadline)
                #expect(
                    honest.status == 0 && honest.output.hasSuffix("everything agrees\n"), "\(honest.testDescription)")

                let fault = try await NodeProgram.run(
                    "inject", "wrong-state-root", "--wait", "10s", "--json", "--dir", network.folder.path)
                try #require(fault.status == 0, "\(fault.testDescription)")
                let height = try #require(try fault.json()["height"]?.unsigned, "\(fault.testDescription)")
                let wrong = try await NodeProgram.Job(arguments + options + ["\(height)"])
                    .end(within: NodeProgram.runDeadline)
                #expect(wrong.status == 1, "\(wrong.testDescription)")
                #expect(wrong.output.contains("Block \(height) is wrong, though 3 validators sealed it"))
                // What was found once stays found.
                let again = try await NodeProgram.Job(arguments + options + ["\(height)"])
                    .end(within: NodeProgram.runDeadline)
                #expect(again.status == 1 && again.output.contains("earlier runs"), "\(again.testDescription)")
                let status = try await NodeProgram.run("status", "--dir", folder)
                #expect(status.output.contains("Sealed by 0x"), "\(status.testDescription)")
                let proof = try await NodeProgram.run(
                    "verify-fault", "\(folder)/block-\(height).bundle", "--genesis", genesis)
                #expect(proof.status == 0 && proof.output.contains("stateRoot"), "\(proof.testDescription)")
            }
        }
    }
}
