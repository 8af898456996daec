package import Health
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
    }
}
