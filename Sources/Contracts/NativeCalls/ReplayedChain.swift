import EVM
import Primitives
import Synchronization
package import Validation

/// A chain whose transactions a contract executes again, to check a proof.
package struct ReplayedChain {
    package let spec: ChainSpec
    let monitor: ReplayMonitor
}

/// Answers for a replayed transaction that wants to verify a staged proof.
///
/// The caller has not paid for that work, and such replays could be nested without limit. So the replay uses an assumed
/// outcome. Without one the transaction halts, which it did not do in its own block, and the result of the whole replay
/// must be discarded.
final class ReplayMonitor: Sendable {
    private let assumption: StagedOutcome?
    private let state = Mutex(false)

    init(assuming assumption: StagedOutcome?) { self.assumption = assumption }

    var isAbandoned: Bool { state.withLock { $0 } }

    /// Nil abandons the replay.
    func outcome(ofStatement hash: Hash32) -> StagedOutcome? {
        if assumption?.statement == hash { return assumption }
        state.withLock { $0 = true }
        return nil
    }
}

extension SystemCall {
    /// Reverts if the results of a replay on `chain` are invalid. Call it after every replay, before using them.
    package func requireFaithfulReplay(on chain: ReplayedChain) throws(Failure) {
        try require(
            !chain.monitor.isAbandoned, "a transaction that verifies a proof with prepaid gas cannot be replayed")
    }
}
