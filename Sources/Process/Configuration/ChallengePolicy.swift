internal import JSON

/// When a ranger challenges false claims in the court: the setting `rangersChallenge`.
public enum ChallengePolicy: Sendable, CaseIterable {
    case never
    /// From the middle of the challenge period on, if no other account has challenged the claim.
    case fallback
    case immediately

    var json: JSONValue {
        switch self {
        case .never: false
        case .fallback: "fallback"
        case .immediately: true
        }
    }
}

extension JSONField {
    func challengePolicy() throws(ConfigurationError) -> ChallengePolicy {
        guard let policy = ChallengePolicy.allCases.first(where: { $0.json == value }) else {
            throw fault("true, false or \"fallback\"")
        }
        return policy
    }
}
