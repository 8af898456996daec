import Chain
import EthRPC
import Follower
import Incidents
import NodeAPI
import Primitives

/// What a node that follows another network says beside its chain.
struct FollowedNode: OnlookingService {
    let board: FollowBoard
    /// The starting block of an audit that executes nothing.
    var unexecutedAfter: Height?

    func submit(_ transactions: [SentTransaction]) async -> [Result<Hash32, TransactionRefusal>] {
        let refusal = TransactionRefusal("this node is read-only: send transactions to a node of the network")
        return transactions.map { _ in .failure(refusal) }
    }

    func pendingNonce(of sender: Address) async -> UInt64? { nil }
    func pendingTransaction(_ hash: Hash32) async -> SentTransaction? { nil }
    func poolCount() async -> PoolCount { PoolCount(pending: 0, queued: 0) }
    func poolContent(of sender: Address?) async -> [PoolSenderReport] { [] }

    func syncing() async -> SyncReport? {
        let (checked, head) = board.progress
        return checked < head ? SyncReport(startingHeight: 0, currentHeight: checked, highestHeight: head) : nil
    }

    func verdict(at height: Height) async -> VerdictReport {
        if let start = unexecutedAfter { return verdict(at: height, unexecutedAfter: start) }
        if let finding = board.findings.first(where: { $0.height == height && $0.kind != .answer }) {
            return VerdictReport(height: height, outcome: .invalid, explanation: finding.sentence)
        }
        if height <= board.executed, height > board.firstState ?? .max {
            return VerdictReport(height: height, outcome: .valid, explanation: "re-executed with the same result")
        }
        let reason =
            switch height {
            case 0: "it is the configured genesis"
            case ...board.executed: "its header and seals are valid; it precedes the state from --state"
            case ...board.progress.checked: "its header and seals are valid; it builds on an invalid block"
            default: "not checked yet"
            }
        return VerdictReport(height: height, outcome: .unknown, explanation: reason)
    }

    /// Never "valid", and "invalid" only for what was sealed, not for one node's copy of it.
    private func verdict(at height: Height, unexecutedAfter start: Height) -> VerdictReport {
        if let finding = board.findings.first(where: { $0.height == height && $0.kind == .rules }) {
            return VerdictReport(height: height, outcome: .invalid, explanation: finding.sentence)
        }
        let reason: String =
            switch height {
            case ...start: "the audit starts after it"
            case ...board.progress.checked: "it was audited without execution; see ranger_findings"
            default: "not checked yet"
            }
        return VerdictReport(height: height, outcome: .unknown, explanation: reason)
    }

    func findings(from start: Int, limit: Int) async -> [Bytes]? {
        Array(board.told.dropFirst(start).prefix(limit))
    }

    func watchReport() async -> WatchReport { WatchReport(headHeight: board.written, haltedBecause: board.hindrance) }

    func rangerStatus() async -> RangerReport {
        let (checked, head) = board.progress
        return RangerReport(
            validatedHeight: min(checked, board.executed), followedHeight: head, faultCount: board.told.count,
            rejectedReports: 0,
            penalisedPeers: 0)
    }
}
