import Chain
import Consensus
import FaultProofs
import Primitives
import Ranger

// Every node checks every signed proposal that reaches it, whether or not consensus has a use for it.

extension Node {
    /// The proposals and proofs that this node is still checking.
    public var pendingEvidenceCount: Int { suspects.count(through: tail.height) + ranger.desk.verifyingCount }

    mutating func suspect(_ proposal: Proposal, from number: PeerNumber?) {
        let (signed, vote): (SignedVote, Vote) = (proposal.vote, proposal.vote.vote)
        guard vote.kind == .proposal, vote.height > 0, proposal.block.hash == vote.block, isRanger || !vote.isDrill,
            ranger.archive.covers(vote.height, head: followedHeight), !suspects.knows(signed)
        else { return }
        // Another node must not use up the signer's quota, or hide the real body, with a body of its own.
        let isFromSigner: Bool = number.flatMap { table[$0]?.address } == signed.validator
        guard isFromSigner || vote.content == proposal.block.contentHash || vote.isDrill && proposal.block.isWhole,
            (try? verifiedByCouncil(signed)) != nil
        else { return }
        suspects.add(proposal)
    }

    mutating func examineSuspects(includingCandidates: Bool = false) {
        guard !suspects.isEmpty, runState.isRunning else { return }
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
            emit(
                .examine(
                    ExaminationRequest(
                        proposal: proposal, council: councils.council(at: vote.height),
                        isKnown: isSealed || buffer.executedBlock(vote.block) != nil)))
        }
    }

    mutating func examined(_ proposal: Proposal, _ result: ExaminationResult) {
        suspects.finish(proposal.vote)
        switch result {
        case .valid: break
        case .invalid(let why, let proof):
            investigations.record(
                BadBlocks.Entry(proposal.block, hash: proposal.block.hash, why: why, proposal: proposal.vote))
            if let proof { verifyOwn(proof) }
        case .unreadable(let reason):
            note(.blockRefused(height: proposal.vote.vote.height, why: "cannot be checked: \(reason)"))
        }
    }
}
