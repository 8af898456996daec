import Chain
import Consensus
import FaultProofs
import Health
import Incidents
import Lab
import Misconduct
import Node
import Primitives
import Ranger

extension LabRun {
    /// - Parameter height: Nil for the height of the present halt or stall, or else that of the latest block.
    func explanation(of height: Height?) -> HeightExplanation {
        if let height { return HeightExplanation(of: height, views(of: height)) }
        let next: HeightExplanation = explanation(of: views(of: nil).currentHeight)
        return next.isUneventful ? explanation(of: next.height - 1) : next
    }

    /// What `inject --status` reports.
    var injections: [InjectionSummary] {
        let records: [InjectionRecord] = running.flatMap { index in
            seen.records.filter { $0.node == world.machines[index].address }.map { record in
                var record: InjectionRecord = record
                record.isDiscarded = record.era != world.machines[index].disk.eras.recovery(at: record.height)?.era ?? 0
                return record
            }
        }
        return InjectionSummary.all(in: records, views(of: nil))
    }

    /// What `NetworkInquiry` reads from processes.
    func views(of height: Height?) -> [HeightView] {
        indices.enumerated().map { place, index in
            let machine: SimulatedMachine = world.machines[index]
            var view: HeightView = HeightView(name: machine.name, address: machine.address)
            guard let node = machine.node, !world.paused.contains(index) else {
                view.absence = machine.isOn ? "paused" : "stopped"
                return view
            }
            view.head = node.tail.height
            view.peers = node.peers.filter { $0.hello != nil }.map(\.address)
            view.halt = node.standstill.map { ($0.lastGood, $0.1.cause == .fork, $0.1.reason) }
            view.blocksLackingBlobs = node.unavailableBlobs.map { ($0.height, $0.block) }
            view.setInability(hasFailed: node.halted != nil, hasLostVotes: node.votingSilence != nil)
            view.disturbances = machine.byzantine?.disturbances(skew: .milliseconds(machine.clockError)) ?? []
            for other in indices {
                guard let link = world.disturbance?[index, other] else { continue }
                view.disturbances += ActiveDisturbance.onLink(
                    to: world.machines[other].address, isCut: link.isCut,
                    delay: .milliseconds(link.delay + link.jitter), lossPercent: link.lossPercent)
            }
            (view.conduct, view.notices) = (height == nil ? node.conduct : nil, progress[place].notices)
            view.proofs = machine.disk.faults.map { id, fault in
                var proof: ProofSummary = .init(id, fault)
                proof.isDiscarded = fault.recovery != node.eras.recovery(at: fault.height)
                return proof
            }
            guard let height else { return view }
            view.committee = node.committee(at: height).map { ($0.members.map(\.address), $0.quorum) }
            view.certificate = machine.chain.map(\.certificate).first { $0.height == height }
                .map(HeightRecord.Certificate.init)
            view.records = node.records(at: height)
            return view
        }
    }
}

extension Node {
    var conduct: NodeConduct {
        NodeConduct(
            of: address, era: eras.latest?.era ?? 0, head: tail.height, hasHalted: standstill != nil, scores: scores)
    }
}

extension ProofSummary {
    init(_ id: Hash32, _ fault: ProvenFault) {
        self.init(
            id: id, kind: fault.kind, rule: fault.rule, era: fault.era, height: fault.height, block: fault.block,
            guilty: fault.guilty)
        (headline, expected, found, isSealed) = (fault.headline, fault.expected, fault.found, fault.isSealed)
    }
}
