package import Health
import Primitives

extension HealthFinding.Code {
    package static let proofUnclaimed = Self("proof.unclaimed")
}

/// A proven fault for which a guilty validator has not been slashed yet.
package struct UnclaimedProof: Sendable {
    package static let checkName = "proofs"
    /// A ranger that did not find the fault itself waits four claim delays, and then needs one more.
    private static let claimDelaysMax: UInt64 = 6
    /// For the transactions of the claim, which may have to be replaced.
    private static let extraBlocksMax: UInt64 = 30
    /// Blocks can come faster than a ranger acts.
    private static let secondsMax: UInt64 = 15

    private let id: String
    private let height, blocks, seconds: UInt64

    /// - Parameters:
    ///   - id: The proof's id, as `faults show` accepts it.
    ///   - age: Since the fault became known, or since the last rollback if that was later.
    package init(id: String, height: UInt64, age: (blocks: UInt64, seconds: UInt64)) {
        (self.id, self.height, blocks, seconds) = (id, height, age.blocks, age.seconds)
    }

    /// A notice while the claim may still be in progress.
    package func finding(claimDelay: UInt64) -> HealthFinding {
        let subject = "proof \(id)"
        guard blocks > Self.claimDelaysMax * claimDelay + Self.extraBlocksMax, seconds > Self.secondsMax else {
            return HealthFinding(
                .proofUnclaimed, .notice, subject: subject, "the fault in block \(height) has not been slashed yet")
        }
        return HealthFinding(
            .proofUnclaimed, .warning, subject: subject,
            "a validator that is guilty of the fault in block \(height) still has its stake after "
                + blocks.counted("block"),
            advice: "Check that a ranger runs and can pay for the claim. See `firetower faults show \(id)`.")
    }
}
