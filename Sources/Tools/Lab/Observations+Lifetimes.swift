// A node loses its counters when it restarts, and must find its proofs again. So what it has shown belongs to one process.
extension Observations {
    /// A step has started a new process for a node.
    struct Start: Sendable, Hashable {
        let node: String
        let step: Int
        let at: Duration
    }

    /// The time during which observations of a node come from one process.
    struct Lifetime {
        /// Nil for the first process.
        let start: Start?
        /// When the next process started. Nil for the last one.
        let end: Duration?

        /// In the simulator, a node can be observed and then restarted at the same instant.
        func contains(_ time: Duration) -> Bool { start.map { time > $0.at } ?? true && time <= end ?? time }
    }

    /// The process that `node` has once `step` is executed. By default, its latest process.
    func lifetime(of node: String, atStep step: Int = .max) -> Lifetime {
        Lifetime(
            start: starts.last { $0.node == node && $0.step <= step },
            end: starts.first { $0.node == node && $0.step > step }?.at)
    }

    /// How often steps have started a process for `node`.
    public func startCount(of node: String) -> Int { starts.count { $0.node == node } }
}
