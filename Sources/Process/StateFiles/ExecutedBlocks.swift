import Primitives
import Synchronization

/// What dumps have computed for each block. Every dump reads all blocks in order, so a full cache keeps what it has:
/// evicting the oldest would make each lookup miss.
final class ExecutedBlocks<Value: Sendable>: Sendable {
    private typealias Entry = (hash: Hash32, value: Value, bytes: Int)

    private let bytesMax: Int
    private let state: Mutex<(entries: [Height: Entry], bytes: Int)> = .init(([:], 0))

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    func value(at height: Height, hash: Hash32) -> Value? {
        state.withLock { $0.entries[height] }.flatMap { $0.hash == hash ? $0.value : nil }
    }

    /// It replaces the value of a block that was rolled back.
    func keep(_ value: Value, bytes: Int, at height: Height, hash: Hash32) {
        state.withLock { state in
            let freed: Int = state.entries.removeValue(forKey: height)?.bytes ?? 0
            state.bytes -= freed
            guard state.bytes + bytes <= bytesMax else { return }
            state.entries[height] = (hash, value, bytes)
            state.bytes += bytes
        }
    }
}
