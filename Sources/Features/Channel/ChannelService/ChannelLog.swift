import ChannelAgents
import Primitives
import Storage
import Synchronization

/// A channel node's records on disk.
final class ChannelLog: ChannelRecords {
    private struct State {
        let store: RecordStore
        /// Of a read. The node has then acted without a record, so nothing more may be written.
        var failure: StorageError?
    }

    private let state: Mutex<State>

    private static let version = 1
    /// Every log has this record from its creation. A file without it has been emptied or deleted.
    private static let markerKey: Bytes = [0]

    static func create(at path: String) throws(StorageError) {
        try RecordStore(path: path, version: version).commit([(markerKey, [])])
    }

    /// Replaces a missing log by one that says so.
    init(path: String) throws(StorageError) {
        state = Mutex(State(store: try RecordStore(path: path, version: Self.version)))
        if record(Self.markerKey) == nil { try commit([(Self.markerKey, []), ChannelNode.lostLogRecord]) }
    }

    func record(_ key: Bytes) -> Bytes? { reading { store throws(StorageError) in try store.value(for: key) } }

    func records(startingWith prefix: UInt8) -> [Bytes] {
        reading { store throws(StorageError) in try store.values(from: [prefix], before: [prefix + 1]) } ?? []
    }

    private func reading<Value: Sendable>(_ read: (RecordStore) throws(StorageError) -> Value?) -> Value? {
        state.withLock { state in
            do throws(StorageError) { return try read(state.store) } catch {
                state.failure = error
                return nil
            }
        }
    }

    /// - Throws: Also if a read has failed, even with nothing to write.
    func commit(_ writes: [(key: Bytes, value: Bytes?)]) throws(StorageError) {
        try state.withLock { state throws(StorageError) in
            if let failure = state.failure { throw failure }
            if !writes.isEmpty { try state.store.commit(writes) }
        }
    }
}
