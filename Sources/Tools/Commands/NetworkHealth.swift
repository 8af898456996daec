import ChainClient
import Configuration
import Health
import Incidents
import JSON
import Launcher
import NodeAPI
import Primitives
import Waiting

/// The health of a network: the comparison of its nodes, their own checks, and those of the features.
///
/// This is the only verdict. `status` computes it itself, and a node does so for JSON-RPC, metrics and the dashboard.
struct NetworkHealth {
    let status: NetworkStatus
    let report: HealthReport
    private let location: NetworkLocation

    /// A node may have to ask the nodes of other chains.
    private static let timeout = Duration.seconds(8)
    /// Longer than any check needs to tell a passing problem from a lasting one.
    private static let settlingTime = Duration.seconds(15)
    /// How long a node may still report a problem that has ended.
    private static let recoveryTime = Duration.seconds(4)
    private static let pollInterval = Duration.milliseconds(250)

    init(of network: any NetworkView, asking surveyor: Surveyor) async {
        // These run beside the survey, so that a frozen node costs one timeout.
        let asked: [(String, Task<[HealthCheck], Never>)] = network.reachableNodes.map { node in
            (node.name, Task { await Self.ownChecks(of: node, in: network) })
        }
        (status, location) = (await NetworkStatus(of: network, asking: surveyor), network.location)
        let diagnosis: Diagnosis = status.diagnosis
        let responding: [String] = diagnosis.survey.nodes.filter { $0.status != nil }.map(\.name)
        var checks: [HealthCheck] =
            diagnosis.checks + status.conductChecks + HealthCheck.token(diagnosis.survey, in: network)
        for (name, answer) in asked where responding.contains(name) { checks += await answer.value }
        for hook in Feature.installed.compactMap(\.healthChecks) where !responding.isEmpty {
            checks += await hook(network)
        }
        report = HealthReport(checks, validatorGroups: diagnosis.stall?.sides ?? [])
    }

    /// Repeats the checks for a while if their result may be temporary, as it is directly after a start or a rollback.
    static func settled(of network: any NetworkView) async -> NetworkHealth {
        let start = ContinuousClock.now
        var surveyor: Surveyor = network.surveyor()
        while true {
            let health = await NetworkHealth(of: network, asking: surveyor)
            guard .now - start < health.timeToSettle, await Poll(every: pollInterval).next() else { return health }
            surveyor = await network.refreshedSurveyor()
        }
    }

    private var timeToSettle: Duration {
        if report.status == .healthy || status.diagnosis.cause != nil { return .zero }
        return report.status == .unknown ? Self.settlingTime : Self.recoveryTime
    }

    /// For `status --check`.
    var verdict: Verdict {
        switch report.status {
        case .healthy: .yes
        case .degraded, .failing: .no
        case .unknown: .unknown
        }
    }

    /// The findings that the text of the chain's condition does not describe, and the verdict.
    var lines: [String] {
        var lines: [String] = []
        let undescribed: [HealthFinding] = status.diagnosis.undescribed
        let described: [HealthFinding] = status.diagnosis.checks.flatMap(\.findings).filter {
            !undescribed.contains($0)
        }
        for check in report.checks {
            lines += Self.lines(of: check.findings.filter { !described.contains($0) }).map(printable)
            if let reason = check.inconclusive { lines.append("Not checked: \(check.name): \(printable(reason))") }
        }
        return lines + ["Health: \(printable(report.summary))."]
    }

    static func lines(of findings: [HealthFinding]) -> [String] {
        merged(findings).map {
            "\($0.isProblem ? "Problem" : "Note"): \($0.subject): \($0.message).\($0.advice.map { " \($0)" } ?? "")"
                .printable(atMost: 600)
        }
    }

    /// Makes one of many findings that differ only in their node.
    private static func merged(_ findings: [HealthFinding]) -> [HealthFinding] {
        let keys: [String] = findings.map { "\($0.code.name) \($0.message)" }
        return keys.distinct.flatMap { key in
            let alike: [HealthFinding] = zip(findings, keys).filter { $1 == key }.map(\.0)
            guard alike.count > alikeMax else { return alike }
            let first: HealthFinding = alike[0]
            return [
                HealthFinding(
                    first.code, first.severity, subject: alike.map(\.subject).listing, first.message,
                    advice: first.advice)
            ]
        }
    }

    private static let alikeMax: Int = 8

    private func printable(_ text: String) -> String {
        Invocation.pastable(text.printable(atMost: 600), in: location)
    }

    /// What only the node itself can tell: the checks of its features, and whether it is catching up.
    private static func ownChecks(of node: NodeRecord, in network: any NetworkView) async -> [HealthCheck] {
        let client: RPCClient = network.client(node, timeout: timeout)
        defer { client.close() }
        do throws(RPCClientError) {
            let report: HealthReport = try await client.call(CouncilAPI.nodeHealth())
            let replaced: [String] = [HealthCheck.chain, HealthCheck.nodes, HealthCheck.rangers]
            let syncing: HealthCheck = HealthCheck(
                HealthCheck.chain, report.findings.filter { $0.code == .nodeSyncing })
            return report.checks.filter { !replaced.contains($0.name) } + [syncing]
        } catch {
            return [HealthCheck("features", inconclusive: "\(node.name): \(error)")]
        }
    }
}
