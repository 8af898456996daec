import Chain
import Crypto
package import Incidents
import Node
import Primitives
import Ranger

extension ByzantineNode {
    /// The node's part of `council_status`. Its host adds what it knows about links, disks and earlier processes.
    package func status(skew: Duration) -> WatchReport {
        var report: WatchReport = .init(
            headHeight: node.tail.height, stopped: node.standstill?.1, haltedBecause: node.halted)
        report.servedHeight = node.servedHeight
        (report.address, report.eras) = (node.address, node.eras)
        (report.era, report.eraID) = (node.eras.latest?.era ?? 0, node.eras.identity.genesis)
        (report.keptHeight, report.clock.rolledBackAt) = (
            node.eras.latest?.height, node.eras.latest.map { $0.decidedAt / 1_000 }
        )
        (report.headHash, report.headTime) = (node.tail.hash, node.tail.header.timestamp)
        (report.headAgeMilliseconds, report.activeHeight) = (node.millisecondsSinceHead, node.expectedHeight)
        report.failingMilliseconds = node.failingMilliseconds
        let committee: Committee? = node.committee(at: report.servedHeight + 1)
        (report.committee, report.quorum) = (committee?.members.map(\.address) ?? [], committee?.quorum ?? 0)
        report.council = node.council(at: report.servedHeight + 1).members.map(\.address)
        report.condition.archivedVotes = node.ranger.archive.count
        (report.condition.archivedHeights, report.condition.keyClashes) = (
            node.ranger.archive.heightCount, node.keyClashes
        )
        (report.pendingEvidence, report.tokenFingerprint) = (pendingEvidenceCount, node.tokenFingerprint)
        (report.silentThrough, report.silentUntilHeard) = (
            node.votingSilence?.through, node.votingSilence?.waitsFor ?? []
        )
        let peers: [Peer] = node.peers.filter { $0.hello != nil }
        (report.peers, report.peerEndpoints) = (peers.map(\.address), peers.map { $0.hello?.listen ?? "" })
        (report.banned, report.disturbances) = (node.banned, disturbances(skew: skew))
        (report.clock.offset, report.clock.pendingOffset) = (node.sealedClockOffset, node.pendingClockOffset)
        report.clock.rhythm = node.clock.rhythm
        (report.unavailableBlobs, report.isFetchingBlobs) = (node.unavailableBlobs, node.isFetchingBlobs)
        return report
    }
}
