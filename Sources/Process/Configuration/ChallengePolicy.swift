internal import JSON

/// When a ranger challenges false claims in the court: the setting `rangersChallenge`.
public enum ChallengePolicy: Sendable, CaseIterable {
    case never
    /// From the middle of the challenge period on, if no other account has challenged the claim.
    case fallback
    case immediately

    private var json: JSONValue {
        switch self {
        case .never: false
        case .fallback: "fallback"
        case .immediately: true
        }
    }

    static let format: JSONFormat<ChallengePolicy> = .scalar(
        "true, false or \"fallback\"", schema: ["enum": .array(allCases.map(\.json))],
        parse: { json in allCases.first { $0.json == json } }, write: { $0.json })
}
