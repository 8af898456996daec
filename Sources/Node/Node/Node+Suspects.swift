import Chain
package import Consensus
import FaultProofs
import Primitives
import Ranger

// Every node checks every signed proposal that reaches it, whether or not consensus has a use for it.

extension Node {
    /// The proposals and proofs that this node is still checking.
    public var pendingEvidenceCount: Int {
        suspects.count(through: tail.height) + ranger.desk.verifyingCount + forks.searches.count
            + (hasUnaccusedSealers ? 1 : 0)
    }

    mutating func suspect(_ proposal: Proposal, from number: PeerNumber?) {
        let signed: SignedVote = proposal.vote
        guard isRanger || !signed.vote.isDrill, ranger.archive.covers(signed.vote.height, head: followedHeight),
            !suspects.knows(signed),
            isAuthentic(proposal, from: number), (try? verifiedByCouncil(signed)) != nil
        else { return }
        suspects.add(proposal)
    }

    /// Another node must not use up the signer's quota, or hide the real body, with a body of its own.
    func isAuthentic(_ proposal: Proposal, from number: PeerNumber?) -> Bool {
        let vote: Vote = proposal.vote.vote
        guard vote.kind == .proposal, vote.height > 0, proposal.block.hash == vote.block else { return false }
        return number.flatMap { table[$0]?.address } == proposal.vote.validator
            || vote.content == proposal.block.contentHash || vote.isDrill && proposal.block.isWhole
    }

    mutating func examineSuspects(includingCandidates: Bool = false) {
        guard runState.isRunning else { return }
        examineSuspectsOfPreviousEra()
        guard !suspects.isEmpty else { return }
        // A validator that is catching up is about to learn which proposals were sealed.
        let height: Height = takesPart && isCatchingUp && !includingCandidates ? tail.height : tail.height + 1
        for proposal in suspects.beginExamining(through: height, includingCandidates: includingCandidates) {
            let vote: Vote = proposal.vote.vote
            if let proof = proveUnjustified(
                proposal.vote, of: proposal.block, because: proposal.justification, on: settings.chain,
                councils: councils, scheme: scheme)
            {
                verifyOwn(proof)
            }
            let isSealed: Bool = vote.height <= tail.height && ranger.seals[vote.height]?.hash == vote.block
            emit(.examine(examination(of: proposal, isKnown: isSealed || buffer.executedBlock(vote.block) != nil)))
        }
    }

    /// - Parameter isKnown: Whether this node has validated a block with that hash.
    package func examination(of proposal: Proposal, isKnown: Bool) -> ExaminationRequest {
        ExaminationRequest(
            proposal: proposal, council: councils.council(at: proposal.vote.vote.height), isKnown: isKnown, eras: eras)
    }

    mutating func examined(_ proposal: Proposal, _ result: ExaminationResult) {
        let isCurrent: Bool = suspects.knows(proposal.vote)
        if isCurrent { suspects.finish(proposal.vote) }
        previousEra?.suspects.finish(proposal.vote)
        switch result {
        case .valid: break
        case .invalid(let why, let proof):
            investigations.record(
                BadBlocks.Entry(proposal.block, hash: proposal.block.hash, why: why, proposal: proposal.vote))
            if let proof { isCurrent ? verifyOwn(proof) : verifyInPreviousEra(proof) }
        case .unreadable(let reason):
            note(.blockRefused(height: proposal.vote.vote.height, why: "cannot be checked: \(reason)"))
        }
    }
}
