import Node
import Primitives

/// The outages of a run that have not begun, and those that have not ended.
struct OutageSchedule {
    fileprivate typealias Outage = ColluderEvents.Outage

    private(set) var phase: ColluderEvents.Phase = .preparation
    fileprivate var later: [Outage]
    fileprivate var due: [(outage: Outage, at: Duration)] = []
    fileprivate var pauses: [(machine: Int, until: Duration)] = []
    /// The machines that are about to crash, with their present lives.
    fileprivate var crashes: [(machine: Int, life: Int)] = []
    /// The machines that restart by themselves.
    fileprivate var restarting: [Int] = []
    private let nodes: [String]

    init(_ outages: [ColluderEvents.Outage]) {
        later = outages
        nodes = outages.map(\.node)
    }

    func concerns(_ node: String) -> Bool { nodes.contains(node) }

    /// Whether all outages of the phases so far have ended. An idle node may never get to its crash.
    var isOver: Bool { due.isEmpty && pauses.isEmpty && restarting.isEmpty }

    fileprivate mutating func begin(_ phase: ColluderEvents.Phase, at time: Duration) {
        self.phase = phase
        due += later.filter { $0.phase == phase }.map { ($0, time + $0.delay) }
        later.removeAll { $0.phase == phase }
    }
}

// Pauses, crashes and restored disks. Each is counted for the phase in which it really happens.
extension ColluderSimulation {
    mutating func begin(_ phase: ColluderEvents.Phase) {
        lab.world.record("now \(phase.rawValue)")
        for outage in outages.later where outage.kind == .restoredDisk && outage.copyPhase == phase {
            lab.world.befall(.backup(machine: lab.index(of: outage.node)))
        }
        if phase == .recovery {
            count("node paused from heal until after the recovery", outages.pauses.count)
        }
        outages.begin(phase, at: lab.time)
        runOutages()
    }

    mutating func runOutages() {
        let time: Duration = lab.time
        for (index, life) in outages.crashes where lab.world.machines[index].life != life {
            outages.crashes.removeAll { $0.machine == index }
            outages.restarting.append(index)
            count(.crash)
        }
        outages.restarting.removeAll { [world = lab.world] in world.machines[$0].isOn }
        for (index, until) in outages.pauses where until <= time { lab.world.resume(index) }
        outages.pauses.removeAll { $0.until <= time }
        for (outage, at) in outages.due where at <= time && !erasesRecord(outage) {
            outages.due.removeAll { $0.outage.node == outage.node }
            start(outage)
        }
    }

    /// Whether it would destroy the only copy of the latest record. The command would then never have been given, so the
    /// restore waits until a second node has the record.
    private func erasesRecord(_ outage: ColluderEvents.Outage) -> Bool {
        guard outage.kind == .restoredDisk else { return false }
        let holders: [Int] = lab.indices.filter { lab.world.machines[$0].disk.eras == lab.world.oracle.eras }
        return holders == [lab.index(of: outage.node)]
    }

    /// Lets the outages of the phases so far run to their end.
    mutating func endOutages() {
        pass(until: \.outages.isOver)
        for (index, _) in outages.crashes { lab.world.machines[index].crash = nil }
        outages.crashes = []
    }

    private mutating func start(_ outage: ColluderEvents.Outage) {
        let index: Int = lab.index(of: outage.node)
        lab.world.record("\(outage.kind.rawValue) of \(outage.node)")
        switch outage.kind {
        case .pause:
            lab.world.pause(index)
            outages.pauses.append((index, lab.time + outage.lasting))
            count(outage.kind)
        case .crash:
            lab.world.befall(.crash(machine: index, actions: outage.actions, lasting: outage.lasting))
            outages.crashes.append((index, lab.world.machines[index].life))
        case .restoredDisk:
            count(outage.kind)
            if machine(outage.node).backup?.eras != machine(outage.node).disk.eras {
                count("restored disk of an earlier era")
            }
            lab.world.befall(.restoredDisk(machine: index, lasting: outage.lasting))
            confirmations.forget(machine: index)
            outages.restarting.append(index)
        }
    }

    private mutating func count(_ kind: ColluderEvents.Outage.Kind) {
        let isLate: Bool = outages.phase == .replay && !isReplaying
        count("\(kind.rawValue) \(isLate ? "after the recovery" : outages.phase.rawValue)")
    }
}
