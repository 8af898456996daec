import Chain
import Coordination
import EthRPC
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

    func othersHaveProvenFault() async -> Bool {
        let others: [PositionReport] = await coordinator.sightings().values.compactMap(\.report)
        return isFaulty(await coordinator.host.moment { $0.eras.identity.genesis }.answer, accordingTo: others)
    }

    private func isFaulty(_ era: Hash32, accordingTo others: [PositionReport]) -> Bool {
        if others.contains(where: { $0.position?.eraID == era && $0.node?.hasProvenFault == true }) {
            faultyEra.withLock { $0 = era }
        }
        return faultyEra.withLock { $0 == era }
    }

    func servingObjection(isStalled: Bool) async -> String? {
        let others: [PositionReport] = await coordinator.sightings().values.compactMap(\.report)
        let report: PositionReport = await coordinator.host.currentReport(on: PositionRequest())
        guard let own = report.position else { return "this node cannot report its position" }
        if others.contains(where: { $0.position?.isInLaterEra(than: own) == true }) {
            return "this node has not followed a rollback"
        }
        guard report.node?.hasProvenFault != true else { return nil }
        let current: [PositionReport] = others.filter { $0.position?.eraID == own.eraID }
        if isFaulty(own.eraID, accordingTo: others) {
            return "other nodes have halted at a proven fault, and this one has not"
        }
        let isLeftBehind: Bool = isStalled && current.contains { $0.position?.height ?? 0 > own.height }
        return isLeftBehind ? "other nodes have blocks that this one does not receive" : nil
    }
}
