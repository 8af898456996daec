import Chain
import ChainAccess
import Configuration
import Health
import JSON
import Primitives
import Ranger
import Testing

@testable import Launcher
@testable import NodeAPI

/// What `status` says of a chain, and of each node, for every reason why one may stand still.
struct `The condition of a chain` {
    private static let now: UInt64 = 1_800_000_000

    /// Four validators and two rangers that are all well and connected with one another.
    private static func network() -> [NodeStatus] {
        let names = ["cn1", "cn2", "cn3", "cn4", "rn1", "rn2"]
        let addresses = names.indices.map { Address(Bytes(repeating: UInt8($0 + 1), count: 20)) }
        return zip(names, addresses).map { name, address in
            let node = NodeRecord(
                name: name, role: name.hasPrefix("c") ? .council : .ranger, address: address,
                rpc: Endpoint(host: "127.0.0.1", port: 1), listen: Endpoint(host: "127.0.0.1", port: 2))
            var status = NodeStatus(node: node, logPath: "", state: .running)
            (status.head, status.watch) = (.at(12, time: now - 1), WatchReport())
            status.watch?.peers = addresses.filter { $0 != address }
            status.council = CouncilReport(committee: Array(addresses.prefix(4)), quorum: 3)
            return status
        }
    }

    private func condition(
        isParted: Bool = false, after seconds: UInt64 = 1, _ change: (inout [NodeStatus]) -> Void
    ) -> (ChainCondition, states: [String]) {
        var statuses = Self.network()
        change(&statuses)
        let condition = ChainCondition(
            statuses,
            in: ChainSurroundings(blockPeriod: .seconds(1), isParted: isParted, now: Self.now - 1 + seconds))
        return (condition, statuses.map { $0.stateText(in: condition) })
    }

    /// Keeps only links within one of `sides`, by index.
    private func part(_ statuses: inout [NodeStatus], _ sides: [[Int]]) {
        let all = statuses.map(\.node.address)
        for index in statuses.indices {
            let side = sides.first { $0.contains(index) } ?? []
            statuses[index].watch?.peers = side.filter { $0 != index }.map { all[$0] }
        }
    }

    private typealias HealthRow = (change: @Sendable (inout [NodeStatus]) -> Void, problems: [String])
    private static let healthRows: [HealthRow] = [
        ({ _ in }, []),
        ({ for index in $0.indices { $0[index].state = .stopped } }, ["chain.down chain 7"]),
        ({ $0[4].state = .paused }, ["ranger.down rn1"]),
        ({ $0[4].watch?.condition.haltedBecause = "disk full" }, ["node.halted rn1"]),
        ({ $0[0].watch?.silentThrough = 20 }, ["validator.notVoting cn1"]),
        (
            { ($0[0].state, $0[1].trouble) = (.stopped, "timeout") },
            ["chain.stalled chain 7", "validator.down cn1", "validator.down cn2"]
        ),
        (
            { $0[4].watch?.condition.stopped = .init(lastGoodHeight: 9, reason: "fork", advice: "") },
            ["chain.fault chain 7"]
        ),
        (
            {
                for index in $0.indices {
                    $0[index].watch?.peers = index == 5 ? [] : network()[..<5].map(\.node.address)
                }
            },
            ["ranger.cutOff rn2"]
        ),
        ({ $0[0].watch?.banned = [network()[5].node.address] }, ["ranger.banned rn2"]),
        ({ $0[4].head = .at(1, time: now - 12) }, ["ranger.lagging rn1"]),
        // Fast blocks, the first block after a pause, and a rollback that only the ranger has followed so far.
        ({ $0[4].head = .at(1, time: now - 2) }, []),
        ({ $0[4].head = .at(11, time: now - 3_600) }, []),
        (
            {
                $0[4].head = .at(1, time: now - 60)
                $0[4].watch?.clock.rolledBackAt = now - 20
            }, []
        ),
    ]

    @Test(arguments: healthRows.indices) func `gives each problem a health finding`(index: Int) {
        var statuses = Self.network()
        Self.healthRows[index].change(&statuses)
        let (condition, _) = condition { $0 = statuses }
        let report = HealthReport(NetworkChecks(statuses, condition, chainID: 7).checks)
        #expect(report.problems.map { "\($0.code.name) \($0.subject)" } == Self.healthRows[index].problems)
    }

    private typealias ReachRow = (nodes: [Int], reach: NodeStatus.Reach, status: HealthReport.Status)
    private static let reachRows: [ReachRow] = [
        ([1, 2, 3, 4, 5], .peersOnly, .unknown), ([4], .peersOnly, .unknown), ([1, 2, 3, 4, 5], .lost, .unknown),
        ([0, 1, 2, 3, 4, 5], .lost, .unknown), ([3], .lost, .degraded), ([2, 3], .lost, .failing),
        ([1, 2, 3], .frozen, .failing),
    ]

