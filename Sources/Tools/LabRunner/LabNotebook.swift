internal import Lab
internal import Synchronization

/// What a run has seen so far, told by everybody who watches it.
final class LabNotebook: Sendable {
    private struct Contents {
        var seen: Observations
        /// Nodes that a disruption has ended or frozen: their silence is no trouble.
        var resting: Set<String> = []
        var isRollingBack = false
    }

    private let contents: Mutex<Contents>
    private let start = ContinuousClock.now

    init(nodes: [Observations.Node]) {
        contents = Mutex(Contents(seen: Observations(nodes: nodes)))
    }

    /// Since the network was up.
    var now: Duration { ContinuousClock.now - start }

    /// All that was told, as of now.
    var observations: Observations {
        contents.withLock { contents in
            contents.seen.now = now
            return contents.seen
        }
    }

    func tell(_ body: (inout Observations) -> Void) {
        contents.withLock { contents in
            contents.seen.now = now
            body(&contents.seen)
        }
    }

    func rest(_ names: [String]) { contents.withLock { $0.resting.formUnion(names) } }
    func wake(_ names: [String]) { contents.withLock { $0.resting.subtract(names) } }
    func isResting(_ name: String) -> Bool { contents.withLock { $0.resting.contains(name) } }

    /// Blocks are ignored from now on until the rollback is told, because nodes differ in which chain they show.
    func beginRollback() { contents.withLock { $0.isRollingBack = true } }

    func cancelRollback() { contents.withLock { $0.isRollingBack = false } }

    func endRollback(to height: UInt64, common: UInt64, byStep step: Int) {
        contents.withLock { contents in
            (contents.seen.now, contents.isRollingBack) = (now, false)
            contents.seen.tellRollback(to: height, common: common, byStep: step)
        }
    }

    var rollbacks: [Observations.Rollback] { contents.withLock { $0.seen.rollbacks } }

    /// Runs `body` only if a block that was requested after `rollbacks` rollbacks is still on the chain.
    ///
    /// - Returns: Whether it has run.
    func tellBlock(after rollbacks: Int, _ body: (inout Observations) -> Void) -> Bool {
        contents.withLock { contents in
            guard !contents.isRollingBack, contents.seen.rollbacks.count == rollbacks else { return false }
            contents.seen.now = now
            body(&contents.seen)
            return true
        }
    }

    func startCount(of name: String) -> Int { contents.withLock { $0.seen.startCount(of: name) } }

    /// Where a fault that was ordered has not yet happened.
    var awaited: [Observations.Act] {
        contents.withLock { $0.seen.acts.filter { ($0.effect == nil || $0.isUnplaced) && $0.refusal == nil } }
    }
}
