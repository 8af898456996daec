import Chain
import Configuration
import Foundation
import Launcher
import Primitives
import Testing

extension Processes {
    @Suite(.timeLimit(.minutes(2)))
    struct `Commands on a stalled chain` {
        private func expectNotice(from job: NodeProgram.Job, of command: String) async throws {
            try await until("\(command) says why it waits") {
                let errors = try job.errors()
                return errors.contains("waiting for a block") && errors.contains("cn3")
            }
        }

        @Test
        func `say why they wait, and fund pays once when the chain resumes`() async throws {
            try await TestNetwork.run(rangers: 0, blockTime: .realTime) { network in
                for name in ["cn3", "cn4"] { _ = try await network.network.stop(network.node(name)) }
                let (friend, folder) = (Address(truncating: UInt256(0xa11ce)), ["--dir", network.folder.path])
                let load = try NodeProgram.Job(["load", "--tps", "5", "--duration", "1s"] + folder)
                let fund = try NodeProgram.Job(["fund", friend.hex, "5"] + folder)
                try await expectNotice(from: fund, of: "fund")
                try await expectNotice(from: load, of: "load")
                load.process.terminate()
                try await until("load ends") { !load.process.isRunning }
                for name in ["cn3", "cn4"] {
                    let start = try await NodeProgram.run(["start", name] + folder)
                    try #require(start.succeeded, "\(start.testDescription)")
                }
                // On a busy machine `fund` may have timed out by now. Its cheat code is then still in the pool.
                _ = try await fund.end(within: NodeProgram.runDeadline)

                let cn1 = try network.node("cn1")
                try await network.advance(8, [cn1])
                #expect(try await network.balance(friend, at: network.head(of: cn1), of: cn1) == UInt64(5).klay)
            }
        }
    }
}
