import Chain
import Configuration
import Health
import Incidents
import JSON
import Primitives
import Ranger
import Testing

@testable import Launcher
@testable import NodeAPI

/// Four validators and two rangers at block 12, which are all connected.
private struct Sample {
    static let now: UInt64 = 1_800_000_000
    static let addresses = (1...6).map { Address(Bytes(repeating: $0, count: 20)) }

    var survey = Survey(
        zip(["cn1", "cn2", "cn3", "cn4", "rn1", "rn2"], addresses).map { name, address in
            var node = Survey.Node(name: name, address: address, isRanger: name.hasPrefix("r"), process: .running)
            var status = WatchReport(headHeight: 12)
            (status.headTime, status.peers) = (now - 1, addresses.filter { $0 != address })
            (status.council, status.committee, status.quorum) = (Array(addresses[..<4]), Array(addresses[..<4]), 3)
            node.status = status
            return node
        })

    init(_ change: (inout Sample) -> Void = { _ in }) {
        (survey.chainID, survey.now) = (7, Self.now)
        change(&self)
    }

    var diagnosis: Diagnosis { Diagnosis(survey) }
    var report: HealthReport { HealthReport(diagnosis.checks) }
    var states: [String] { survey.nodes.map(diagnosis.state) }

    mutating func edit(_ nodes: some Sequence<Int> = 0..<6, _ change: (inout WatchReport) -> Void) {
        for index in nodes {
            guard var status = survey.nodes[index].status else { continue }
            change(&status)
            survey.nodes[index].status = status
        }
    }

    /// The nodes do not respond. With `keepsLinks`, their peers are still connected to their keys.
    mutating func lose(_ nodes: [Int], _ process: Survey.Process = .stopped, keepsLinks: Bool = false) {
        for index in nodes { (survey.nodes[index].status, survey.nodes[index].process) = (nil, process) }
        if !keepsLinks { edit { $0.peers.removeAll(where: nodes.map { Self.addresses[$0] }.contains) } }
    }

    mutating func part(_ sides: [[Int]]) {
        for side in sides {
            for index in side {
                edit([index]) { $0.peers = side.filter { $0 != index }.map { Self.addresses[$0] } }
                edit([index]) { $0.disturbances = [ActiveDisturbance(.partition, peer: .zero)] }
            }
        }
    }

    mutating func halt(_ nodes: [Int], signers: Int = 3) {
        var stop = StopReport(lastGoodHeight: 9, reason: "block 10 is invalid")
        stop.signers = Array(Self.addresses.prefix(signers))
        edit(nodes) { ($0.headHeight, $0.condition.stopped) = (9, stop) }
    }

    mutating func rollBack(_ nodes: [Int], to height: Height) {
        edit(nodes) {
            ($0.era, $0.eraID, $0.headHeight, $0.keptHeight) = (1, UInt256(1).hash, height, height)
            ($0.condition.stopped, $0.clock.rolledBackAt) = (nil, Self.now - 1)
        }
    }
}

struct `A fork is ruled out` {
    @Test func `only if every node that still exists was compared`() {
        #expect(Sample().diagnosis.excludesFork && Sample { $0.lose([5], .lost) }.diagnosis.excludesFork)
        #expect(!Sample { $0.lose([5]) }.diagnosis.excludesFork)
        #expect(!Sample { $0.halt([4]) }.diagnosis.excludesFork)
        #expect(!Sample { $0.edit([5]) { $0.headHash = UInt256(1).hash } }.diagnosis.excludesFork)
        var lagging = Sample { $0.edit([5]) { $0.headHeight = 11 } }
        #expect(!lagging.diagnosis.excludesFork)
        for index in 0..<5 { lagging.survey.nodes[index].blocks = [11: .zero] }
        #expect(lagging.diagnosis.excludesFork)
    }
}

