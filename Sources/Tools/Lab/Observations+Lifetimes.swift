public import Primitives

// A node loses its counters when it restarts, and must find its proofs again. So what it has shown belongs to one process.
// A rollback has the same effect on every node: it computes its scores again, and follows the chain again.
extension Observations {
    /// A step has started a new process for a node, or rolled its chain back.
    struct Start: Sendable, Hashable {
        let node: String
        let step: Int
        let at: Duration
    }

    /// A step has rolled the chain back.
    public struct Rollback: Sendable, Hashable {
        let step: Int
        /// The last block that was kept.
        public let height: Height
        /// The last block that all nodes have kept. It is lower if the recovery has chosen a branch of a fork.
        let commonHeight: Height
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
        let starts = starts.filter { $0.node == node }
        return Lifetime(start: starts.last { $0.step <= step }, end: starts.first { $0.step > step }?.at)
    }

    /// How many rollbacks there have been once `step` is executed.
    func era(atStep step: Int) -> Int { rollbacks.count { $0.step <= step } }

    /// The highest block that any node had at `time`, on the chain as it is once `step` is executed.
    func highest(atStep step: Int, until time: Duration) -> Height {
        let era = era(atStep: step)
        let kept = era == 0 ? 0 : rollbacks[era - 1].height
        return nodes.indices.reduce(kept) { max($0, blockLog[$1, era: era].head(at: time) ?? 0) }
    }

    /// The block of the latest snapshot.
    public var snapshotHeight: Height? { acts.compactMap(\.head).last }

    /// How many blocks ahead a fault is injected if its step has no height.
    public static let faultLead: Height = 3

    /// The height for such a fault, and whether an earlier fault forces it. Faults are told apart by their heights, also
    /// across a rollback.
    public var nextFaultHeight: (height: Height, isForced: Bool) {
        let soon = highest(atStep: .max, until: now) + Self.faultLead
        guard let last = acts.compactMap(\.height).max(), last >= soon else { return (soon, false) }
        return (last + 1, true)
    }

    /// How often steps have restarted `node` or rolled it back.
    public func startCount(of node: String) -> Int { starts.count { $0.node == node } }
}
