package import Health
package import JSON
package import Primitives
package import Ranger

/// What a node has proven against a validator, and what it has only observed.
package struct ValidatorConduct: JSONDocument {
    package struct Conviction: JSONDocument {
        package var proof: Hash32 = .zero
        package var rule: String = ""
        package var height: Height = 0
        package var summary: String = ""

        package static let format: JSONFormat<Self> = .object("StandingConviction", blank: .init()) { fields in
            fields.required("proof", \.proof, .hash)
            fields.required("rule", \.rule, .string)
            fields.required("height", \.height, .quantity)
            fields.required("summary", \.summary, .string)
        }
    }

    package var score: ValidatorScore
    package var proven: Conviction?

    package init(_ score: ValidatorScore, proven fault: FaultReport?) {
        self.score = score
        proven = fault.map {
            Conviction(proof: $0.id, rule: $0.rule, height: $0.height, summary: $0.summary ?? $0.rule)
        }
    }

    package static let format: JSONFormat<Self> = .object("ValidatorConduct", blank: .init(.blank, proven: nil)) {
        fields in
        fields.inline(\.score, ValidatorScore.format)
        fields.nullable("proven", \.proven, Conviction.format, "Its latest fault that is neither a drill nor undone.")
    }

    /// They are notices, because the chain tolerates such a validator.
    package func findings(about name: String) -> [HealthFinding] {
        let conviction: HealthFinding? = proven.map {
            HealthFinding(
                .validatorConvicted, .notice, subject: name,
                "the validator is still in the council, although a fault at height \($0.height) is proven against it",
                advice: "See `firetower faults show \($0.proof.hex.prefix(10))`.")
        }
        return [conviction].compactMap(\.self)
            + score.observed.map { observation in
                let (code, advice): (HealthFinding.Code, String) =
                    switch observation.kind {
                    case .silence: (.validatorSilent, "See `firetower logs \(name)`.")
                    case .failedTurns: (.validatorFailingTurns, "See `firetower explain \(observation.last)`.")
                    case .censorship: (.validatorCensoring, "The method ranger_conduct lists all such accounts.")
                    }
                return HealthFinding(
                    code, .notice, subject: name, "the validator \(observation.text) (observed, not proven)",
                    advice: advice)
            }
    }
}

extension HealthFinding.Code {
    package static let validatorConvicted: Self = .init("validator.convicted")
    package static let validatorSilent: Self = .init("validator.silent")
    package static let validatorFailingTurns: Self = .init("validator.failingTurns")
    package static let validatorCensoring: Self = .init("validator.censoring")
}

extension HealthCheck {
    package static let conduct: String = "conduct"

    /// There is no check while there is nothing to report.
    package static func conduct(of validators: [ValidatorConduct], named name: (Address) -> String) -> [HealthCheck] {
        let findings: [HealthFinding] = validators.flatMap { $0.findings(about: name($0.score.validator)) }
        return findings.isEmpty ? [] : [HealthCheck(conduct, findings)]
    }
}
