/// The outcomes of things that were asked for together, some of which were refused before the others went on.
///
/// - Parameters:
///   - refusals: For each thing, in the order in which they were asked for, why it was refused; nil where it went on.
///   - results: What came of those that went on, in the same order.
/// - Returns: One outcome for each thing.
/// - Precondition: There is a result for each that went on.
@inlinable
public func outcomes<Success, Refusal: Error>(
    refused refusals: [Refusal?], others results: [Result<Success, Refusal>]
) -> [Result<Success, Refusal>] {
    var rest = results[...]
    let outcomes = refusals.map { refusal -> Result<Success, Refusal> in
        if let refusal { return .failure(refusal) }
        guard let result = rest.popFirst() else { preconditionFailure("what went on has a result") }
        return result
    }
    precondition(rest.isEmpty, "what was refused has no result")
    return outcomes
}
