import Primitives

/// What clients have requested and been told. It knows nothing of how operations work.
struct ClientHistory: Sendable {
    /// A transaction or a cheat code. Each has a number, and no other has its effect.
    struct Change: Sendable {
        let requestedAt: Duration
        var confirmedAt: Duration?
    }

    struct Discard: Sendable {
        let requestedAt: Duration
        /// Nil while it runs, and forever if the client got no definite answer.
        var endedAt: Duration?
        /// Whether it was refused, or must keep all changes.
        var isHarmless: Bool
    }

    var changes: [Change] = []
    var rollbacks: [Discard] = []

    /// The changes that a read must show if it began at this time and ends now.
    func required(at start: Duration) -> Set<Int> {
        Set(
            changes.indices.filter { number in
                let change: Change = changes[number]
                return change.confirmedAt.map { $0 < start } == true
                    && !rollbacks.contains { !$0.isHarmless && $0.endedAt ?? change.requestedAt >= change.requestedAt }
            })
    }

    /// The changes that a revert must have removed. Those that were still under way may come after it.
    func forbidden(after rollback: Int, keeping snapshot: Set<Int>) -> Set<Int> {
        Set(changes.indices.filter { changes[$0].confirmedAt.map { $0 < rollbacks[rollback].requestedAt } == true })
            .subtracting(snapshot)
    }

    func isAlone(_ rollback: Int) -> Bool {
        rollbacks.indices.allSatisfy {
            $0 == rollback || rollbacks[$0].endedAt.map { $0 < rollbacks[rollback].requestedAt } == true
        }
    }
}
