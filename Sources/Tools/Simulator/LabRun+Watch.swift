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
    /// Looks at the nodes that have handled an event since the last time.
    mutating func observe() {
        if world.notices?.isEmpty == false { readNotices() }
        for place in indices.indices where world.hasNews[indices[place]] {
            let (index, name): (Int, String) = (indices[place], names[place])
            guard world.machines[index].isOn, !world.paused.contains(index) else { continue }
            world.hasNews[index] = false
            readBlocks(place, name, index)
            readFaults(place, name, index)
            if readsConduct, let node = world.machines[index].node, node.isRanger { seen.tell(node.conduct) }
            if world.followsRecords { readInjections(place, index) }
        }
    }

    /// A running node without news has shown all that it has.
    mutating func tellReadings() {
        for (name, index) in zip(names, indices) where world.machines[index].isOn && !world.paused.contains(index) {
            seen.tellReading(of: .blocks, at: name)
            seen.tellReading(of: .faults, at: name)
        }
    }

    /// A node forgets its times when it stops, and the oldest ones as its chain grows.
    mutating func readTimes(at index: Int) {
        guard let node = world.machines[index].node else { return }
        times.add(node.heightTimes, of: world.machines[index].name)
    }

    // MARK: Blocks

    private mutating func readBlocks(_ place: Int, _ name: String, _ index: Int) {
        let blocks: [CertifiedBlock] = world.machines[index].disk.blocks
        let known: Int = min(progress[place].blocks, blocks.count)
        // As over JSON-RPC, the blocks that a halted node only follows do not count.
        for block in blocks[known...] {
            seen.tell(
                Observations.Block(
                    node: name, at: seen.now, height: block.block.number, hash: block.block.hash,
                    round: block.certificate.round, sealers: block.certificate.signers))
        }
        progress[place].blocks = blocks.count
        if blocks.count / Self.timesPeriod > known / Self.timesPeriod { readTimes(at: index) }
    }

    // MARK: Faults

    private mutating func readFaults(_ place: Int, _ name: String, _ index: Int) {
        let faults = world.machines[index].disk.faults
        let total: Int = faults.count + world.machines[index].disk.droppedFaults
        for (id, fault) in faults.suffix(max(0, total - progress[place].faults)) {
            seen.tell(ObservedFault(FaultReport(id, fault), heldBy: name, at: seen.now))
            check(id, of: fault, at: index)
        }
        progress[place].faults = total
    }

    private mutating func check(_ id: Hash32, of fault: ProvenFault, at index: Int) {
        guard let proof = world.proofs[id], !seen.proofs.contains(where: { $0.id == id }) else { return }
        let outcome: ProofOutcome = .init(
            of: proof, history: fault.history, on: world.spec(of: index), councils: nil, scheme: SimulatedScheme())
        let refusal: String? = if case .refused(let reason) = outcome { reason } else { nil }
        seen.tell(ProofCheck(of: FaultReport(id, fault), byteCount: proof.rlp.count, verifying: nil, refusal: refusal))
    }

    // MARK: What nodes say

    private mutating func readNotices() {
        for (machine, sign) in world.notices ?? [] {
            guard let place = indices.firstIndex(of: machine) else { continue }
            progress[place].notices.append(sign)
            seen.tell(sign, at: names[place])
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
