import Incidents
import LinkModel
import Node
import Primitives

/// The injected faults and the latencies of the links between machines, as their processes would apply them.
struct SimulatedLinks: Sendable {
    fileprivate(set) var table: LinkTable = .init()
    /// By `World.direction`. Each list is empty while no link has an entry.
    fileprivate var faults: [LinkDirection?] = []
    fileprivate var latencies: [LinkDirection?] = []
}

extension World {
    mutating func changeLinks(_ change: (inout LinkTable) -> Void) {
        let disturbed: [Link] = linkByPair.compactMap { $0.map { links[Int($0) - 1] } }.filter {
            fault(from: $0.low, to: $0.high) != nil
        }
        change(&linkModel.table)
        let table: LinkTable = linkModel.table
        linkModel.faults = table.isEmpty ? [] : directions(seed: scenario.seed.value) { table[$0, $1] }
        breakLinks { [self] in fault(from: $0.low, to: $0.high)?.isCut == true }
        releaseFrames(on: Set(disturbed.filter { fault(from: $0.low, to: $0.high) == nil }.map(\.number)))
    }

    /// A process sends the frames that it has held back as soon as their link is healed.
    private mutating func releaseFrames(on healed: Set<PeerNumber>) {
        guard !healed.isEmpty else { return }
        // Behind the `peerUp` of a link that has just been opened.
        let arrival: Duration = now + .milliseconds(1)
        for position in healed.map({ Int($0) - 1 }) {
            (links[position].lowToHigh, links[position].highToLow) = (arrival, arrival)
        }
        agenda.hasten(to: arrival) { happening in
            switch happening {
            case .event(.heard(_, let number), _, _), .event(.received(_, let number), _, _): healed.contains(number)
            default: false
            }
        }
    }

    /// For simulations that choose machines by number.
    mutating func disturb(_ pairs: [(Int, Int)], _ change: (inout LinkRule) -> Void) {
        let names: [String] = processNames
        changeLinks { $0.change(pairs.map { LinkEdge(names[$0], names[$1]) }, change) }
    }

    mutating func place(in geography: Geography) {
        linkModel.latencies = geography.isEmpty ? [] : directions(seed: ~scenario.seed.value, geography.latency)
    }

    func fault(from sender: Int, to receiver: Int) -> LinkRule? {
        linkModel.faults.isEmpty ? nil : linkModel.faults[direction(sender, receiver)]?.rule
    }

    mutating func losesFrame(from sender: Int, to receiver: Int, isFirst: Bool, isVital: Bool) -> Bool {
        guard !linkModel.faults.isEmpty, case let index = direction(sender, receiver) else { return false }
        return linkModel.faults[index]?.losesFrame(isFirst: isFirst, isVital: isVital) == true
    }

    mutating func nextDelay(from sender: Int, to receiver: Int) -> Duration {
        let index: Int = direction(sender, receiver)
        let injected: Duration? = linkModel.faults.isEmpty ? nil : linkModel.faults[index]?.nextDelay()
        let latency: Duration? = linkModel.latencies.isEmpty ? nil : linkModel.latencies[index]?.nextDelay()
        return (injected ?? .zero) + (latency ?? .zero)
    }

    private func direction(_ sender: Int, _ receiver: Int) -> Int { sender * machines.count + receiver }

    /// By machine. A second one with a node's key has the name of that node's twin.
    private var processNames: [String] {
        let nodes: [(name: String, address: Address)] = machines.map { ($0.name, $0.address) }
        return nodes.indices.map { index in
            nodes[..<index].first { $0.address == nodes[index].address }.map { Partition.twinName(of: $0.name) }
                ?? nodes[index].name
        }
    }

    private func directions(seed: UInt64, _ rule: (String, String) -> LinkRule?) -> [LinkDirection?] {
        let nodes: [(name: String, address: Address)] = Array(zip(processNames, machines.map(\.address)))
        return nodes.flatMap { sender in
            nodes.map { receiver in
                rule(sender.name, receiver.name).map {
                    LinkDirection($0, from: sender.address, to: receiver.address, seed: seed)
                }
            }
        }
    }
}
