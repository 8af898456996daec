import Chain
import Consensus
import FaultProofs
import Incidents
import Lab
import Misconduct
import Node
import Primitives
import Ranger

// What is read off the simulated network, as a watch reads it off processes.
extension LabRun {
    mutating func observe() {
        readNotes()
        for (place, name) in scenario.nodeNames.enumerated() {
            let index = indices[place]
            guard world.machines[index].isOn, !world.paused.contains(index) else { continue }
            readBlocks(place, name, index)
            readFlags(place, name, index)
            readNode(place, name, index)
            readInjections(place, index)
            for oracle in [Observations.Oracle.blocks, .flags, .scores, .rejections, .notices] {
                seen.tellReading(of: oracle, at: name)
            }
        }
    }

    // MARK: Blocks

    private mutating func readBlocks(_ place: Int, _ name: String, _ index: Int) {
        let disk = world.machines[index].disk
        progress[place].blocks = min(progress[place].blocks, disk.blocks.count)
        // As over JSON-RPC, the blocks that a halted node only follows do not count.
        for block in disk.blocks.dropFirst(progress[place].blocks) {
            seen.tell(
                Observations.Block(
                    node: name, at: seen.now, height: block.block.number, hash: block.block.hash,
                    round: block.certificate.round, sealers: block.certificate.signers))
        }
        progress[place].blocks = disk.blocks.count
    }

    // MARK: Flags

    private mutating func readFlags(_ place: Int, _ name: String, _ index: Int) {
        let faults = world.machines[index].disk.faults
        let total: Int = faults.count + world.machines[index].disk.droppedFaults
        for (id, fault) in faults.suffix(max(0, total - progress[place].faults)) {
            var flag: Observations.Flag = Observations.Flag(
                node: name, at: seen.now, id: id, kind: fault.kind.name, rule: fault.rule, height: fault.height,
                block: fault.block, guilty: fault.guilty)
            flag.era = fault.era
            seen.tell(flag)
            check(id, of: fault, at: index)
        }
        progress[place].faults = total
    }

    private mutating func check(_ id: Hash32, of fault: ProvenFault, at index: Int) {
        guard let proof = world.proofs[id], !seen.proofs.contains(where: { $0.id == id }) else { return }
        let outcome: ProofOutcome = .init(
            of: proof, history: fault.history, on: world.spec(of: index), councils: nil, scheme: SimulatedScheme())
        let refusal: String? = if case .refused(let reason) = outcome { reason } else { nil }
        seen.tell(Observations.Proof(id: id, byteCount: proof.rlp.count, verifying: nil, refusal: refusal))
    }

    // MARK: What nodes say

    private mutating func readNode(_ place: Int, _ name: String, _ index: Int) {
        guard let node = world.machines[index].node else { return }
        seen.tell(
            Observations.Rejections(
                node: name, at: seen.now, reports: node.ranger.desk.refusedCount, peers: progress[place].penalties))
        if node.isRanger { seen.tell(node.scores, of: name) }

        if node.halted != nil || node.standstill != nil {
            seen.tell(Observations.Notice(node: name, at: seen.now, notice: .stoppedFollowing))
        }
        if let rejection = node.ranger.rejections.last, rejection != progress[place].rejection {
            progress[place].rejection = rejection
            seen.tell(Observations.Notice(node: name, at: seen.now, notice: .tooFewSeals, about: rejection.from))
        }
        if torn.contains(index) {
            torn.removeAll { $0 == index }
            seen.tell(Observations.Notice(node: name, at: seen.now, notice: .voteLogRepaired))
        }
    }

    private mutating func readNotes() {
        for entry in world.notes.dropFirst(notesRead) {
            guard let place = indices.firstIndex(of: entry.machine) else { continue }
            switch entry.note {
            case .peerPenalised(let peer, _):
                progress[place].penalties += 1
                seen.tell(
                    Observations.Notice(
                        node: scenario.nodeNames[place], at: seen.now, notice: .peerDropped, about: peer))
            case .proposalRefused(_, _, let proposer, _):
                seen.tell(
                    Observations.Notice(
                        node: scenario.nodeNames[place], at: seen.now, notice: .proposalRefused, about: proposer))
            case .blobs(let note): seen.tell(notice(of: note, at: scenario.nodeNames[place]))
            default: break
            }
        }
        notesRead = world.notes.count
    }

    private func notice(of note: BlobNote, at name: String) -> Observations.Notice {
        switch note {
        case .rejected(let sender, let block):
            .init(node: name, at: seen.now, notice: .blobRejected, about: sender, block: block)
        case .unavailable(_, let block): .init(node: name, at: seen.now, notice: .blobUnavailable, block: block)
        case .arrived(_, let block): .init(node: name, at: seen.now, notice: .blobArrived, block: block)
        }
    }

    // MARK: Injections

    private mutating func readInjections(_ place: Int, _ index: Int) {
        guard let byzantine = world.machines[index].byzantine, case let node = byzantine.node else { return }
        if case let records = byzantine.injectionRecords, records != progress[place].records {
            progress[place].records = records
            seen.tell(records, of: node.address)
        }
        guard seen.acts.contains(where: \.isUnplaced) else { return }
        seen.tellProgress(to: node.followedHead, round: nil)
        // A round has begun for a validator that has its proposal or has left the one before.
        if !node.isRanger, case let summary = node.consensus.summary, summary.round > 0 || summary.proposed != nil {
            seen.tellProgress(to: summary.height, round: summary.round)
        }
    }
}