struct DiagnosisTests {
    private typealias Row = (change: @Sendable (inout Sample) -> Void, status: HealthReport.Status, findings: [String])
    private static let rows: [Row] = [
        ({ _ in }, .healthy, []),
        ({ $0.lose(Array(0..<6)) }, .failing, ["chain.down chain 7: up"]),
        ({ $0.lose([4], .paused, keepsLinks: true) }, .degraded, ["ranger.down rn1: resume rn1"]),
        ({ $0.lose([3], .lost) }, .degraded, ["validator.down cn4: remove cn4"]),
        ({ $0.edit([4]) { $0.condition.haltedBecause = "disk full" } }, .degraded, ["node.halted rn1: restart rn1"]),
        ({ $0.edit([4]) { $0.condition.haltedBecause = "waiting: locked" } }, .degraded, ["node.halted rn1"]),
        ({ $0.edit([0]) { $0.servedHeight = 11 } }, .degraded, ["node.halted cn1: restart cn1"]),
        ({ $0.edit([4]) { $0.servedHeight = 11 } }, .degraded, ["node.halted rn1: restart rn1"]),
        ({ $0.edit { $0.servedHeight = 12 } }, .healthy, []),
        ({ $0.edit([0]) { $0.silentThrough = 20 } }, .degraded, ["validator.notVoting cn1"]),
        (
            {
                $0.lose([0]); $0.lose([1], .running)
            }, .failing,
            ["chain.stalled chain 7: start cn1", "validator.down cn1: start cn1", "validator.down cn2: logs cn2"]
        ),
        ({ $0.halt([3, 4]) }, .failing, ["chain.fault chain 7: recover"]),
        ({ $0.halt([4], signers: 4) }, .failing, ["chain.fault chain 7: recover --keep-validators"]),
        (
            {
                $0.halt([4]); $0.survey.hasParent = true
            }, .failing, ["chain.fault chain 7"]
        ),
        (
            { $0.edit([0]) { $0.ignoredFault = StopReport(lastGoodHeight: 9) } }, .failing,
            ["chain.fault chain 7: recover"]
        ),
        ({ $0.part([[0, 1, 2, 4], [3, 5]]) }, .degraded, ["validator.cutOff cn4: heal", "ranger.cutOff rn2: heal"]),
        ({ $0.part([[0, 1, 4], [2, 3, 5]]) }, .failing, ["chain.stalled chain 7: heal"]),
        ({ $0.edit([0]) { $0.banned = [Sample.addresses[5]] } }, .degraded, ["ranger.banned rn2: logs cn1"]),
        (
            { $0.edit([4]) { ($0.headHeight, $0.headTime) = (1, Sample.now - 12) } }, .degraded,
            ["ranger.lagging rn1: logs rn1"]
        ),
        // Fast blocks, and the first block after a pause.
        ({ $0.edit([4]) { ($0.headHeight, $0.headTime) = (1, Sample.now - 2) } }, .healthy, []),
        ({ $0.edit([4]) { ($0.headHeight, $0.headTime) = (11, Sample.now - 3_600) } }, .healthy, []),
        // The halt of a node that has missed the recovery is no fault of the chain.
        (
            {
                $0.halt([5]); $0.part([[0, 1, 2, 3, 4], [5]]); $0.rollBack([0, 1, 2, 3, 4], to: 9)
            }, .degraded,
            ["ranger.cutOff rn2: heal", "node.missedRollback rn2: heal"]
        ),
        (
            {
                $0.edit { $0.genesisHash = .zero }; $0.halt([4]); $0.edit([4]) { $0.genesisHash = UInt256(1).hash }
            }, .degraded,
            ["ranger.cutOff rn1: resync rn1"]
        ),
        // Two branches with the same head, and with different ones.
        ({ $0.edit([1, 5]) { $0.headHash = UInt256(1).hash } }, .failing, ["chain.fault chain 7: heal"]),
        (
            {
                $0.edit([5]) { $0.headHeight = 11 }; $0.survey.nodes[0].blocks = [11: UInt256(1).hash]
            }, .failing,
            ["chain.fault chain 7: heal"]
        ),
        (
            {
                $0.edit([5]) { $0.headHeight = 11 }; $0.survey.nodes[0].blocks = [11: .zero]
            }, .healthy, []
        ),
        // A validator that has moved still counts for the quorum, and so does one that is busy.
        (
            {
                $0.lose([2]); $0.lose([3], keepsLinks: true)
            }, .degraded, ["validator.down cn3: start cn3", "node.elsewhere cn4"]
        ),
        ({ $0.lose([2, 3], .running, keepsLinks: true) }, .unknown, []),
        (
            {
                $0.lose([3]);
                $0.edit { ($0.council, $0.committee) = (Array($0.council[..<3]), Array($0.committee[..<3])) }
            },
            .healthy, ["observer.down cn4: start cn4"]
        ),
        // Only the validator in the committee is needed.
        (
            {
                $0.lose([0, 3]); $0.edit { $0.committee.removeFirst() }
            }, .failing,
            ["chain.stalled chain 7: start cn4", "validator.down cn1: start cn1", "validator.down cn4: start cn4"]
        ),
        (
            {
                $0.edit([0]) {
                    $0.condition.keyClashes = [
                        KeyClash(address: Sample.addresses[3], first: "", second: "", notedAt: .zero)
                    ]
                }
            },
            .healthy, ["node.keyClash cn4"]
        ),
        // Validators that an old roster lacks vote, but are not checked.
        (
            {
                $0.survey.nodes.removeSubrange(2...3); $0.survey.isRosterCopy = true
            }, .unknown, []
        ),
    ]

