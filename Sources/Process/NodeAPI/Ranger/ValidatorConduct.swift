package import Health
package import Incidents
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
            Conviction(proof: $0.id, rule: $0.rule, height: $0.height, summary: $0.headline)
        }
    }

    package static let format: JSONFormat<Self> = .object("ValidatorConduct", blank: .init(.blank, proven: nil)) {
        fields in
        fields.inline(\.score, ValidatorScore.format)
        fields.nullable("proven", \.proven, Conviction.format, "Its latest fault that is neither a drill nor undone.")
    }

    /// Most are notices, because the chain tolerates such a validator.
    package func findings(about name: String) -> [HealthFinding] {
        let conviction: HealthFinding? = proven.map {
            HealthFinding(
                .validatorConvicted, .notice, subject: name,
                "the validator is still in the council, although a fault at height \($0.height) is proven against it",
                advice: "See `firetower faults show \($0.proof.hex.prefix(10))`.")
        }
        return [conviction].compactMap(\.self)
            + (score.observed + score.refusals).map { observation in
                let (code, advice): (HealthFinding.Code, String) =
                    switch observation.kind {
                    case .silence: (.validatorSilent, "See `firetower logs \(name)`.")
                    case .failedTurns: (.validatorFailingTurns, "See `firetower explain \(observation.last)`.")
                    case .censorship:
                        (.validatorCensoring, "To remove it from the council, run `firetower remove \(name)`.")
                    case .refusal: (.validatorRefusing, "Compare the limits of its pool with those of the rangers.")
                    case .unrequestedOverride:
                        (.validatorOverriding, "To undo it, run `firetower rollback \(observation.since - 1)`.")
                    }
                return HealthFinding(
                    code, observation.isWarning ? .warning : .notice, subject: name,
                    "the validator \(observation.text) (observed, not proven)",
                    advice: advice)
            }
    }
}

/// The merged conduct of the validators, with their convictions.
package struct CouncilConduct: JSONDocument {
    package var witnesses: [Address] = []
    package var validators: [ValidatorConduct] = []

    package init() {}

    /// - Parameter accounts: By node name, the result of `ranger_conduct`.
    package init(_ accounts: [String: [ValidatorConduct]], in diagnosis: Diagnosis) {
        let merged: MergedConduct = .init(
            diagnosis.current.compactMap { node in
                accounts[node.name].flatMap {
                    node.status?.conduct(of: node.status?.address ?? node.address, scores: $0.map(\.score))
                }
            }, forkHeight: diagnosis.fork?.height)
        // A proof holds whoever reports it, unless a rollback has undone the fault.
        let all: [ValidatorConduct] = diagnosis.current.flatMap { accounts[$0.name] ?? [] }
        witnesses = merged.witnesses
        validators = merged.scores.map { score in
            var validator: ValidatorConduct = .init(score, proven: nil)
            validator.proven = all.filter { $0.score.validator == score.validator }.compactMap(\.proven).max {
                $0.height < $1.height
            }
            return validator
        }
    }

    package static let format: JSONFormat<Self> = .object("CouncilConduct", blank: .init()) { fields in
        fields.required("witnesses", \.witnesses, .array(.address), "The counts are those of the first.")
        fields.required("validators", \.validators, .array(ValidatorConduct.format))
    }
}

extension HealthFinding.Code {
    package static let validatorConvicted: Self = .init("validator.convicted")
    package static let validatorSilent: Self = .init("validator.silent")
    package static let validatorFailingTurns: Self = .init("validator.failingTurns")
    package static let validatorCensoring: Self = .init("validator.censoring")
    package static let validatorRefusing: Self = .init("validator.refusing")
    package static let validatorOverriding: Self = .init("validator.overriding")
}

extension HealthCheck {
    package static let conduct: String = "conduct"

    /// There is no check while there is nothing to report.
    package static func conduct(of validators: [ValidatorConduct], named name: (Address) -> String) -> [HealthCheck] {
        let findings: [HealthFinding] = validators.flatMap { $0.findings(about: name($0.score.validator)) }
        return findings.isEmpty ? [] : [HealthCheck(conduct, findings)]
    }
}
