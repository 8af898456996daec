import Configuration
import Fixtures
import Primitives
import Synchronization
import Testing

@testable import Launcher
@testable import NodeAPI

/// How long a launcher waits, and what it says meanwhile. The nodes here are shell scripts.
@Suite(.serialized)
struct `Waiting for nodes` {
    @Test
    func `ends a deadline after the last sign of progress`() {
        let start = ContinuousClock.now
        func ends(_ signs: [(sign: String?, second: Int)]) -> [Bool] {
            var patience = Patience(.seconds(60), from: start)
            return signs.map { patience.isOver($0.sign, at: start + .seconds($0.second)) }
        }
        #expect(ends([(nil, 59), (nil, 60)]) == [false, true])
        #expect(ends([(nil, 59), ("1 of 2", 59), ("1 of 2", 118), ("1 of 2", 119)]) == [false, false, false, true])
        #expect(
            ends([("1 of 2", 59), ("2 of 2", 118), ("2 of 2", 177), ("2 of 2", 178)]) == [false, false, false, true])
    }

    private func wishes() throws -> Up.Wishes {
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers, wishes.basePort) = (1, 0, try Ports.freeBase(nodes: 1))
        return wishes
    }

    @Test
    func `goes on while a node says that it makes progress, and tells of it`() async throws {
        let folder = try TemporaryFolder()
        let place = NetworkFolder("\(folder.path)/net")
        // Three times the deadline, then the end: a launcher that does not look would have given up.
        let program = try folder.write(
            """
            #!/bin/sh
            data=$(dirname "$3")/data; mkdir -p "$data"
            for n in $(seq 60); do
                echo "executing block $n of 60 again" >"$data/draft"; mv "$data/draft" "$data/progress"; sleep 0.1
            done
            """, to: "program", mode: 0o755)
        let lines = Lines()
        let (up, wanted) = (Up(place, executable: program, deadline: .seconds(2)), try wishes())
        let error = try await #require(throws: TestnetError.self) { try await up.run(wanted) { lines.add($0) } }
        guard case .died = error else {
            Issue.record("\(error)")
            return
        }
        #expect(lines.all.contains { $0.hasPrefix("cn1: executing block ") && $0.hasSuffix(" of 60 again") })
    }

    @Test(arguments: [true, false])
    func `waits for a genesis only while the node computes`(isComputing: Bool) async throws {
        let folder = try TemporaryFolder()
        let work: String = isComputing ? "while [ $SECONDS -lt 6 ]; do :; done" : "kill -STOP $$"
        let program: String = try folder.write(
            """
            #!/bin/bash
            echo "\(GenesisFile.progressPrefix)" >"$(dirname "$3")/data/progress"; \(work)
            """, to: "program", mode: 0o755)
        let up: Up = .init(NetworkFolder("\(folder.path)/net"), executable: program, deadline: .seconds(3))
        let error = try await #require(throws: TestnetError.self) { try await up.run(wishes()) { _ in } }
        switch error {
        case .died: #expect(isComputing)
        case .late: #expect(!isComputing)
        default: Issue.record("\(error)")
        }
    }

    @Test
    func `ends when the user interrupts it, and so do the nodes`() async throws {
        let folder = try TemporaryFolder()
        let place = NetworkFolder("\(folder.path)/net")
        let program = try folder.write("#!/bin/sh\nexec sleep 60\n", to: "program", mode: 0o755)
        let lines = Lines()
        let (up, wanted) = (Up(place, executable: program), try wishes())
        let task = Task { try await up.run(wanted) { lines.add($0) } }
        while !lines.all.contains(where: { $0.hasPrefix("started") }) { try await Task.sleep(for: .milliseconds(5)) }
        task.cancel()
        let error = try await #require(throws: TestnetError.self) { try await task.value }
        guard case .interrupted(let running, _) = error else {
            Issue.record("\(error)")
            return
        }
        #expect(running.isEmpty)
        #expect(try LocalNetwork(place).runningNodes.isEmpty)
    }

    private func status(_ name: String, _ change: (inout NodeStatus) -> Void = { _ in }) throws -> NodeStatus {
        let endpoint = Endpoint(host: "127.0.0.1", port: 1)
        let node = NodeRecord(
            name: name, role: name.hasPrefix("cn") ? .council : .ranger, address: Address.zero, rewardAddress: nil,
            rpc: endpoint, webSocket: nil, listen: endpoint)
        var status = NodeStatus(node: node, logPath: "log", state: .running)
        (status.head, status.watch) = (.at(7), WatchReport())
        change(&status)
        return status
    }

    @Test
    func `names who may not vote, and why that keeps everybody`() throws {
        var statuses = try ["cn1", "cn2", "cn3", "cn4", "rn1"].map { try status($0) }
        #expect(Plight(statuses, quorum: 3).lines == ["cn1, cn2, cn3, cn4, rn1: has block 7"])
        statuses[1].watch?.silentThrough = 9
        #expect(!Plight(statuses, quorum: 3).isSilent)
        statuses[3].watch?.silentThrough = 9
        let plight = Plight(statuses, quorum: 3)
        #expect(plight.isSilent && plight.silent == ["cn2", "cn4"])
        #expect(plight.lines[1].hasPrefix("cn2, cn4: not voting up to block 9"))
        #expect(try #require(plight.lines.last).contains("Keep all nodes running"))
    }

    @Test
    func `names who does not run, does not answer or has stopped`() throws {
        let statuses = try [
            status("cn1") { $0.state = .stopped }, status("cn2") { $0.trouble = "no" },
            status("cn3") { $0.watch?.condition.haltedBecause = "the disk is full" },
            status("cn4") { $0.rounds = .init(height: 8, round: 2, proposer: .zero, verdict: "2 of 3 prepares") },
        ]
        #expect(
            Plight(statuses, quorum: 3).lines == [
                "cn1: not running", "cn2: not responding yet", "cn3: halted: the disk is full",
                "cn4: has block 7, round 2 of the next block: 2 of 3 prepares",
            ])
    }
}

/// Lines that a launcher reports, from any thread.
final class Lines: Sendable {
    private let lines = Mutex<[String]>([])
    func add(_ line: String) { lines.withLock { $0.append(line) } }
    var all: [String] { lines.withLock { $0 } }
}
