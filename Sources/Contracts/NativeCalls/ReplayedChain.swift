import EVM
import Synchronization
package import Validation

/// A chain whose transactions a contract executes again, to check a proof.
package struct ReplayedChain {
    package let spec: ChainSpec
    let monitor: ReplayMonitor
}

/// Notices that a replayed transaction wants to verify a proof with prepaid gas.
///
/// The caller has not paid for that work, and such replays could be nested without limit. So the transaction halts
/// instead, which it did not do in its own block, and the result of the whole replay must be discarded.
final class ReplayMonitor: Sendable {
    private let state = Mutex(false)

    var isAbandoned: Bool { state.withLock { $0 } }

    func abandon() { state.withLock { $0 = true } }
}

extension SystemCall {
    /// Reverts if the results of a replay on `chain` are invalid. Call it after every replay, before using them.
    package func requireFaithfulReplay(on chain: ReplayedChain) throws(Failure) {
        try require(
            !chain.monitor.isAbandoned, "a transaction that verifies a proof with prepaid gas cannot be replayed")
    }
}
