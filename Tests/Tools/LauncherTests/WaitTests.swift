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
}

/// Lines that a launcher reports, from any thread.
final class Lines: Sendable {
    private let lines = Mutex<[String]>([])
    func add(_ line: String) { lines.withLock { $0.append(line) } }
    var all: [String] { lines.withLock { $0 } }
}