    @Test(arguments: rows.indices) func `each situation has its findings and remedies`(index: Int) {
        let report = Sample(Self.rows[index].change).report
        #expect(report.status == Self.rows[index].status)
        #expect(
            report.findings.map { "\($0.code.name) \($0.subject)\($0.remedy.map { ": \($0)" } ?? "")" }
                == Self.rows[index].findings)
    }

    private typealias ReachRow = (nodes: [Int], respondsToPeer: Bool?, status: HealthReport.Status)
    private static let reachRows: [ReachRow] = [
        ([1, 2, 3, 4, 5], true, .unknown), ([4], true, .unknown), ([1, 2, 3, 4, 5], nil, .unknown),
        ([0, 1, 2, 3, 4, 5], nil, .unknown), ([3], nil, .degraded), ([2, 3], nil, .failing),
        ([1, 2, 3], false, .failing),
    ]

    @Test(arguments: reachRows.indices) func `claims only what the reachable nodes show`(index: Int) {
        let row = Self.reachRows[index]
        let sample = Sample { sample in
            sample.lose(row.nodes, .unknown, keepsLinks: row.respondsToPeer != nil)
            for node in row.nodes { sample.survey.nodes[node].respondsToPeer = row.respondsToPeer }
        }
        #expect(sample.report.status == row.status)
    }

    @Test func `a node that has missed a rollback decides neither the head nor what is validated`() {
        let diagnosis = Sample { $0.rollBack([0, 1, 2, 3], to: 2) }.diagnosis
        #expect(
            diagnosis.head == 2 && diagnosis.bestWitness == nil && diagnosis.unfinishedValidation(through: 2) != nil)
        let followed = Sample { $0.rollBack([0, 1, 2, 3, 4], to: 2) }.diagnosis
        #expect(followed.bestWitness?.name == "rn1" && followed.unfinishedValidation(through: 2) == nil)
    }

    @Test func `a quorum that has missed the rollback does not make the chain live`() {
        let sample = Sample {
            $0.part([[0, 1, 2, 4], [3, 5]]); $0.rollBack([3, 5], to: 2)
        }
        #expect(!sample.diagnosis.isLive && sample.diagnosis.head == 2)
    }

    @Test(arguments: [ChainClock.Rhythm.configured, .onDemand, .byHand])
    func `failing rounds stall a chain if they last, and the other validators are no quorum`(rhythm: ChainClock.Rhythm)
    {
        func isLive(failing nodes: [Int], milliseconds: UInt64, at height: Height = 12) -> Bool {
            var sample: Sample = .init()
            sample.edit { $0.clock.rhythm = rhythm }
            sample.edit(nodes) { $0.failingMilliseconds = milliseconds }
            sample.edit(nodes) { $0.headHeight = height }
            return sample.diagnosis.isLive
        }
        #expect(!isLive(failing: [0, 1], milliseconds: 11_000))
        #expect(isLive(failing: [0, 1], milliseconds: 9_000))
        #expect(isLive(failing: [0], milliseconds: 11_000))
        #expect(isLive(failing: [0, 1], milliseconds: 11_000, at: 11))
    }

    private typealias AgeRow = (seconds: UInt64, change: @Sendable (inout WatchReport) -> Void, isLive: Bool)
    private static let ageRows: [AgeRow] = [
        (3_600, { _ in }, false), (3_600, { $0.clock.rhythm = .onDemand }, true),
        (3_600, { ($0.headTime, $0.clock.offset) = ($0.headTime + 86_400, 86_400_000) }, false),
        (3_600, { $0.clock.rolledBackAt = Sample.now + 3_595 }, true),
        (200, { $0.headAgeMilliseconds = 300 }, true), (0, { $0.headAgeMilliseconds = 200_000 }, false),
    ]

    @Test(arguments: ageRows.indices) func `a block is late by the monotonic clock, or else by its timestamp`(
        index: Int
    ) {
        let row = Self.ageRows[index]
        let diagnosis = Sample {
            $0.edit(0..<6, row.change); $0.survey.now += row.seconds
        }.diagnosis
        #expect(diagnosis.isLive == row.isLive && diagnosis.cause == (row.isLive ? nil : .unknown))
    }

    @Test func `names the state of each node, and the most severe cause`() {
        let stopped = Sample { $0.lose([2, 3]) }
        #expect(stopped.states == ["no quorum", "no quorum", "stopped", "stopped", "running", "running"])
        #expect(stopped.diagnosis.cause == .processes && stopped.diagnosis.text.contains("recover --without cn3,cn4"))
        let parted = Sample {
            $0.part([[0, 1, 2, 4], [3, 5]]); $0.halt([4])
        }
        #expect(parted.states == ["running", "running", "running", "cut off", "halted at 9", "cut off"])
        #expect(parted.diagnosis.cause == .fault && parted.diagnosis.isLive)
        #expect(Sample { $0.lose([0, 1, 2, 3]) }.states.suffix(2) == ["running", "running"])
    }

    @Test func `a stall without missing nodes names the votes that the round lacks`() {
        let sample = Sample { sample in
            let committee = Array(Sample.addresses[..<4])
            var record = HeightRecord(.init(era: 0, height: 13), committee: committee, quorum: 3)
            record.round = 4
            record.add([0, 3].map { .init(.roundChange, by: committee[$0], round: 4, block: .zero) })
            (sample.survey.nodes[0].records, sample.survey.now) = ([record], Sample.now + 200)
        }
        #expect(sample.diagnosis.stall?.blockedRound?.missingRoundChanges == ["cn2", "cn3"])
    }

    @Test func `keeps the JSON values that scripts compare`() {
        let sample = Sample {
            $0.halt([4]); $0.edit { $0.council.removeFirst() }
        }
        let nodes = sample.survey.nodes.map {
            NodeStatus(
                node: NodeRecord(
                    name: $0.name, role: .council, address: $0.address, rpc: .placeholder, listen: .placeholder),
                surveyed: $0)
        }
        let status = NetworkStatus(diagnosis: sample.diagnosis, nodes: nodes, conduct: CouncilConduct())
        #expect([0, 4].map { status.json(of: nodes[$0])["condition"] } == ["no seat", "stopped at 9"])
    }
}
