import FaultProofs
package import Incidents
package import Primitives
import Ranger

/// The options of `recover`.
package struct RecoveryRequest: Sendable {
    /// Whether the signers of the fault stay in the council.
    package let keepsValidators: Bool
    /// The validators that the user has given up. They leave the council in any case.
    package let lost: [Address]
    /// The name of the node whose branch of a fork is kept.
    package let preferred: String?

    package init(keepsValidators: Bool = false, lost: [Address] = [], preferred: String? = nil) {
        self.keepsValidators = keepsValidators
        self.lost = lost
        self.preferred = preferred
    }

    /// Whether the plan depends on `RecoveryFacts.proofs`, which can take long to fetch and verify.
    package func needsProofs(in diagnosis: Diagnosis) -> Bool {
        diagnosis.stop.map { $0.report.cause == .fork || !keepsValidators } ?? !lost.isEmpty
    }
}

/// All that a `RecoveryPlan` knows about a network. The launcher reads it from processes, and the simulator from its machines.
package struct RecoveryFacts: Sendable {
    package let diagnosis: Diagnosis
    /// The verified proofs of the nodes of the present era.
    package var proofs: [FaultReport] = []
    /// The leader's block at each of the `accusedHeights`.
    package var blocks: [Height: Hash32] = [:]
    /// By node, the council after its head. After a fork, its status has the council after the last common block.
    package var headCouncils: [Address: [Address]] = [:]
    /// Whether a partition runs colluders on both of its sides.
    package var hasTwins: Bool = false
    /// A child chain or a service, which acts on this chain's blocks outside of it.
    package var follower: String?
    /// Whether the nodes are asked through one of them, which can forge or withhold the others' responses.
    package var isRelayed: Bool = false

    package init(_ diagnosis: Diagnosis) { self.diagnosis = diagnosis }

    /// The heights at which a block of the chain may be invalid although no node has halted.
    package var accusedHeights: [Height] { diagnosis.stop == nil ? accusations.map(\.height).distinct : [] }

    /// Whether waiting would add no proof that the request needs. A node halts before it has built its proof.
    package func isComplete(for request: RecoveryRequest) -> Bool {
        guard !diagnosis.isProvingFork else { return false }
        return request.keepsValidators || !diagnosis.isProvingSigners && ChainFault(self)?.unproven.isEmpty != false
    }

    /// The open proofs against a block, whether or not they show that it was sealed.
    var accusations: [FaultReport] {
        proofs.filter { !$0.isDiscarded && [.header, .body, .execution].contains($0.kind) }
    }

    /// The same validators in the survey's order, followed by those that it lacks.
    func ordered(_ validators: [Address]) -> [Address] {
        (diagnosis.survey.nodes.map(\.address).filter(validators.contains) + validators).distinct
    }

    /// A validator that an outdated roster lacks goes by its address.
    func names(of validators: [Address]) -> [String] {
        validators.map { address in diagnosis.survey.nodes.first { $0.address == address }?.name ?? address.hex }
    }
}
