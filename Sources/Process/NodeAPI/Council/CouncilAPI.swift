package import JSON
package import Ranger

/// The methods of the `council_` namespace.
package enum CouncilAPI {
    package static let scores: MethodDeclaration<Void, [ValidatorScore]> = .init(
        "council_scores", "Returns each validator's performance over the latest sealed blocks.",
        result: "array of objects", .array(ValidatorScore.format))
}
