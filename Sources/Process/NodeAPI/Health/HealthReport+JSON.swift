package import Health
package import Incidents
package import JSON

// The result of council_health, and the field "health" of `status --json`.
extension HealthReport: JSONDocument {
    package static let format: JSONFormat<Self> = .object("HealthReport", blank: HealthReport([])) { fields in
        fields.derived("status", .choice) { $0.status }
        fields.derived("summary", .string) { $0.summary }
        // Each row adds to those above it, so the checks come first and keep their order.
        fields.required("checks", \.listedChecks, .array(check))
        fields.required("findings", \.listedFindings, .array(finding))
        fields.defaulted("validatorGroups", \.validatorGroups, .array(.array(.string)))
    }

    private struct ListedFinding {
        var check: String = ""
        var finding: HealthFinding = .blank
    }

    private static let check: JSONFormat<HealthCheck> = .object("HealthCheck", blank: HealthCheck("")) { fields in
        fields.required("name", \.name, .string)
        fields.nullable("inconclusive", \.inconclusive, .string)
    }

    private static let finding: JSONFormat<ListedFinding> = .object("HealthCheckFinding", blank: .init()) { fields in
        fields.required("check", \.check, .string)
        fields.inline(\.finding, HealthFinding.format)
    }

    private var listedChecks: [HealthCheck] {
        get { checks }
        set { self = HealthReport(newValue) }
    }

    /// The document lists the findings of all checks together, by severity.
    private var listedFindings: [ListedFinding] {
        get {
            findings.map { finding in
                ListedFinding(check: checks.first { $0.findings.contains(finding) }?.name ?? "", finding: finding)
            }
        }
        set { listedChecks += newValue.map { HealthCheck($0.check, [$0.finding]) } }
    }
}

extension HealthFinding: JSONDocument {
    fileprivate static let blank: Self = .init(Code(""), .notice, subject: "", "")

    package static let format: JSONFormat<Self> = .object("HealthFinding", blank: blank) { fields in
        fields.required("code", \.code, .text("a string", parse: { Code($0) }, write: { $0.name }))
        fields.required("severity", \.severity, .choice)
        fields.required("subject", \.subject, .string)
        fields.required("message", \.message, .string)
        fields.nullable("advice", \.advice, .string)
        fields.optional(
            "remedy", \.remedy, .string, "The arguments of the `firetower` command that ends or explains it.")
        fields.optional("state", \.outage, .choice, "For a node that is down.")
    }
}

extension ChainCondition: JSONDocument {
    package static let format: JSONFormat<Self> = .object("ChainCondition", blank: .init()) { fields in
        fields.required("goesOn", \.isLive, .bool, "Whether blocks are produced, or would be on request.")
        fields.nullable("cause", \.cause, .choice, "The most severe thing that is wrong.")
        fields.nullable("height", \.height, .integer, "The highest block of the present era.")
        fields.nullable("lastBlock", \.headTime, .integer, "Its timestamp.")
        fields.nullable("headAge", \.headAge, .integer, "Seconds since it became the head.")
        fields.nullable("eraId", \.eraID, .hash)
        fields.nullable("rolledBackAt", \.rolledBackAt, .integer, "The Unix time of the latest rollback, in seconds.")
        fields.nullable("fault", \.stop, StopReport.format, "The lowest invalid block or fork that a node knows.")
        fields.required("canRemoveSigners", \.canRemoveSigners, .bool, "Whether a council is left without its signers.")
        fields.required("text", \.text, .string)
    }
}

/// How old a `NetworkVerdict` may be.
package enum VerdictAge: Sendable {
    /// It is computed after the request.
    case fresh
    /// It may be shared with other nodes for a short time, while it agrees with this present report of the asking node.
    case recent(WatchReport)
}

/// What a node has found by asking all nodes.
package struct NetworkVerdict: JSONDocument {
    package var health: HealthReport
    package var chain: ChainCondition
    /// `council_conduct` returns it.
    package var conduct: CouncilConduct

    package init(_ health: HealthReport, _ chain: ChainCondition = .init(), _ conduct: CouncilConduct = .init()) {
        (self.health, self.chain, self.conduct) = (health, chain, conduct)
    }

    package static let format: JSONFormat<Self> = .object("NetworkHealth", blank: .init(HealthReport([]))) { fields in
        fields.inline(\.health, HealthReport.format)
        fields.required("chain", \.chain, ChainCondition.format)
    }

    static let formatWithConduct: JSONFormat<Self> = .object("RecentHealth", blank: .init(HealthReport([]))) { fields in
        fields.required("health", \.health, HealthReport.format)
        fields.required("chain", \.chain, ChainCondition.format)
        fields.required("conduct", \.conduct, CouncilConduct.format)
    }
}
