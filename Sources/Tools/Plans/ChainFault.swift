import FaultProofs
import Incidents
package import Primitives
import Ranger

/// The lowest invalid block or fork of the present era, and who has signed it.
package struct ChainFault: Sendable {
    /// Such as "block 42 was sealed, but its balances do not follow from its transactions".
    package let reason: String
    package let lastGood: Height
    /// In the survey's order.
    package let signers: [Address]
    package let signerNames: [String]
    let isFork: Bool
    /// The lowest invalid block on a branch of the fork.
    let invalidHeight: Height?
    /// The signers that only the word of a relaying node accuses.
    let unproven: [Address]
    let council: [Address]

    /// Nil if no node has halted, and none has a proof against a block of its chain.
    init?(_ facts: RecoveryFacts) {
        guard let (stop, witness) = facts.diagnosis.stop else { return nil }
        let isFork: Bool = stop.cause == .fork
        // The report of a fork names only those who have sealed both branches.
        let invalid: [FaultReport] = isFork ? facts.proofs.filter(\.refutesSealedBlock) : []
        let accused: [Address] = stop.signers + invalid.flatMap(\.guilty)
        let convicted: [Address] = facts.proofs.filter {
            $0.height > stop.lastGoodHeight && !$0.isDiscarded && ($0.isSealed || isFork && $0.kind == .pair)
        }.flatMap(\.guilty)
        self.isFork = isFork
        invalidHeight = invalid.map(\.height).min()
        reason = stop.reason + (invalidHeight.map { ", and block \($0) is proven invalid" } ?? "")
        lastGood = stop.lastGoodHeight
        signers = facts.ordered(accused)
        signerNames = facts.names(of: signers)
        unproven = facts.isRelayed ? signers.filter { !convicted.contains($0) } : []
        council = witness.status?.council ?? []
    }

    /// - Parameter command: Turns arguments into a command that the user can paste.
    package func advice(command: (String) -> String) -> String {
        let start: String = "To roll back to block \(lastGood)"
        let keep: String = command("recover --keep-validators")
        guard !council.allSatisfy(signers.contains) else {
            return "\(start), run \(keep). All validators are guilty, so none can be removed."
        }
        guard !signers.isEmpty else { return "\(start), run \(command("recover"))." }
        let branch: String =
            isFork ? "\nTo keep one of the branches that \(command("conflicts")) shows, add --prefer NODE." : ""
        return "\(start) and remove \(signerNames.enumeration) from the council, run \(command("recover")).\n"
            + "To roll back and keep all validators, run \(keep)." + branch
    }
}
