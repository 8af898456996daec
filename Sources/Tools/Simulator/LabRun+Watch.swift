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
        readNotices()
        for (place, name) in scenario.nodeNames.enumerated() {
            let index = indices[place]
            guard world.machines[index].isOn, !world.paused.contains(index) else { continue }
            readBlocks(place, name, index)
            readFlags(place, name, index)
            if let node = world.machines[index].node, node.isRanger { seen.tell(node.conduct) }
            readInjections(place, index)
            for oracle in [Observations.Oracle.blocks, .flags, .scores, .notices] {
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
            seen.tell(Observations.Flag(ProofSummary(id, fault), heldBy: name, at: seen.now))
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

    private mutating func readNotices() {
        for (machine, sign) in world.notices ?? [] {
            guard let place = indices.firstIndex(of: machine) else { continue }
            progress[place].notices.append(sign)
            seen.tell(sign, at: scenario.nodeNames[place])
        }
        world.notices = []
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
