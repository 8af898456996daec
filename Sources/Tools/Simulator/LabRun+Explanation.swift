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

    /// From what `Surveyor` reads from processes.
    var diagnosis: Diagnosis {
        var survey: Survey = .init(indices.map(surveyEntry))
        (survey.chainID, survey.genesis) = (world.genesis.rules.chainID, world.genesis.hash)
        (survey.blockPeriod, survey.now) = (scenario.blockTime, world.wallClock / 1_000)
        var search: BranchSearch = .init(survey)
        while let questions = search.questions {
            search.record(
                zip(indices, questions).map { index, heights in
                    heights.compactMap { height in
                        world.machines[index].disk.blocks.hash(at: height).map { (height, $0) }
                    }
                })
        }
        return Diagnosis(search.survey)
    }

    private func surveyEntry(_ index: Int) -> Survey.Node {
        let machine: SimulatedMachine = world.machines[index]
        var entry: Survey.Node = .init(
            name: machine.name, address: machine.address, isRanger: world.isRanger(index),
            process: !machine.isOn ? .stopped : world.paused.contains(index) ? .paused : .running)
        guard entry.process == .running, let byzantine = machine.byzantine else { return entry }
        let node: Node<SimulatedScheme> = byzantine.node
        var status: WatchReport = byzantine.status(skew: .milliseconds(machine.clockError))
        for other in indices {
            guard let link = world.fault(from: index, to: other) else { continue }
            status.disturbances += ActiveDisturbance.onLink(
                to: world.machines[other].address, isCut: link.isCut, delay: link.delay + link.jitter,
                lossPercent: link.lossPercent)
        }
        let signed: [Standstill] = machine.disk.faults.filter { _, fault in
            fault.height <= node.tail.height && node.eras.isOpen(fault)
        }.compactMap { Standstill($0, $1) }
        if status.stopped == nil { status.ignoredFault = signed.first.map { StopReport($0, head: node.tail.height) } }
        (entry.status, entry.records) = (status, node.records(at: node.tail.height + 1))
        return entry
    }

    /// What `NetworkInquiry` reads from processes.
    func views(of height: Height?, in known: Diagnosis? = nil) -> [HeightView] {
        (known ?? diagnosis).views.enumerated().map { place, view in
            var view: HeightView = view
            let machine: SimulatedMachine = world.machines[indices[place]]
            guard let node = machine.node, !world.paused.contains(indices[place]) else { return view }
            (view.conduct, view.notices) = (height == nil ? node.conduct : nil, progress[place].notices)
            view.proofs = machine.disk.faults.map { id, fault in
                var proof: FaultReport = .init(id, fault).held(by: view.name)
                proof.isDiscarded = node.eras.hasClosed(fault, among: machine.disk.faults.lazy.map(\.fault))
                return proof
            }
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
