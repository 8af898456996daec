import Chain
import ChildChainAgents
import CourtAgents
import EconomyAgents
import Health
import Primitives
import Testing

struct `The health checks of features` {
    private static func child(_ check: HealthCheck) -> ChildObservation.Nodes {
        .responding(name: "shop", HealthReport([check]))
    }
    private static let stall = HealthFinding(.chainStalled, .critical, subject: "chain 2", "no blocks")
    private static let children: [(ChildObservation.Nodes, HealthReport.Status, [String])] = [
        (child(HealthCheck("chain")), .healthy, []),
        (child(HealthCheck("chain", [stall])), .degraded, ["child.unhealthy"]),
        (child(HealthCheck("parent", inconclusive: "starting")), .unknown, []),
        (.unreachable(name: "shop"), .degraded, ["child.down"]),
        (.unknown, .healthy, ["child.remote"]),
    ]

    @Test(arguments: children.indices) func `pass the health of a child on to its parent`(index: Int) {
        let (nodes, status, codes) = Self.children[index]
        var child = ChildObservation(chainID: 2, nodes: nodes)
        #expect(HealthReport([child.check]).status == status)
        #expect(child.check.findings.map(\.code.name) == codes)
        child.missingBlock = 9
        #expect(child.check.problemCodes.first == "child.blockMissing")
        child.isFrozen = true
        #expect(child.check.problemCodes == ["child.frozen"])
        child.refutedBlock = 70
        #expect(child.check.problemCodes == ["child.refutedCheckpoint", "child.frozen"])
        child.isFrozen = false
        #expect(child.check.problemCodes.first == "child.refutedCheckpoint")
    }

    @Test(arguments: [(66, 999, false), (999, 15, false), (67, 16, true)] as [(UInt64, UInt64, Bool)])
    func `give rangers both blocks and time to claim a proof`(blocks: UInt64, seconds: UInt64, isProblem: Bool) {
        let proof = UnclaimedProof(id: "0x01", height: 5, age: (blocks, seconds))
        #expect(proof.finding(claimDelay: 6).isProblem == isProblem)
    }

    @Test func `report open tasks that no ranger can check`() {
        let tasks: [(id: UInt64, deposit: UInt256)] = [(1, 10), (2, 20)]
        #expect(TaskCoverage.none.check(open: []).findings.isEmpty)
        #expect(TaskCoverage.none.check(open: tasks).problemCodes == ["task.unchecked", "task.unchecked"])
        #expect(TaskCoverage.otherRanger.check(open: tasks).findings.isEmpty)
        #expect(TaskCoverage.thisRanger(name: "rn1", balance: 20).check(open: tasks).findings.isEmpty)
        #expect(
            TaskCoverage.thisRanger(name: "rn1", balance: 19).check(open: tasks).problemCodes
                == ["task.challengerUnfunded"])
    }
}

@Suite struct MintingCheckTests {
    @Test(arguments: [([], false), ([0], false), ([5], true), ([5, 0], true)] as [([UInt256], Bool)])
    func `a child that has ever had a block reward is reported`(rewards: [UInt256], isReported: Bool) {
        let terms = ParameterTerms(of: .blockReward)
        var storage = [terms.countSlot: UInt256(UInt64(rewards.count))]
        for (index, reward) in zip(UInt64(0)..., rewards) { storage[terms.wordSlot(ofTerm: index)] = reward }
        let check = HealthCheck.minting(on: 2) { storage[$0] ?? 0 }
        #expect(check?.findings.map(\.code) == (isReported ? [.childMinting] : nil))
    }
}
