import FaultCatalog
import Incidents
package import Misconduct
import Node
import Primitives

// What a scenario of the lab does to machines and links.
extension World {
    /// Ends a machine as a crash would; it stays off until `powerOn`.
    mutating func powerOff(_ index: Int) {
        guard machines[index].isOn else { return }
        if keepsTrace { record("power off at " + name(index)) }
        machines[index].powerOff()
        breakLinks { $0.low == index || $0.high == index }
    }

    mutating func powerOn(_ index: Int) { boot(index) }

    /// Freezes a machine: what is meant for it waits.
    mutating func pause(_ index: Int) {
        if !paused.contains(index) { paused.append(index) }
    }

    mutating func resume(_ index: Int) {
        paused.removeAll { $0 == index }
        let mine = held.filter { $0.machine == index }
        held.removeAll { $0.machine == index }
        for happening in mine { agenda.plan(happening, at: now) }
    }

    /// Takes the last record off the vote log of a machine that is off. Returns whether there was one.
    mutating func tearVoteLog(of index: Int) -> Bool {
        guard !machines[index].isOn, !machines[index].disk.votes.isEmpty else { return false }
        machines[index].disk.tornVoteBytes = machines[index].disk.votes.removeLast().rlp.count
        return true
    }

    /// Hands an order to misbehave to every machine, which finds its part in it.
    package mutating func order(_ injection: Injection) {
        if injection.level == .fork { oracle.expectsForks = true }
        followsRecords = true
        for index in machines.indices where machines[index].isOn && !injection.absent.contains(machines[index].address)
        {
            agenda.plan(.order(injection, machine: index, life: machines[index].life), at: now)
        }
    }

    /// Tells the oracle who may be accused. A node records that before it sends anything.
    mutating func readCulprits(at index: Int) {
        for record in machines[index].byzantine?.injectionRecords ?? [] {
            guard let culprits = record.culprits else { continue }
            oracle.liars.formUnion(culprits)
            if record.level == .sealed { oracle.laxHeights.insert(record.height) }
        }
    }
}

extension World.Happening {
    /// Whom it befalls, if it is one machine's own affair.
    var machine: Int? {
        switch self {
        case .event(_, let machine, _), .offer(_, _, _, let machine, _), .timer(_, _, let machine, _),
            .synced(_, _, let machine, _),
            .dialled(_, let machine, _), .rolledBack(_, let machine, _), .recall(let machine, _):
            machine
        default: nil
        }
    }
}
