import Incidents
import Logging
import Storage

/// How a node bears with its disk: the chain and the vote log wait each on a thread of its own.
struct DiskPatiences: Sendable {
    let chain: DiskPatience<StorageError>
    let votes: DiskPatience<VoteLogError>

    init(_ log: Logger) {
        chain = DiskPatience { log.write($0) }
        votes = DiskPatience { log.write($0) }
    }

    /// What this node waits for, in words for people; nil while its disk takes everything.
    var trouble: String? {
        guard let refusal = chain.refusal?.description ?? votes.refusal?.description else { return nil }
        return "\(NodeCondition.waitingPrefix)\(refusal) The node will resume automatically."
    }

    /// Nothing is waited for any more.
    func end() {
        chain.end()
        votes.end()
    }
}

extension Logger {
    fileprivate func write(_ refusal: (any DiskFailure)?) {
        if let refusal {
            error("blocks and votes are paused until the disk is writable: \(refusal)")
        } else {
            notice("the disk is writable again: resuming")
        }
    }
}
