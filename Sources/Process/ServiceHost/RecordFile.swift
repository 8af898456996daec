package import OffChain
package import Primitives
import Storage
import Synchronization

/// A service's records on disk.
package final class RecordFile: DurableRecords {
    private struct State {
        let store: RecordStore
        /// Of a read. The service has then acted without a record, so nothing more may be written.
        var failure: StorageError?
    }

    private let state: Mutex<State>

    private static let version = 1
    /// Every file has this record from its creation. A file without it has been emptied or deleted.
    private static let markerKey: Bytes = [0]
    /// No key is longer.
    private static let keyBytesMax = 64

    static func create(at path: String) throws {
        try RecordStore(path: path, version: version).commit([(markerKey, [])])
    }

    /// - Parameter lossRecord: Is written if the file was missing.
    package init(path: String, lossRecord: (key: Bytes, value: Bytes?)) throws {
        state = Mutex(State(store: try RecordStore(path: path, version: Self.version)))
        if record(Self.markerKey) == nil { try commit([(Self.markerKey, []), lossRecord]) }
    }

    package func record(_ key: Bytes) -> Bytes? { reading { store throws(StorageError) in try store.value(for: key) } }

    package func records(startingWith prefix: Bytes) -> [Bytes] {
        let end: Bytes = prefix + Bytes(repeating: .max, count: Self.keyBytesMax)
        return reading { store throws(StorageError) in try store.values(from: prefix, before: end) } ?? []
    }

    private func reading<Value: Sendable>(_ read: (RecordStore) throws(StorageError) -> Value?) -> Value? {
        state.withLock { state in
            do throws(StorageError) { return try read(state.store) } catch {
                state.failure = error
                return nil
            }
        }
    }

    package func commit(_ writes: [(key: Bytes, value: Bytes?)]) throws(RecordFailure) {
        do throws(StorageError) {
            try state.withLock { state throws(StorageError) in
                if let failure = state.failure { throw failure }
                if !writes.isEmpty { try state.store.commit(writes) }
            }
        } catch {
            throw RecordFailure("\(error)")
        }
    }
}
