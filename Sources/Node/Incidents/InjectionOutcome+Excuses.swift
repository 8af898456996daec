extension Sequence<InjectionOutcome> {
    /// Whether one of the injections has ordered the fault. Only such a fault is excused once a rollback has undone it.
    package func explain(_ proof: FaultReport) -> Bool {
        contains { outcome in
            outcome.turns.contains { $0.covers(proof) }
                || !proof.guilty.isEmpty && proof.guilty.allSatisfy { outcome.excuses($0, for: proof) }
        }
    }
}
