public import Chain
import Primitives

/// Where the verifier of a proof has taken the council from.
public enum CouncilSource: String, Sendable {
    case genesis
    /// Sealed changes, starting from the genesis.
    case history
    /// The proof's own record, which nobody has signed.
    case recoveryRecord
}

extension ProvenFault {
    public var councilSource: CouncilSource {
        guard let recovery else { return history.steps.isEmpty ? .genesis : .history }
        return height > recovery.height ? .recoveryRecord : .genesis
    }

    /// Whether the genesis shows that the guilty are validators, directly or through sealed changes. A fork that
    /// convicts nobody needs a council that does not come from the proof.
    public func isVouchedFor(by genesis: Genesis) -> Bool {
        councilSource != .recoveryRecord || (!guilty.isEmpty && guilty.allSatisfy { genesis.council.member($0) != nil })
    }
}
