import Chain
import Configuration
import Crypto
import FaultProofs
import Incidents
import JSON
import Primitives
import Ranger
import Testing

@testable import Launcher
@testable import NodeAPI

struct `The live view` {
    private static let addresses = (1...3).map { Address(Bytes(repeating: $0, count: 20)) }

    private static let record = NetworkRecord(
        chainID: 1337, genesisHash: .zero, basePort: 8545, blockTime: .seconds(1), mnemonic: "",
        nodes: zip(["cn1", "cn2", "rn1"], addresses).map { name, address in
            NodeRecord(
                name: name, role: name.hasPrefix("c") ? .council : .ranger, address: address,
                rewardAddress: Address(address.bytes.reversed().map { $0 &+ 100 }),
                rpc: Endpoint(host: "127.0.0.1", port: 1), listen: Endpoint(host: "127.0.0.1", port: 2))
        }, accounts: [])

    private static func frame(
        height: Height = 12, round: UInt64 = 0, verdict: String = "", flags: Int = 0, halt: StopReport? = nil
    ) -> WatchFrame {
        let council = Array(addresses.prefix(2))
        let statuses = record.nodes.map { node in
            var watch = WatchReport(headHeight: height)
            watch.peers = record.nodes.map(\.address).filter { $0 != node.address }
            (watch.council, watch.committee, watch.quorum) = (council, council, 2)
            watch.condition.stopped = node.name == "cn2" ? halt : nil
            var attempts = HeightRecord(HeightRecord.Key(era: 0, height: height + 1), committee: council, quorum: 2)
            attempts.round = round
            var entry = node.surveyEntry(.running)
            (entry.status, entry.records) = (watch, [attempts])
            var status = NodeStatus(node: node, surveyed: entry, head: .at(height))
            status.head?.beneficiary = record.nodes[0].rewardAddress
            let seals: [Seal] = council.map { Seal(validator: $0, signature: NodeSignature(r: .zero, s: .zero)) }
            status.certificate = CommitCertificate(height: height, round: 1, block: .zero, seals: seals)
            status.rounds = HeightSummary(height: height + 1, round: round, proposer: addresses[1], verdict: verdict)
            if node.role == .ranger {
                status.ranger = RangerReport(
                    validatedHeight: 11, followedHeight: 11, faultCount: flags, rejectedReports: 0, penalisedPeers: 0)
            }
            return status
        }
        var score = ValidatorScore.blank
        score.validator = addresses[0]
        let diagnosis = Diagnosis(Survey(statuses.map(\.surveyed)))
        let conduct = CouncilConduct(
            ["rn1": [ValidatorConduct(score, proven: flags > 0 ? .blank : nil)]], in: diagnosis)
        var fault: FaultReport = .init(
            id: .zero, kind: .execution, rule: "stateRoot", era: 0, height: 11, block: .zero, guilty: [addresses[0]])
        fault.headline = "Validator \(addresses[0].short) proposed block 11, but it is wrong"
        return WatchFrame(
            record: record, status: NetworkStatus(diagnosis: diagnosis, nodes: statuses, conduct: conduct),
            text: diagnosis.text,
            incidents: Reports.incidents((0..<flags).map { _ in fault.held(by: "rn1") }, of: []))
    }

