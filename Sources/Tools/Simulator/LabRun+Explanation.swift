import Chain
import Consensus
import FaultProofs
import Health
import Incidents
import Lab
import LinkModel
import Misconduct
import Node
import Primitives
import Ranger

extension LabRun {
    /// - Parameter height: Nil for the height of the present halt or stall, or else that of the latest block.
    func explanation(of height: Height?) -> HeightExplanation {
        let diagnosis: Diagnosis = diagnosis
        func explain(_ height: Height) -> HeightExplanation {
            HeightExplanation(of: height, views(of: height, in: diagnosis), in: diagnosis)
        }
        let next: HeightExplanation = explain(height ?? diagnosis.currentHeight)
        return height == nil && next.isUneventful ? explain(next.height - 1) : next
    }

    /// What `inject --status` reports.
    var injections: [Judgment] {
        let records: [InjectionRecord] = running.flatMap { index in
            seen.records.filter { $0.node == world.machines[index].address }.map { record in
                var record: InjectionRecord = record
                record.isDiscarded = record.era != world.machines[index].disk.eras.recovery(at: record.height)?.era ?? 0
                return record
            }
        }
        return Judgment.all(in: records, views(of: nil).evidence)
    }

    var diagnosis: Diagnosis { world.diagnosis(of: indices) }

    /// What `NetworkInquiry` reads from processes.
    func views(of height: Height?, in known: Diagnosis? = nil) -> [HeightView] {
        (known ?? diagnosis).views.enumerated().map { place, view in
            var view: HeightView = view
            let machine: SimulatedMachine = world.machines[indices[place]]
            guard let node = machine.node, !world.paused.contains(indices[place]) else { return view }
            (view.conduct, view.notices) = (height == nil ? node.conduct : nil, progress[place].notices)
            view.proofs = world.faultReports(of: indices[place])
            guard let height, view.absence == nil else { return view }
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
