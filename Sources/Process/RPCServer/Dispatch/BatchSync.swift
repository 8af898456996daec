import Synchronization

/// The disk sync that the calls of one batch share. The batch is answered only after it.
package final class BatchSync: Sendable {
    /// Returns why the changes are not on disk.
    package typealias Sync = @Sendable () async -> String?

    private enum State {
        case open(Sync?)
        case closed
    }

    @TaskLocal private static var current: BatchSync?
    private let state: Mutex<State> = Mutex(.open(nil))

    /// Runs `sync` now, unless the present call is part of a batch. Then it runs once, after the batch's last call.
    package static func perform(_ sync: @escaping Sync) async -> String? {
        let isDeferred: Bool? = current?.state.withLock { state in
            // A task that a call has started may outlive its batch.
            guard case .open = state else { return false }
            state = .open(sync)
            return true
        }
        return isDeferred == true ? nil : await sync()
    }

    /// Runs the calls of a batch, and then their sync.
    ///
    /// - Returns: The failure of that sync.
    static func after(_ calls: () async -> Void) async -> String? {
        let batch: BatchSync = BatchSync()
        await $current.withValue(batch, operation: calls)
        let last: State = batch.state.withLock { state in
            defer { state = .closed }
            return state
        }
        guard case .open(let sync?) = last else { return nil }
        return await sync()
    }
}
