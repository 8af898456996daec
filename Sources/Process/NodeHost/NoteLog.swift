import Logging
import Node

extension Logger {
    /// Logs a note at the level that its kind has.
    func write(_ note: Note, isInLongSync: Bool) {
        let level: Level =
            switch note {
            case .sealed(_, _, _, transactions: 0) where isInLongSync: .debug
            case .sealed, .contractSaid, .peerUp, .peerDown, .syncing: .info
            case .roundChanged, .votesAgain, .rolledBack: .notice
            case .proposalRefused, .conflict, .proofRefused, .peerPenalised, .votesLost, .keyClash,
                .unrequestedOverride, .blobs, .remark, .voteLogRepaired:
                .warning
            case .blockRefused, .sealsRejected: .error
            // The peer is penalized with the reason.
            case .falseReport: .debug
            case .fault, .halted, .stopped: .critical
            }
        log(level: level, "\(note.logText)")
    }
}
