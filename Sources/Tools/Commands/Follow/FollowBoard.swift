import EthRPC
import Follower
import NodeAPI
import Primitives
import RPCServer
import Synchronization

/// What clients may ask about a chain that is followed, without waiting for whoever follows it.
final class FollowBoard: Sendable {
    private struct State {
        var progress: FollowProgress?
        /// Those of this run.
        var findings: [Discrepancy] = []
        /// All that were ever found, as JSON.
        var told: [Bytes]
        /// What the network's nodes said last while they gave no block.
        var hindrance: String?
        var rollbacks: RollbackHistory = .init()
    }

    private let state: Mutex<State>
    /// Where clients hear of new blocks.
    let events = EventHub()

    /// - Parameter told: What earlier runs have found.
    init(told: [Bytes] = []) { state = Mutex(State(told: told)) }

    var written: Height { state.withLock { $0.progress?.written ?? 0 } }
    /// The first block after which the state is known; nil while none is.
    var firstState: Height? { state.withLock { $0.progress?.firstState } }
    /// The last block that was checked, and the last that there is.
    var progress: (checked: Height, head: Height) {
        state.withLock { ($0.progress?.height ?? 0, $0.progress?.head ?? 0) }
    }
    /// The last block that was executed.
    var executed: Height { state.withLock { $0.progress?.executed ?? 0 } }
    var findings: [Discrepancy] { state.withLock(\.findings) }
    var told: [Bytes] { state.withLock(\.told) }
    var hindrance: String? { state.withLock(\.hindrance) }
    var rollbacks: RollbackHistory { state.withLock(\.rollbacks) }

    func tell(_ finding: Bytes) { state.withLock { $0.told.append(finding) } }

    /// - Parameter line: Nil removes the finding.
    func replace(_ finding: Bytes, by line: Bytes?) {
        state.withLock { $0.told = $0.told.compactMap { $0 == finding ? line : $0 } }
    }

    func take(_ event: FollowEvent) {
        let before = written
        defer { if written != before { events.publish(.head(written)) } }
        state.withLock { state in
            switch event {
            case .reached(let progress): (state.progress, state.hindrance) = (progress, nil)
            case .found(let finding): state.findings.append(finding)
            case .rolledBack(let progress), .restarted(let progress):
                state.progress = progress
                state.rollbacks.add(to: progress.written)
            case .unverified, .withdrawn: break
            case .waiting(let node, let reason): state.hindrance = "\(node): \(reason)"
            }
        }
    }
}
