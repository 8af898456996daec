public import Chain
public import Crypto
import Primitives

/// Where the verifier of a proof has taken the council from.
public enum CouncilSource: String, Sendable {
    case genesis
    /// Sealed changes, starting from the genesis.
    case history
    /// The proof's own record. Only a `RecoveryAuthority` shows that the chain has had it.
    case recoveryRecord
}

extension ProvenFault {
    public var councilSource: CouncilSource {
        guard let recovery else { return history.steps.isEmpty ? .genesis : .history }
        return height > recovery.height ? .recoveryRecord : .genesis
    }

    /// Whether the genesis shows that the guilty are validators: directly, through sealed changes, or through the
    /// `authority` of the proof's record. A fork that convicts nobody needs one of the last two.
    public func isVouchedFor(by genesis: Genesis, authority: RecoveryAuthority, scheme: some SignatureScheme) -> Bool {
        guard councilSource == .recoveryRecord, let recovery else { return true }
        return (!guilty.isEmpty && guilty.allSatisfy { genesis.council.member($0) != nil })
            || authority.authorizes(recovery, on: genesis, scheme: scheme)
    }
}
