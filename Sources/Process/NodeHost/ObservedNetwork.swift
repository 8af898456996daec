import Chain
import Coordination
import EthRPC
import Incidents
import Node
import NodeAPI
import Primitives
import Synchronization

/// The network as JSON-RPC shows it: the roster, completed by what this node can find out about the others.
final class ObservedNetwork: NetworkService {
    private let network: any LaunchedNetwork
    private let coordinator: Coordinator
    /// An era in which another node has halted at a proven fault. It stays invalid after that node has stopped.
    private let faultyEra: Mutex<Hash32?> = .init(nil)

    init(_ network: any LaunchedNetwork, _ coordinator: Coordinator) {
        (self.network, self.coordinator) = (network, coordinator)
    }

    var featureCommands: [String] { network.featureCommands }
    func nodes() async -> [NetworkNode] { await coordinator.observedNodes() }
    func links() async -> [NetworkLink] { await network.links() }
    func children() async -> [NetworkChild] { await network.children() }
    func canRun() async -> Bool { await network.canRun() }
    func supports(command: String) -> Bool { network.supports(command: command) }
    func run(_ words: [String]) async -> Result<NetworkOutcome, FaultRefusal> { await network.run(words) }

    func othersHaveProvenFault() async -> Bool { isFaulty(await diagnosis()) }

    func servingObjection(isStalled: Bool) async -> String? {
        let diagnosis: Diagnosis = await diagnosis()
        let own: Survey.Node = diagnosis.survey.nodes[0]
        guard own.status != nil else { return "this node cannot report its position" }
        guard diagnosis.isCurrent(own.name) else { return "this node has not followed a rollback" }
        guard own.status?.stopped == nil else { return nil }
        if isFaulty(diagnosis) { return "other nodes have halted at a proven fault, and this one has not" }
        return isStalled && diagnosis.head != own.status?.servedHeight
            ? "other nodes have blocks that this one does not receive" : nil
    }

    private func isFaulty(_ diagnosis: Diagnosis) -> Bool {
        let era: Hash32? = diagnosis.leader?.status?.eraID
        return faultyEra.withLock { faulty in
            if diagnosis.stop != nil { faulty = era }
            return faulty != nil && faulty == diagnosis.survey.nodes[0].status?.eraID
        }
    }

    /// From the positions of the nodes, this one first. They also come over links, where JSON-RPC may be out of reach.
    private func diagnosis() async -> Diagnosis {
        let others: [PositionReport] = await coordinator.sightings().values.compactMap(\.report)
        let reports: [PositionReport] = [await coordinator.host.currentReport(on: PositionRequest())] + others
        let nodes: [Survey.Node] = reports.enumerated().map { index, report in
            var node: Survey.Node = .init(name: "\(index)", address: .zero, isRanger: false, process: .running)
            guard let position = report.position else { return node }
            var status: WatchReport = .init(headHeight: position.height)
            (status.era, status.eraID) = (position.era, position.eraID)
            if report.node?.hasProvenFault == true {
                status.condition.stopped = StopReport(lastGoodHeight: position.height)
            }
            node.status = status
            return node
        }
        return Diagnosis(Survey(nodes))
    }
}
