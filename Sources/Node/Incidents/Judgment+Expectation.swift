extension Judgment {
    /// Whether the injection is to accuse nobody.
    ///
    /// - Parameter mayBeHarmless: Whether a valid block is no failure, as for an edit that the user has not chosen.
    package func forbidsProof(mayBeHarmless: Bool) -> Bool {
        outcome.injection.expectedRule.map { $0 == "none" } ?? (mayBeHarmless && outcome.isHarmless)
    }

    /// Whether the injection has had the result that was asked for. Nil if that could not be checked.
    ///
    /// - Parameters:
    ///   - isDetected: Whether the required nodes have detected it in time.
    ///   - isWitnessed: Whether the required nodes have validated its height. Without that, silence shows nothing.
    package func isAsExpected(isDetected: Bool, isWitnessed: Bool, mayBeHarmless: Bool) -> Bool? {
        guard hasOccurred else { return nil }
        guard forbidsProof(mayBeHarmless: mayBeHarmless) else { return isDetected }
        return !proofs.isEmpty ? false : isWitnessed ? true : nil
    }
}