    @Test(arguments: reachRows.indices) func `claims only what the reachable nodes show`(index: Int) {
        let row: ReachRow = Self.reachRows[index]
        var statuses: [NodeStatus] = Self.network()
        for node in row.nodes {
            statuses[node] = NodeStatus(
                node: statuses[node].node, logPath: nil, state: .running, trouble: "timeout", reach: row.reach)
        }
        let (condition, _) = condition { $0 = statuses }
        #expect(HealthReport(NetworkChecks(statuses, condition, chainID: 7).checks).status == row.status)
    }

    @Test func `counts the votes of validators that an old roster lacks, and does not call them healthy`() {
        var statuses: [NodeStatus] = Self.network()
        let members: [CouncilReport.Member] = statuses.prefix(4).map { status in
            var member: CouncilReport.Member = .init()
            member.address = status.node.address
            return member
        }
        statuses.removeSubrange(2...3)
        for index in statuses.indices { statuses[index].council?.members = members }
        let (condition, _) = condition { $0 = statuses }
        #expect(condition.goesOn)
        #expect(
            HealthReport(NetworkChecks(statuses, condition, chainID: 7, isRosterCopy: true).checks).status == .unknown)
    }

    @Test func `is good where everybody is there`() {
        let (condition, states) = condition { _ in }
        #expect(condition.goesOn && condition.cause == nil)
        #expect(condition.text == "The chain is live: block 12, just now.")
        #expect(Set(states) == ["running"])
    }

    @Test func `names who runs without a seat, and cuts nobody off from a council that is gone`() {
        let (_, seats) = condition { statuses in
            for index in statuses.indices { statuses[index].hasSeat = index == 0 }
        }
        #expect(seats == ["running", "not in council", "not in council", "not in council", "running", "running"])
        let (condition, states) = condition { statuses in
            for index in 0..<4 { statuses[index].state = .stopped }
        }
        #expect(states.suffix(2) == ["running", "running"] && !condition.text.contains("Cut off"))
    }

    @Test func `keeps the JSON value of a validator that is not in the council`() {
        var status = Self.network()[1]
        status.hasSeat = false
        let (condition, _) = condition { $0[1] = status }
        #expect(status.json(in: condition)["condition"] == "no seat")
    }

    @Test func `is good where no block comes before somebody wants one`() {
        let (condition, _) = condition(after: 3_600) { statuses in
            for index in statuses.indices { statuses[index].watch?.clock.rhythm = .onDemand }
        }
        #expect(condition.goesOn && condition.cause == nil)
        #expect(
            condition.text == "The chain is live: block 12, 60 min ago. The next block is waiting for a transaction.")
    }

    @Test func `is told by the time that the chain was put ahead`() {
        let (condition, _) = condition(after: 3_600) { statuses in
            for index in statuses.indices {
                statuses[index].head?.summary.timestamp += 86_400
                statuses[index].watch?.clock.offset = 86_400_000
            }
        }
        #expect(!condition.goesOn)
    }

    @Test func `is good where it has just gone back to an old block`() {
        let (condition, _) = condition(after: 3_600) { statuses in
            for index in statuses.indices { statuses[index].watch?.clock.rolledBackAt = Self.now + 3_595 }
        }
        #expect(condition.goesOn && condition.cause == nil)
    }

    @Test func `names who is missing, and goes on without one of four`() {
        let (condition, _) = condition { $0[2].state = .paused }
        #expect(condition.goesOn && condition.cause == .processes)
        #expect(condition.text.hasSuffix("Paused: cn3 (`scripts/testnet resume cn3`)."))
    }

    @Test func `says how many votes a block takes where too few validators run`() {
        let (condition, states) = condition(after: 25) { statuses in
            for index in [2, 3] {
                statuses[index].state = .stopped
                statuses[index].head = nil
            }
        }
        #expect(!condition.goesOn && condition.cause == .processes && condition.lastBlock == Self.now - 1)
        #expect(condition.text.hasPrefix("The chain has stalled at block 12 since "))
        #expect(condition.text.contains("(25 s): a block needs 3 of 4 votes, and only 2 can vote."))
        #expect(condition.text.hasSuffix("Stopped: cn3, cn4 (`scripts/testnet up` starts them)."))
        #expect(states == ["no quorum", "no quorum", "stopped", "stopped", "running", "running"])
    }

    @Test func `names both sides of a partition, and who is cut off from a quorum`() {
        var (condition, states) = condition(isParted: true) { self.part(&$0, [[0, 1, 4], [2, 3, 5]]) }
        #expect(!condition.goesOn && condition.cause == .partition)
        #expect(condition.text.contains("cn1 and cn2 | cn3 and cn4; `scripts/testnet heal` restores the links"))
        #expect(states == ["no quorum", "no quorum", "no quorum", "no quorum", "running", "running"])
        (condition, states) = self.condition(isParted: true) { self.part(&$0, [[0, 1, 2, 4], [3, 5]]) }
        #expect(condition.goesOn && condition.cause == .partition)
        #expect(
            condition.text.contains(
                "Cut off from cn1, cn2 and cn3: cn4, rn2 (`scripts/testnet heal` restores the links).")
        )
        #expect(states == ["running", "running", "running", "cut off", "running", "cut off"])
    }

    @Test func `tells of a ranger that everybody has banned`() {
        let (condition, states) = condition { statuses in
            self.part(&statuses, [[0, 1, 2, 3, 5], [4]])
            for index in [0, 1, 2, 3, 5] { statuses[index].watch?.banned = [Self.network()[4].node.address] }
        }
        #expect(condition.goesOn && states[4] == "cut off")
        #expect(
            condition.text.contains("Banned for a minute for a protocol violation: rn1 ")
                && condition.text.contains("`scripts/testnet logs cn1`"))
    }

    @Test func `tells of lost votes, full disks and faults of the chain`() {
        var (condition, states) = condition(after: 60) { statuses in
            for index in 0..<4 { statuses[index].watch?.silentThrough = 13 }
        }
        #expect(!condition.goesOn && condition.cause == .votesLost && states[0] == "not voting")
        #expect(
            condition.text.contains("Not voting: cn1, cn2, cn3, cn4. The vote log was lost"))
        (condition, states) = self.condition(after: 60) { statuses in
            for index in 0..<2 { statuses[index].watch?.condition.haltedBecause = "database or disk is full" }
        }
        #expect(!condition.goesOn && condition.cause == .halted && states[0] == "halted")
        #expect(condition.text.contains("Halted: cn1, cn2: database or disk is full. Fix that, then run `"))
        (condition, states) = self.condition(after: 60) { statuses in
            for index in 0..<6 {
                statuses[index].watch?.condition.stopped = StopReport(
                    lastGoodHeight: 12, reason: "two blocks are sealed at height 13")
            }
        }
        #expect(!condition.goesOn && condition.cause == .fault && states[0] == "halted at 12")
        #expect(condition.text.contains("halted after block 12: two blocks are sealed at height 13."))
    }

    @Test func `does not call a chain live that builds on an invalid block`() {
        let (condition, _) = condition {
            $0[0].watch?.condition.stopped = StopReport(lastGoodHeight: 9, reason: "block 10 is invalid")
        }
        #expect(condition.goesOn && condition.cause == .fault && !condition.text.contains("is live"))
    }

    @Test func `advises no restart to a node that resumes automatically`() {
        let (condition, _) = condition {
            $0[0].watch?.condition.haltedBecause = NodeStatus.waitingPrefix + "the database is locked"
        }
        #expect(condition.text.hasSuffix("the database is locked."))
    }

    @Test func `gives the exact command that recovers the network`() {
        let nodes = Self.network().map(\.node)
        func advice(guilty count: Int) -> String {
            NetworkRollback.Fault(
                reason: "", lastGood: 11, signers: Array(nodes.prefix(count)), areAllMembers: count == 4
            )
            .recoveryAdvice { "`\($0)`" }
        }
        #expect(advice(guilty: 0) == "To roll back to block 11, run `recover`.")
        #expect(advice(guilty: 3).contains("remove cn1, cn2 and cn3 from the council, run `recover`."))
        #expect(advice(guilty: 3).hasSuffix("keep all validators, run `recover --keep-validators`."))
        // Without --keep-validators the command would be refused.
        #expect(advice(guilty: 4).contains("`recover --keep-validators`") && !advice(guilty: 4).contains("`recover`"))
    }

    @Test func `is late where nobody is missing and no block comes`() {
        let (condition, _) = condition(after: 200) { statuses in
            let committee = statuses.prefix(4).map(\.node.address)
            var record = HeightRecord(.init(era: 0, height: 13), committee: committee, quorum: 3)
            record.round = 4
            record.add([0, 3].map { .init(.roundChange, by: committee[$0], round: 4, block: .zero) })
            statuses[0].records = [record]
        }
        #expect(!condition.goesOn && condition.cause == .unknown)
        #expect(condition.text.contains("(3 min): round 1 needs 3 round changes, and none came from cn2 and cn3."))
    }

    @Test func `takes the age of the head from the monotonic clock, whatever its timestamp`() {
        let (young, _) = condition(after: 200) { $0[0].watch?.headAgeMilliseconds = 300 }
        let (old, _) = condition { $0[0].watch?.headAgeMilliseconds = 200_000 }
        #expect(young.goesOn && !old.goesOn)
    }

    @Test func `says how to start a network that is down`() {
        let (condition, _) = condition { statuses in
            for index in statuses.indices { (statuses[index].state, statuses[index].council) = (.stopped, nil) }
        }
        #expect(!condition.goesOn && condition.cause == .down && condition.text.contains("`scripts/testnet up`"))
    }
}