    @Test
    func `says who proposed and who sealed, by name`() {
        #expect(Self.frame().headLine == "block 12 in round 1 by cn1, sealed by cn1 cn2")
        // What has not come yet in a first round is not missing.
        #expect(Self.frame(verdict: "no proposal").decidingLine == "deciding 13, round 0: cn2 proposes")
        let late = Self.frame(round: 2)
        #expect(
            late.decidingLine == "deciding 13, round 2: cn2 proposes; round 0 failed, because nothing came from cn2")
    }

    @Test
    func `shows each fault once, in red`() throws {
        let lines = Self.frame(flags: 2).lines(columns: 120, rows: 40)
        let line = try #require(lines.last)
        #expect(line.hasPrefix("\u{1B}[1;31m") && line.hasSuffix("\u{1B}[0m"))
        #expect(line.contains("Validator cn1 proposed block 11, but it is wrong (detected by rn1)"))
        #expect(lines.dropLast().last?.contains("faults: 1") == true)
    }

    @Test
    func `shows the latest console lines in the rows that the faults leave`() {
        var frame = Self.frame(flags: 1)
        let others = frame.lines(columns: 120, rows: 40)
        frame.consoleLines = ["first", "second", "third"]
        #expect(frame.lines(columns: 120, rows: others.count + 3) == others + ["second", "third"])
        #expect(frame.lines(columns: 120, rows: others.count + 1) == others)
    }

    @Test
    func `shows a console line of a block once, whichever nodes return it`() {
        func line(_ block: UInt256, _ index: Int, _ message: String) -> ConsoleLine {
            var line: ConsoleLine = .init(contract: .zero, message: message)
            (line.block, line.height, line.index) = (block.hash, 5, index)
            return line
        }
        var follower = ConsoleFollower()
        let call: ConsoleLine = .init(contract: .zero, message: "c\u{1B}")
        let first: ConsoleLogs = .init(lines: [line(0xa, 0, "a"), line(0xa, 1, "a"), call], next: 3, missed: 0)
        let shown = ["console.log [block 5]: a", "console.log [block 5]: a", "console.log [eth_call]: c "]
        #expect(follower.newLines(in: first, of: "cn1") == shown)
        // Another block 5 replaces the first after a rollback.
        let second: ConsoleLogs = .init(
            lines: [line(0xa, 0, "a"), line(0xa, 1, "a"), line(0xb, 0, "b")], next: 3, missed: 0)
        #expect(follower.newLines(in: second, of: "cn2") == ["console.log [block 5]: b"])
    }

    @Test(arguments: [(20, 5), (80, 24), (1, 1), (200, 3)])
    func `never exceeds the terminal`(columns: Int, rows: Int) {
        let lines = Self.frame(flags: 50).lines(columns: columns, rows: rows)
        #expect(lines.count <= max(1, rows))
        for line in lines {
            var text = line
            for code in ["1", "1;31", "32", "33", "0"] { text = text.replacing("\u{1B}[\(code)m", with: "") }
            #expect(text.count <= columns)
        }
    }

    @Test
    func `the guilty are red, and the honest that stopped are green, in 80 columns`() throws {
        let frame = Self.frame(
            flags: 1, halt: StopReport(lastGoodHeight: 10, reason: "sealed block 11 breaks stateRoot"))
        let rows = frame.lines(columns: 80, rows: 40)
        for (name, style) in [("cn1", "\u{1B}[1;31m"), ("cn2", "\u{1B}[32m"), ("rn1", "rn1")] {
            let row = try #require(rows.dropFirst(5).first { $0.contains(name) })
            #expect(row.hasPrefix(style), "\(row)")
            #expect(!row.contains("…"))
        }
    }

    @Test
    func `lets nothing that a node says command the terminal`() {
        let frame = Self.frame(round: 1, verdict: "\u{1B}[2J\u{7}gone\u{9B}31m")
        let text = frame.lines(columns: 200, rows: 40).joined()
        #expect(!text.contains("\u{1B}[2J") && !text.contains("\u{7}") && !text.contains("\u{9B}"))
    }

    @Test
    func `without a terminal prints a line for each new block, change and flag`() {
        var mode = LineMode()
        let first = Self.frame()
        #expect(mode.lines(first, fresh: []) == [first.headLine])
        #expect(mode.lines(first, fresh: []).isEmpty)
        let flagged = Self.frame(height: 13, flags: 1)
        // The conviction of cn1, the block and the flag.
        #expect(mode.lines(flagged, fresh: flagged.incidents.flatMap(\.self)).count == 3)
    }
}
