import Health
import Testing

extension HealthCheck {
    /// The codes of the findings that are not notices.
    var problemCodes: [String] { findings.filter(\.isProblem).map(\.code.name) }
}

struct `A health report` {
    private static func check(_ severity: HealthFinding.Severity, subject: String = "rn1") -> HealthCheck {
        HealthCheck("one", [HealthFinding(.rangerDown, severity, subject: subject, "is down")])
    }
    private static let (passed, open) = (HealthCheck("one"), HealthCheck("one", inconclusive: "no response"))

    private static let statuses: [([HealthCheck], HealthReport.Status)] = [
        ([], .unknown), ([passed], .healthy), ([check(.notice)], .healthy), ([passed, open], .unknown),
        ([open, passed], .unknown), ([open, check(.warning)], .degraded), ([check(.warning), passed], .degraded),
        ([check(.notice), check(.warning)], .degraded), ([check(.warning), check(.critical)], .failing),
    ]

    @Test(arguments: statuses.indices) func `is healthy only if every check has run and passed`(index: Int) {
        #expect(HealthReport(Self.statuses[index].0).status == Self.statuses[index].1)
    }

    @Test func `lists a finding of several nodes once, with its highest severity`() {
        let report = HealthReport([Self.check(.warning, subject: "rn2"), Self.check(.notice), Self.check(.critical)])
        #expect(report.checks.count == 1)
        #expect(report.findings.map(\.subject) == ["rn1", "rn2"])
        #expect(report.findings.map(\.severity) == [.critical, .warning])
    }
}

struct `The checks of one node` {
    private typealias Row = (change: @Sendable (inout NodeObservation) -> Void, codes: [String], isReady: Bool)
    private static let rows: [Row] = [
        ({ _ in }, [], true),
        ({ $0.headAge = 3_600 }, [], true),
        ({ $0.stall = "no block" }, ["chain.stalled"], false),
        ({ ($0.fault, $0.stall) = ((3, "fork"), "no block") }, ["chain.fault"], false),
        ({ $0.halt = "disk full" }, ["node.halted"], false),
        ({ $0.hasLostVotes = true }, ["validator.notVoting"], true),
        ({ ($0.isRanger, $0.sync, $0.headAge) = (true, SyncProgress(at: 1, of: 500), 1) }, [], false),
        ({ ($0.isRanger, $0.sync, $0.headAge) = (true, SyncProgress(at: 1, of: 500), 11) }, ["ranger.lagging"], false),
        ({ $0.neighbors = [.init("rn1", isRanger: true, outage: .stopped)] }, ["ranger.down"], true),
        ({ $0.neighbors = [.init("cn2", isRanger: false, outage: .paused)] }, ["validator.down"], true),
        ({ $0.neighbors = [.init("rn1", isRanger: true, isBanned: true)] }, ["ranger.banned"], true),
    ]

    @Test(arguments: rows.indices) func `find problems, and only its own make it unready`(index: Int) {
        var node = NodeObservation(chainID: 1)
        Self.rows[index].change(&node)
        #expect(node.checks.flatMap(\.problemCodes) == Self.rows[index].codes)
        #expect(node.readiness.findings.isEmpty == Self.rows[index].isReady)
    }

    @Test func `are inconclusive while it catches up`() {
        var node = NodeObservation(chainID: 1)
        node.sync = SyncProgress(at: 1, of: 9)
        #expect(HealthReport(node.checks).status == .unknown)
    }
}
