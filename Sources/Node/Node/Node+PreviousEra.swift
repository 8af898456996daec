import Chain
import Consensus
import Crypto
import FaultProofs
import Primitives
import Ranger

/// The evidence of the era before the last rollback. Its messages can still be on their way.
struct PreviousEra: Sendable {
    let eras: Eras
    let councils: ProvenCouncils
    let head: Height
    /// The last block that both eras have.
    let shared: Height
    var archive: VoteArchive
    var suspects: SuspectProposals
}

extension Node {
    /// Takes the evidence from a message that consensus ignores because of a rollback.
    mutating func collectEvidence(in message: Message, from peer: Peer) {
        guard isOfOurEra(peer) || peer.era == previousEra?.eras.identity.genesis else { return }
        var (votes, proposal): ([SignedVote], Proposal?) = ([], nil)
        switch message {
        case .vote(let vote): votes = [vote]
        case .votes(let relayed): votes = relayed
        case .roundChange(let change): votes = [change.vote] + ConsensusMessage.roundChange(change).carriedVotes
        case .proposal(let found): (votes, proposal) = ([found.vote] + found.roundChanges + found.prepares, found)
        default: return
        }
        let (theirs, ours): (Eras?, Eras) = (isOfOurEra(peer) ? eras : previousEra?.eras, eras)
        func isShared(_ signed: SignedVote) -> Bool {
            theirs?.identity(at: signed.vote.height) == ours.identity(at: signed.vote.height)
        }
        archiveGenuine(votes.filter(isShared))
        for signed in votes where !isShared(signed) { archiveInPreviousEra(signed) }
        guard let proposal else { return }
        if isShared(proposal.vote) {
            suspect(proposal, from: peer.number)
        } else if isAuthentic(proposal, from: peer.number), previousEra?.suspects.knows(proposal.vote) == false,
            previousEra?.verified(proposal.vote, scheme) != nil
        {
            previousEra?.suspects.add(proposal)
        }
        examineSuspects()
    }

    private mutating func archiveInPreviousEra(_ signed: SignedVote) {
        guard let head = previousEra?.head, previousEra?.archive.contains(signed) == false,
            let verified = previousEra?.verified(signed, scheme)
        else { return }
        for proof in previousEra?.archive.add(verified, head: head).proofs ?? [] { verifyInPreviousEra(proof) }
    }

    /// The parents of higher proposals were discarded with their state.
    mutating func examineSuspectsOfPreviousEra() {
        guard previousEra?.suspects.isEmpty == false, let era = previousEra else { return }
        for proposal in previousEra?.suspects.beginExamining(through: era.shared + 1, includingCandidates: true) ?? [] {
            let council: Council = era.councils.council(at: proposal.vote.vote.height)
            emit(.examine(ExaminationRequest(proposal: proposal, council: council, isKnown: false, eras: era.eras)))
        }
    }

    mutating func verifyInPreviousEra(_ proof: FaultProof) {
        guard let era = previousEra else { return }
        let proof: FaultProof = proof.inEra(of: era.eras.recovery(at: proof.height))
        guard ranger.desk.admit(proof.id, isOwn: true) == .verify else { return }
        emit(
            .verify(proof, from: nil, history: era.councils.inEra(of: proof.recovery).history.leading(to: proof.height))
        )
    }
}

extension PreviousEra {
    fileprivate func verified(_ signed: SignedVote, _ scheme: some SignatureScheme) -> Verified<SignedVote>? {
        let height: Height = signed.vote.height
        guard archive.covers(height, head: head), !signed.vote.isDrill else { return nil }
        return try? Verified(
            checking: signed, committee: councils.council(at: height).whole, chain: eras.identity(at: height),
            scheme: scheme)
    }
}
