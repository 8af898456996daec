import Chain
import Consensus
import Crypto
package import FaultProofs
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

    mutating func validated(_ purpose: ValidationPurpose, block: Hash32, _ outcome: ValidationOutcome) {
        switch purpose {
        case .candidate: candidateValidated(block, outcome)
        case .sealed(let certificate): sealedValidated(certificate, outcome)
        }
    }

    // MARK: Proofs

    /// A proof from a peer: verified before it is believed or repeated.
    mutating func receive(_ proof: FaultProof, history: CouncilHistory? = nil, from number: PeerNumber) {
        // A node that has stopped at a fault will not learn of later councils from its own chain.
        guard isFrozen && history != nil || !comesEarly(proof, from: number) else { return }
        switch ranger.desk.admit(proof.id) {
        case .verify: emit(.verify(proof, from: number, history: isJudgeable(proof) ? nil : history))
        case .known, .tooMany: break
        case .refusedBefore: rejectReport(from: number, because: "sent an invalid fault proof again")
        }
    }

    /// Whether this node knows by whom the proof has to be judged: of an era that the chain has left, it may have
    /// forgotten who came into the council.
    package func isJudgeable(_ proof: FaultProof) -> Bool {
        !mayCouncilChange || proof.recovery == eras.recovery(at: proof.height) && proof.height <= followedHeight + 1
    }

    /// Whether the proof's council is not known yet. The host verifies by the councils of sealed and executed blocks.
    package func isEarly(_ proof: FaultProof) -> Bool {
        mayCouncilChange && proof.height > followedHeight + 1 && proof.recovery == eras.latest
    }

    mutating func verified(_ proof: FaultProof, from number: PeerNumber?, _ outcome: ProofOutcome) {
        switch outcome {
        case .proven(let fault):
            // Its sender is not penalized, because it may know a recovery that this node lacks.
            guard number == nil || hasHadEra(of: fault) else { return ranger.desk.setAside(proof.id) }
            let entry: ProofRetention.Entry = entry(for: proof.id, fault, bytes: proof.rlp.count)
            guard
                let dropped = ranger.desk.accept(
                    entry, haltsChain: eras.halts(at:))
            else { return }
            note(.fault(id: proof.id, fault))
            emit(.record(proof, fault, isOwn: number == nil))
            for old in dropped {
                proofQueue.remove(old.id)
                emit(.dropProof(old.id))
            }
            if number == nil, mayBeStolen(fault) {
                proofQueue.embargo(proof, showing: fault, forBlocks: findSecrecy)
            } else {
                tell(proof, showing: fault, except: number)
            }
            heed(proof.id, fault, of: proof, from: number == .rpcClient ? nil : number)
            keepRecord(of: proof, dropping: dropped.map(\.fault))
            accuseFurtherSealers()
        case .refused(let why):
            ranger.desk.refuse(proof.id, isFinal: isJudgeable(proof))
            note(.proofRefused(id: proof.id, why: why))
            if let number, isJudgeable(proof) {
                rejectReport(from: number, because: "sent an invalid fault proof: \(why)")
            }
        }
    }

    private mutating func rejectReport(from number: PeerNumber, because reason: String) {
        if let peer = table[number] { note(.falseReport(from: peer.address)) }
        penalise(number, because: reason)
    }

    mutating func restoreFaults(from memory: NodeMemory) {
        let sizes: [Hash32: Int] = Dictionary(memory.proofs.map { ($0.proof.id, $0.proof.rlp.count) }) { first, _ in
            first
        }
        let entries: [ProofRetention.Entry] = memory.faults.map { id, fault in
            var entry: ProofRetention.Entry = entry(for: id, fault, bytes: sizes[id] ?? 0)
            entry.isPinned = memory.pinnedProofs.contains(id)
            return entry
        }
        ranger.desk = FaultDesk(ProofRetention(entries, keepsClaims: settings.chain.rules.economy != nil))
    }

    private func entry(for id: Hash32, _ fault: ProvenFault, bytes: Int) -> ProofRetention.Entry {
        .init(
            id, fault, bytes: bytes, validator: fault.guilty.first { councils.hasSeated($0, in: 0...Height.max) },
            isOfKnownEra: fault.recovery == nil || eras.decisions.contains { $0.recovery == fault.recovery })
    }

    private mutating func tell(_ proof: FaultProof, showing fault: ProvenFault, except number: PeerNumber?) {
        proofQueue.published.add(proof, showing: fault)
        // Peers may need the history for a proof of another era, and get that on request.
        if isOfOurEra(fault) { send(.fault(proof), to: table.numbers.filter { $0 != number }) }
    }

    private func mayBeStolen(_ fault: ProvenFault) -> Bool { settings.chain.rules.economy != nil && !fault.isSealed }

    /// Takes up what it knew before it was started. What it may have told nobody yet stays secret for as long again.
    mutating func recall(_ proofs: [(proof: FaultProof, fault: ProvenFault)]) {
        for (proof, fault) in proofs {
            if mayBeStolen(fault), proof.height + findSecrecy >= tail.height {
                proofQueue.embargo(proof, showing: fault, forBlocks: findSecrecy)
            } else {
                proofQueue.published.add(proof, showing: fault)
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
