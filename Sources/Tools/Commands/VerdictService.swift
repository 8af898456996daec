import ChainClient
import Crypto
import Incidents
import JSON
import Launcher
import NodeAPI
import Primitives
import RPCServer
import Synchronization
import Waiting

/// Computes the network's verdict in a node, and shares it between the metrics of all nodes.
///
/// A verdict takes several calls to every node. For metrics, the first node of the roster that responds computes it, and
/// the others ask that node. It keeps one verdict, and reuses it for `ageMax`, unless a process has started, stopped or
/// paused, or the asking node is no longer in the state that the verdict saw.
final class VerdictService: Sendable {
    private struct Outcome: Sendable {
        let verdict: NetworkVerdict
        /// The `stateDigest` of each node that has responded.
        let digests: [Address: Hash32]
    }

    private struct Run: Sendable {
        let start: ContinuousClock.Instant
        let presence: [NodePresence]
        let outcome: Task<Outcome?, Never>
    }

    private static let ageMax: Duration = .seconds(2)
    /// After this time a node stops asking others, and computes the verdict itself. It outlasts the probe of a silent node.
    private static let timeout: Duration = .seconds(4)

    private let own: OwnNetwork
    private let surveys: SharedWork<Outcome?> = .init()
    private let latest: Mutex<Run?> = .init(nil)

    init(_ own: OwnNetwork) { self.own = own }

    var method: RPCMethod { .asking(CouncilAPI.recentHealth) { await self.recent(for: $0.0, in: $0.1) } }

    /// Nil if this node cannot even query itself.
    func verdict(_ age: VerdictAge) async -> NetworkVerdict? {
        guard case .recent(let report) = age, let address = report.address else {
            return await run(reusing: false).outcome.value?.verdict
        }
        if let shared = await askEarlierNodes(for: address, in: report.stateDigest) { return shared }
        return await recent(for: address, in: report.stateDigest)
    }

    private func askEarlierNodes(for address: Address, in digest: Hash32) async -> NetworkVerdict? {
        // Without a view, this node's own verdict reports that it cannot query the others.
        guard let view = try? own.view() else { return nil }
        let deadline: ContinuousClock.Instant = .now + Self.timeout
        for node in view.record.nodes.prefix(while: { $0.name != own.name }) where .now < deadline {
            guard !own.isLaunched || view.presence(of: node) == .running else { continue }
            let client: RPCClient = view.client(node, timeout: deadline - .now)
            defer { client.close() }
            // A node that fails here is a finding of the verdict that the next one computes.
            if let verdict = try? await client.call(CouncilAPI.recentHealth(address, digest)) { return verdict }
        }
        return nil
    }

    /// Nil if the asking node has not responded to the survey, as when it belongs to another network.
    private func recent(for address: Address, in digest: Hash32) async -> NetworkVerdict? {
        let asked: ContinuousClock.Instant = .now
        let known: Run = run(reusing: true)
        var outcome: Outcome? = await known.outcome.value
        if known.start < asked, outcome?.digests[address] != digest {
            outcome = await run(reusing: false).outcome.value
        }
        return outcome?.digests[address] == nil ? nil : outcome?.verdict
    }

    private func run(reusing: Bool) -> Run {
        let members: any NetworkView = own.members
        let presence: [NodePresence] = members.record.nodes.map { members.presence(of: $0) }
        return latest.withLock { latest in
            if reusing, let latest, .now - latest.start < Self.ageMax, latest.presence == presence { return latest }
            let run: Run = .init(
                start: .now, presence: presence, outcome: Task { await self.surveys.result { await self.survey() } })
            latest = run
            return run
        }
    }

    private func survey() async -> Outcome? {
        guard let view = try? own.view() else { return nil }
        let health: NetworkHealth = await NetworkHealth(of: view, asking: view.refreshedSurveyor())
        let diagnosis: Diagnosis = health.status.diagnosis
        guard diagnosis.survey.nodes.contains(where: { $0.name == own.name && $0.status != nil }) else { return nil }
        var digests: [Address: Hash32] = [:]
        for case let status? in diagnosis.survey.nodes.map(\.status) {
            if let address = status.address { digests[address] = status.stateDigest }
        }
        return Outcome(
            verdict: NetworkVerdict(health.report, diagnosis.condition, health.status.conduct), digests: digests)
    }
}

extension WatchReport {
    /// Changes with a load, a rollback, a halt, a peer or an injection, but not with each block.
    fileprivate var stateDigest: Hash32 {
        let parts: [String?] = [genesisHash?.hex, eraID.hex, stopped?.block.hex, haltedBecause]
        let injected: [String] = disturbances.map { "\($0.kind.rawValue) \($0.peer?.hex ?? "") \($0.fault ?? "")" }
        let lines: [String] = parts.map { $0 ?? "" } + peers.map(\.hex).sorted() + injected.sorted()
        return sha256(Bytes(lines.joined(separator: "\n").utf8))
    }
}
