import Fixtures
import Launcher
import Testing

extension Processes {
    @Suite(.timeLimit(.minutes(3)))
    struct ChannelFaultTests {
        private func channel(_ line: String, in network: TestNetwork, status: Int32 = 0) async throws {
            let words = line.split(separator: " ").map(String.init)
            let run = try await NodeProgram.run(["channel"] + words + ["--dir", network.folder.path])
            try #require(run.status == status, "\(run.testDescription)")
        }

        @Test
        func `a fault is not reported as injected if a channel has too little for it`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0) { network in
                try await channel("up", in: network)
                try await channel("pay hub1 bob 99.5", in: network)
                for fault in ["disappear", "withhold-secret"] {
                    try await channel("inject \(fault)", in: network, status: 2)
                }
                try await channel("pay alice hub1 100", in: network)
                try await channel("inject jam", in: network, status: 2)
                try await channel("pay hub1 bob 0.5", in: network)
                try await channel("pay hub1 alice 1", in: network)
                try await channel("inject jam", in: network, status: 2)
            }
        }

        @Test
        func `a jam is noticed right after another`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime) { network in
                try await channel("up", in: network)
                for _ in 0..<2 { try await channel("inject jam --wait", in: network) }
            }
        }

        @Test
        func `a hub that disappears is restarted even if it is slow to exit`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime) { network in
                try await channel("up", in: network)
                try await channel("kill hub1", in: network)
                let folder = try TemporaryFolder()
                defer { withExtendedLifetime(folder) {} }
                let script = "#!/bin/sh\n'\(try NodeProgram.path())' \"$@\" &\ntrap 'kill $!' TERM\nwait\nsleep 1\n"
                let hub = NodeProcess("channel-hub1", in: network.network.folder)
                let slow = try hub.start(
                    executable: folder.write(script, to: "slow", mode: 0o755), command: ["channel"])
                try await channel("up", in: network)

                try await channel("inject disappear --wait", in: network)
                #expect(slow.state == .stopped && hub.state == .running)
            }
        }
    }
}
