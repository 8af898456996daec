import Chain
import Consensus
import EthRPC
import Node
import Primitives
import Ranger

// What clients who listen are told, as it happens.
extension Host {
    /// Makes events of the notes that are some.
    func announce(_ note: Note) {
        switch note {
        case .sealed where !board.events.isWatched: announceSync()
        case .sealed(let height, let round, let block, _):
            var news = [NodeEvent.verdict(verdictReport(at: height))]
            if let report = roundReport(at: height, round, sealed: block) {
                news.append(.round(isSealed: true, report))
            }
            publishAfterAppends(news)
            announceSync()
        case .roundChanged(let height, let round, _):
            guard let report = roundReport(at: height, round, sealed: nil) else { return }
            publishAfterAppends([.round(isSealed: false, report)])
        case .stopped(_, let stop):
            publishAfterAppends([.verdict(verdictReport(at: stop.height))])
            announceSync()
        case .syncing, .peerUp, .peerDown: announceSync()
        default: break
        }
    }

    /// Whoever hears of a block can ask for it: it is on disk by then.
    private func publishAfterAppends(_ news: [NodeEvent]) {
        let events = board.events
        guard events.isWatched else { return }
        ledger.afterAppends { for event in news { events.publish(event) } }
    }

    /// What this node saw of a round that is over; of a sealed one at least that it was.
    private func roundReport(at height: Height, _ round: UInt64, sealed block: Hash32?) -> RoundSummary? {
        if let known = node.roundSummaries(at: height).last(where: { $0.round == round }) { return known }
        guard let block, let committee = node.committee(at: height) else { return nil }
        let seals = node.tail.hash == block ? node.tail.certificate?.seals : nil
        return RoundSummary(
            height: height, round: round, proposer: committee.proposer(height: height, round: round).address,
            proposed: block,
            commits: seals?.map(\.validator) ?? [], quorum: committee.quorum, isDecided: true)
    }

    private func announceSync() {
        let report = syncReport
        guard (report != nil) != isSaidToSync else { return }
        isSaidToSync = report != nil
        board.events.publish(.syncing(report))
    }
}
