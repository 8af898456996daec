package import Health
package import JSON
import RPCServer

// The result of council_health, and the field "health" of `status --json`.
extension HealthReport {
    package static let method: String = "council_health"
    package static let nodeMethod: String = "council_nodeHealth"

    package var json: JSONValue {
        let findings = findings.map { finding in
            finding.json(check: checks.first { $0.findings.contains(finding) }?.name ?? "")
        }
        let groups: [JSONValue] = validatorGroups.map { .array($0.map(JSONValue.string)) }
        return [
            "status": .string(status.rawValue), "summary": .string(summary), "findings": .array(findings),
            "checks": .array(checks.map { ["name": .string($0.name), "inconclusive": optional($0.inconclusive)] }),
            "validatorGroups": .array(groups),
        ]
    }

    /// Nil if `json` is not a report.
    package init?(_ json: JSONValue) {
        guard let listed = json["checks"]?.array, let findings = json["findings"]?.array else { return nil }
        var checks: [HealthCheck] = []
        for check in listed {
            guard let name = check["name"]?.string else { return nil }
            checks.append(HealthCheck(name, inconclusive: check["inconclusive"]?.string))
        }
        for entry in findings {
            guard let check = entry["check"]?.string, let finding = HealthFinding(entry) else { return nil }
            checks.append(HealthCheck(check, [finding]))
        }
        let groups: [JSONValue] = json["validatorGroups"]?.array ?? []
        self.init(checks, validatorGroups: groups.map { ($0.array ?? []).compactMap(\.string) })
    }

    static var schema: JSONValue {
        func oneOf(_ values: [String]) -> JSONValue { ["type": "string", "enum": .array(values.map { .string($0) })] }
        let (text, optionalText) = (JSONSchema.text, JSONSchema.orNull(JSONSchema.text))
        let finding = JSONSchema.object(
            "health finding",
            [
                ("check", text), ("code", text), ("severity", oneOf(HealthFinding.Severity.allCases.map(\.rawValue))),
                ("subject", text), ("message", text), ("advice", optionalText),
            ])
        let check = JSONSchema.object("health check", [("name", text), ("inconclusive", optionalText)])
        return JSONSchema.object(
            "health report",
            [
                ("status", oneOf(Status.allCases.map(\.rawValue))), ("summary", text),
                ("findings", JSONSchema.array(of: finding)), ("checks", JSONSchema.array(of: check)),
                ("validatorGroups", JSONSchema.array(of: JSONSchema.array(of: text))),
            ])
    }
}

extension HealthFinding {
    fileprivate func json(check: String) -> JSONValue {
        [
            "check": .string(check), "code": .string(code.name), "severity": .string(severity.rawValue),
            "subject": .string(subject), "message": .string(message), "advice": optional(advice),
        ]
    }

    fileprivate init?(_ json: JSONValue) {
        guard let code = json["code"]?.string, let severity = json["severity"]?.string.flatMap(Severity.init),
            let subject = json["subject"]?.string, let message = json["message"]?.string
        else { return nil }
        self.init(Code(code), severity, subject: subject, message, advice: json["advice"]?.string)
    }
}

private func optional(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }
