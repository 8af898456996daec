import EthereumChain
import NodeAPI
import Primitives
import Storage

// A wrong genesis or profile can make an honest block look wrong. A later run under other rules judges it again.
extension Follower {
    /// Whether an earlier run has continued past a block that must be judged again.
    func hasStoredUnconfirmedBlock() throws(StorageError) -> Bool {
        // The genesis hash of a Firetower network covers its rules.
        if audit is CouncilAudit { return false }
        for finding in options.unconfirmed
        where finding.height > network.start && finding.height <= options.last ?? .max {
            if try store.hash(at: finding.height) == finding.block { return true }
        }
        return false
    }

    /// Returns to the first block, because only the validators of the last one are stored, and those may be wrong too.
    func restart() async throws(Setback) {
        // The stored blocks are the only evidence that a node has changed its history since.
        let hasOtherHistory: Bool = try await compareHistory(with: source)
        isRestartDue = false
        guard !hasOtherHistory else { return }
        announceRollback(to: network.start, as: FollowEvent.restarted)
        // An audit reads no note until the store has a block of its own.
        audit = try onDisk { () throws(StorageError) in
            try store.rollBack(to: network.start, beginning: nil, with: [])
            return try network.audit(keeping: store)
        }
    }

    /// Call it once the audit has taken `block`, and has reported all that is wrong with it.
    func withdrawFindings(about block: PreparedBlock) {
        for finding in unconfirmed.removeValue(forKey: block.block.hash) ?? [] {
            // Above an invalid block, only seals are verified.
            if finding.kind == .seals || !audit.isStopped { tell(.withdrawn(finding)) }
        }
    }
}
