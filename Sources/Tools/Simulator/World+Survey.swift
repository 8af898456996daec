import Chain
import Coordination
import FaultProofs
import Incidents
import LinkModel
import Misconduct
import Node
import Primitives
import Ranger

// What `Surveyor` reads from processes.
extension World {
    /// - Parameter indices: The machines on the roster.
    func diagnosis(of indices: [Int]) -> Diagnosis {
        var survey: Survey = .init(indices.map { surveyEntry($0, among: indices) })
        survey.chainID = genesis.rules.chainID
        survey.genesis = genesis.hash
        survey.blockPeriod = scenario.blockTime
        survey.now = wallClock / 1_000
        var search: BranchSearch = .init(survey)
        while let questions = search.questions {
            search.record(
                zip(indices, questions).map { index, heights in
                    heights.compactMap { height in
                        machines[index].disk.blocks.hash(at: height).map { (height, $0) }
                    }
                })
        }
        return Diagnosis(search.survey)
    }

    private func surveyEntry(_ index: Int, among indices: [Int]) -> Survey.Node {
        let machine: SimulatedMachine = machines[index]
        var entry: Survey.Node = .init(
            name: machine.name, address: machine.address, isRanger: isRanger(index),
            process: !machine.isOn ? .stopped : paused.contains(index) ? .paused : .running)
        guard entry.process == .running, let byzantine = machine.byzantine else { return entry }
        let node: Node<SimulatedScheme> = byzantine.node
        var status: WatchReport = byzantine.status(skew: .milliseconds(machine.clockError))
        for other in indices {
            guard let link = fault(from: index, to: other) else { continue }
            status.disturbances += ActiveDisturbance.onLink(
                to: machines[other].address, isCut: link.isCut, delay: link.delay + link.jitter,
                lossPercent: link.lossPercent)
        }
        let signed: [Standstill] = machine.disk.faults.filter { _, fault in
            fault.height <= node.tail.height && node.eras.isOpen(fault)
        }.compactMap { Standstill($0, $1) }
        if status.stopped == nil { status.ignoredFault = signed.first.map { StopReport($0, head: node.tail.height) } }
        entry.status = status
        entry.records = node.records(at: node.tail.height + 1)
        return entry
    }

    /// Empty unless the machine runs.
    func faultReports(of index: Int) -> [FaultReport] {
        let machine: SimulatedMachine = machines[index]
        guard let node = machine.node else { return [] }
        return machine.disk.faults.map { id, fault in
            var proof: FaultReport = .init(id, fault).held(by: machine.name)
            proof.isDiscarded = node.eras.hasClosed(fault, among: machine.disk.faults.lazy.map(\.fault))
            return proof
        }
    }
}
