package import Chain
import Consensus
import Coordination
package import Primitives

/// What a client may be told about its confirmed overrides.
package enum OverrideStatus: Hashable, Sendable {
    /// A block that is under way may have a later addition to the same balance or clock.
    case contested
    case effective
    /// A block has applied such an addition first, so the value that the client has set is void.
    case overtaken
}

// One client sets a balance or the clock while another adds to it through another node. A later value hides a void one,
// but a later addition does not, so the first call must fail.
extension Node {
    /// - Parameter height: This node's head when it took the entries.
    /// - Precondition: Every quorum has a validator that has confirmed them.
    package func status(of entries: [Override], pendingAt height: Height) -> OverrideStatus {
        if entries.contains(where: { overrides.isOvertaken($0, pendingAt: height) }) { return .overtaken }
        return heightUnderWay > tail.height && overrides.isContested(entries) ? .contested : .effective
    }

    /// A validator that has confirmed a value votes for no new block that would make it void by an addition.
    func objection(toAdditionsIn candidate: QBFT.Candidate) -> String? {
        guard !candidate.isReproposal else { return nil }
        return overrides.firstOvertaken(by: candidate.block.extension.cheats.overrides).map { _ in
            "it adds to a value that an earlier cheat code sets, and lacks that cheat code"
        }
    }
}
