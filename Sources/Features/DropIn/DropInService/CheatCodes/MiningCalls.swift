import RPCServer
import Synchronization
import Waiting

/// The mining calls that are in progress on this node. A rollback waits for them, so that it splits none.
final class MiningCalls: Sendable {
    /// A call on a stalled chain must not keep the rollback out for ever.
    private static let waitMax: Duration = .seconds(20)

    private let count: Atomic<Int> = .init(0)
    private let ends: ChangeSignal = .init()

    func run<Value>(_ call: () async throws(RPCError) -> Value) async throws(RPCError) -> Value {
        count.add(1, ordering: .sequentiallyConsistent)
        defer {
            count.subtract(1, ordering: .sequentiallyConsistent)
            ends.notify()
        }
        return try await call()
    }

    /// A call that takes longer fails with the rollback.
    func waitForAll() async {
        _ = await ends.wait(atMost: Self.waitMax) { count.load(ordering: .sequentiallyConsistent) == 0 }
    }
}
