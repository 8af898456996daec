import Chain
import Consensus
import Crypto
import EthRPC
import FaultProofs
import Incidents
import Misconduct
import Node
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Storage
import Validation

// What JSON-RPC asks of the running node.
extension Host {
    /// What is so after the newest sealed block, and its height.
    func moment<Answer: Sendable>(
        _ ask: @Sendable (borrowing Node<P256>) -> Answer
    ) -> (answer: Answer, height: Height) {
        (ask(node), node.tail.height)
    }

    /// Returns once every block that is sealed by now is on disk, or the disk refuses: nobody waits for that.
    func writeSealed() async {
        guard patience.chain.refusal == nil else { return }
        await withCheckedContinuation { continuation in ledger.afterAppends { continuation.resume() } }
    }

    var poolCount: PoolCount { PoolCount(pending: node.pool.pendingCount, queued: node.pool.queuedCount) }

    var peers: [Peer] { node.peers }

    /// How far this node is behind the newest height that a peer has told of; nil within two blocks of it.
    var syncReport: SyncReport? {
        // Whoever has stopped is not on its way anywhere: council_status says so.
        guard node.standstill == nil else { return nil }
        let highest = node.peers.map(\.head).max() ?? 0
        guard highest > node.tail.height + 2 else { return nil }
        return SyncReport(
            startingHeight: 0, currentHeight: node.tail.height, highestHeight: highest,
            timeLeft: node.syncTimePerBlock.map { $0 * UInt32(clamping: highest - node.tail.height) })
    }

    func sealers(at height: Height) -> Sealers? {
        node.committee(at: height).map { Sealers(council: node.council(at: height), committee: $0) }
    }

    var rangerReport: RangerReport {
        var report: RangerReport = RangerReport(
            validatedHeight: min(node.servedHeight, (firstInvalidHeight ?? .max) - 1),
            followedHeight: node.followedHead,
            faultCount: board.faults.total,
            rejectedReports: Int(clamping: node.ranger.desk.refusedCount), penalisedPeers: board.penalisedPeers)
        report.pendingEvidence = byzantine.pendingEvidenceCount
        report.droppedFaults = board.faults.dropped
        return report
    }

    var watchReport: WatchReport {
        var report: WatchReport = byzantine.status(skew: clockSkew)
        report.condition.haltedBecause = node.halted ?? patience.trouble
        report.servedHeight = board.head(onceStored: report.servedHeight)
        (report.genesisHash, report.refusals) = (board.chain.genesis.hash, peerRefusals.all)
        (report.ignoredFault, report.wallClockMilliseconds) = (
            ignoredFault.map { StopReport($0, head: node.tail.height) }, wallClockMilliseconds
        )
        report.disturbances.insert(contentsOf: linkDisturbances, at: 0)
        report.hasTwins = hasTwins
        report.uncomparedNodes = uncomparedNodes(except: [])
        return report
    }

    /// What would have halted this node if it were honest.
    private var ignoredFault: Standstill? {
        guard node.standstill == nil, !node.isRollingBack, let height = firstInvalidHeight else { return nil }
        return board.faults.entries.map(\.record).filter {
            $0.fault.height == height && $0.fault.recovery == node.eras.recovery(at: height)
        }
        .compactMap { Standstill($0.id, $0.fault) }.max { $0.guilty.count < $1.guilty.count }
    }

    var scores: [ValidatorScore] { node.scores }

    var badBlocks: [BadBlocks.Entry] { node.badBlocks.entries }

    func rounds(at height: Height) -> HeightSummary? {
        let known = node.roundSummaries(at: height)
        return known.isEmpty ? nil : HeightSummary(height: height, isSealed: height <= node.tail.height, rounds: known)
    }

    func verdictReport(at height: Height) -> VerdictReport {
        switch node.verdict(of: height) {
        case .valid where firstInvalidHeight ?? .max <= height:
            VerdictReport(
                height: height, outcome: firstInvalidHeight == height ? .invalid : .unknown,
                explanation:
                    "this node has colluded in sealing block \(firstInvalidHeight ?? height), which is proven invalid")
        case .valid:
            VerdictReport(height: height, outcome: .valid, explanation: "this node executed and verified the block")
        case .invalid(let fault):
            VerdictReport(
                height: height, outcome: .invalid, explanation: "proven invalid: see the fault proof", fault: fault)
        case .forked(let fault):
            VerdictReport(
                height: height, outcome: .unknown, explanation: "not final: the council sealed two conflicting blocks",
                fault: fault)
        case .unknown:
            VerdictReport(height: height, outcome: .unknown, explanation: "an earlier block was proven invalid")
        case nil:
            VerdictReport(height: height, outcome: .unknown, explanation: "not seen yet")
        }
    }
}
