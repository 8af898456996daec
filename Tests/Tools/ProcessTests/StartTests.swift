import Chain
import ChainAccess
import ChainClient
import Configuration
import Fixtures
import Foundation
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// What happens to networks between two commands, and what a user then types.
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `Starting a network` {
        @Test
        func `leaves nothing running after Ctrl-C, and goes on later`() async throws {
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/net")
            // Block 1 is far away.
            let job = try NodeProgram.Job([
                "up", "--dir", place.path, "--base-port", "\(try FreePorts.base(nodes: 2))",
                "--validators", "1", "--rangers", "1", "--block-time", "60s",
            ])
            try await until("both nodes run") { (try? LocalNetwork(place).runningNodes.count) == 2 }
            job.process.interrupt()
            let run = try await job.end(within: NodeProgram.runDeadline)
            #expect(run.status == 130, "\(run.testDescription)")
            #expect(run.output.contains("interrupted"), "\(run.testDescription)")
            #expect(try LocalNetwork(place).runningNodes.isEmpty)
            await TestNetwork.remove(place)
        }

        @Test
        func `does not wait for an empty block if the idle period is long`() async throws {
            var manifest = TestnetManifest()
            (manifest.blockTime, manifest.emptyBlockPeriod) = (.zero, .seconds(600))
            try await TestNetwork.run(council: 4, rangers: 0, blockTime: .realTime, manifest) { network in
                let friend = Address(truncating: UInt256(0xa11ce))
                for words in [["fund", friend.hex, "5"], ["down"], ["up"], ["fund", friend.hex, "5"]] {
                    let run = try await NodeProgram.run(words + ["--dir", network.folder.path])
                    try #require(run.succeeded, "\(run.testDescription)")
                }
                #expect(try await network.network.chainClient().balance(of: friend) == UInt64(10).klay)
            }
        }

        @Test
        func `goes on with the same chain at other ports`() async throws {
            try await TestNetwork.run(council: 1, rangers: 1) { network in
                try await network.reach(1)
                let first = try await network.hash(ofBlock: 1, at: network.node("rn1"))
                let basePort = try FreePorts.base(nodes: 2)
                let up = ["up", "--dir", network.folder.path, "--base-port", "\(basePort)"]
                let refused = try await NodeProgram.Job(up).end(within: NodeProgram.runDeadline)
                #expect(
                    !refused.succeeded && refused.errors.contains("down --dir"), "\(refused.testDescription)")
                _ = try await network.network.down()
                let moved = try await NodeProgram.Job(up).end(within: NodeProgram.runDeadline)
                try #require(moved.succeeded, "\(moved.testDescription)")
                let node = try LocalNetwork(network.folder).record.node("rn1")
                #expect(node.rpc.port == basePort + 1)
                #expect(try await network.hash(ofBlock: 1, at: node) == first)
            }
        }

        @Test
        func `gives a node the whole chain again after resync, and leaves it its key`() async throws {
            try await TestNetwork.run(council: 4, rangers: 1) { network in
                try await network.advance(3)
                for name in ["rn1", "cn2"] {
                    let node = try network.node(name)
                    let key = try SettingsFile.read(network.folder.keyPath(of: name))
                    let height = try await network.head(of: network.node("cn1"))
                    let run = try await NodeProgram.run("resync", name, "--dir", network.folder.path)
                    try #require(run.succeeded, "\(run.testDescription)")
                    #expect(run.output.contains("deleted the data of \(name)"), "\(run.testDescription)")
                    try await network.reach(height + 1, [node])
                    #expect(try SettingsFile.read(network.folder.keyPath(of: name)) == key)
                    #expect(
                        try await network.hash(ofBlock: 1, at: node)
                            == network.hash(ofBlock: 1, at: network.node("cn1")))
                }
            }
            try await TestNetwork.run(council: 1, rangers: 0) { network in
                let run = try await NodeProgram.run("resync", "cn1", "--dir", network.folder.path)
                #expect(!run.succeeded && run.errors.contains("no other node is running"), "\(run.testDescription)")
                try await network.advance(1)
            }
        }
    }
}
