import Chain
import Consensus
import Crypto
import FaultProofs
import Primitives
import Ranger
import Validation

extension Node {
    /// Consensus has seen two votes that contradict each other.
    mutating func report(_ conflict: Conflict) {
        note(.conflict(conflict))
        if let proof = proveContradiction(conflict.first, conflict.second) { verifyOwn(proof) }
    }

    /// Our own findings are verified like anybody's before a word is said.
    mutating func verifyOwn(_ proof: FaultProof) {
        let proof = proof.inEra(of: eras.recovery(at: proof.height))
        guard !comesEarly(proof, from: nil), ranger.desk.admit(proof.id, isOwn: true) == .verify else { return }
        emit(.verify(proof, from: nil))
    }

    // MARK: Refused proposals

    /// Somebody refused this signed proposal; if its block is invalid, the signature is the evidence.
    mutating func suspect(_ proposal: Proposal) {
        let vote = proposal.vote.vote
        if isUnjustified(proposal) { return }
        guard proposal.block.hash == vote.block, proposal.block.header.number == vote.height,
            vote.height > tail.height, !isFrozen, investigations.addSuspect(proposal)
        else { return }
        executeSuspects()
    }

    /// Whether its author had no right to make it, by what he signed himself; then he is accused.
    private mutating func isUnjustified(_ proposal: Proposal) -> Bool {
        guard
            let proof = proveUnjustified(
                proposal.vote, of: proposal.block, because: proposal.justification, on: settings.chain,
                councils: councils, scheme: scheme)
        else { return false }
        verifyOwn(proof)
        return true
    }

    mutating func executeSuspects() {
        for proposal in investigations.takeSuspects(at: tail.height + 1) {
            // Now its council is known for certain.
            if mayCouncilChange, isUnjustified(proposal) { continue }
            let vote = proposal.vote.vote
            let isReproposal = vote.round > 0
            emit(
                .validate(
                    ValidationRequest(
                        block: proposal.block, ancestry: ancestry,
                        bound: isReproposal ? .reproposed(vote.round) : .proposedFresh(vote.round),
                        purpose: .suspect(proposal.vote), senders: senders(of: proposal.block),
                        accusation: .proposed(proposal.vote))))
            investigations.beginExecuting(proposal)
        }
    }

    mutating func suspectValidated(_ vote: SignedVote, _ outcome: ValidationOutcome) {
        let block = investigations.endExecuting(vote.vote)
        switch outcome {
        case .invalid(let fault, let proof):
            if let block {
                investigations.record(.init(block, hash: vote.vote.block, why: fault.description, proposal: vote))
            }
            if let proof { verifyOwn(proof) }
        case .valid: suspectIsValid(vote)
        case .unreadable(let reason): note(.blockRefused(height: vote.vote.height, why: "cannot be checked: \(reason)"))
        case .stale: break
        }
    }

    /// The block is in order; what remains is a proposer out of turn.
    private mutating func suspectIsValid(_ vote: SignedVote) {
        let proposer = committee(at: vote.vote.height, parent: tail.hash)
            .proposer(height: vote.vote.height, round: vote.vote.round)
        guard proposer.address != vote.validator else { return }
        note(.blockRefused(height: vote.vote.height, why: "proposed out of turn by \(vote.validator)"))
    }

    mutating func validated(_ purpose: ValidationPurpose, block: Hash32, _ outcome: ValidationOutcome) {
        switch purpose {
        case .candidate: candidateValidated(block, outcome)
        case .sealed(let certificate): sealedValidated(certificate, outcome)
        case .suspect(let vote): suspectValidated(vote, outcome)
        }
    }

    // MARK: Proofs

    /// A proof from a peer: verified before it is believed or repeated.
    mutating func receive(_ proof: FaultProof, from number: PeerNumber) {
        guard !comesEarly(proof, from: number) else { return }
        switch ranger.desk.admit(proof.id) {
        case .verify: emit(.verify(proof, from: number))
        case .known, .tooMany: break
        case .refusedBefore:
            if isJudgeable(proof) { penalise(number, because: "sent an invalid fault proof again") }
        }
    }

    /// Whether this node knows by whom the proof has to be judged: of an era that the chain has left, it may have
    /// forgotten who came into the council.
    private func isJudgeable(_ proof: FaultProof) -> Bool {
        !mayCouncilChange || proof.recovery == eras.recovery(at: proof.height)
    }

    mutating func verified(_ proof: FaultProof, from number: PeerNumber?, _ outcome: ProofOutcome) {
        switch outcome {
        case .proven(let fault):
            guard ranger.desk.accept(proof.id, showing: fault) else { return }
            note(.fault(id: proof.id, fault))
            emit(.record(proof, fault, isOwn: number == nil))
            if number == nil, mayBeStolen(fault) {
                proofQueue.embargo(proof, showing: fault, forBlocks: findSecrecy)
            } else {
                tell(proof, showing: fault, except: number)
            }
            heed(proof.id, fault, of: proof, from: number)
        case .refused(let why):
            ranger.desk.refuse(proof.id)
            note(.proofRefused(id: proof.id, why: why))
            if let number, isJudgeable(proof) { penalise(number, because: "sent an invalid fault proof: \(why)") }
        }
    }

    private mutating func tell(_ proof: FaultProof, showing fault: ProvenFault, except number: PeerNumber?) {
        proofQueue.publish(proof, showing: fault)
        send(.fault(proof), to: table.numbers.filter { $0 != number })
    }

    private func mayBeStolen(_ fault: ProvenFault) -> Bool { settings.chain.rules.economy != nil && !fault.isSealed }

    /// Takes up what it knew before it was started. What it may have told nobody yet stays secret for as long again.
    mutating func recall(_ proofs: [(proof: FaultProof, fault: ProvenFault)]) {
        for (proof, fault) in proofs {
            if mayBeStolen(fault), proof.height + findSecrecy >= tail.height {
                proofQueue.embargo(proof, showing: fault, forBlocks: findSecrecy)
            } else {
                proofQueue.publish(proof, showing: fault)
            }
        }
    }

    /// Where finds are paid for, the chain has the hash of one before others hear of the proof: else whoever only listens
    /// would be as quick as the finder. Liars may propose in a row and leave the hash out, but not for longer than there
    /// can be of them. What a quorum has sealed is told at once, for everybody must stop there.
    private var findSecrecy: Height {
        Height(committee(at: tail.height + 1, parent: tail.hash).faultTolerance) + 2
    }

    /// Tells of what was kept back for long enough. Blocks that it only catches up with do not count: nothing that it
    /// sends can be in them.
    mutating func tellFinds() {
        guard sync.next == nil else { return }
        for (proof, fault) in proofQueue.countBlock() { tell(proof, showing: fault, except: nil) }
    }
}
