import Chain
import Configuration
import Node
import Platform
import Primitives
import Storage

/// Keeps the order of a rollback's kept transactions across a restart: the era's id, and the RLP of the queue.
struct ReplayFile: Sendable {
    private let path: String

    init(in directory: String) { path = directory + "/replay.rlp" }

    func write(_ queue: ReplayQueue, era: Hash32) throws {
        if !queue.isEmpty {
            try SettingsFile.write(era.bytes + queue.rlp, to: path)
        } else if FileManager.default.fileExists(atPath: path) {
            try SettingsFile.remove(path)
        }
    }

    /// What the stored chain does not include yet.
    func read(era: Hash32, on view: StoreView) throws -> ReplayQueue {
        guard FileManager.default.fileExists(atPath: path),
            case let bytes = Bytes(try Data(contentsOf: URL(filePath: path))), bytes.starts(with: era.bytes)
        else { return ReplayQueue() }
        var queue: ReplayQueue
        do { queue = try ReplayQueue(rlp: Bytes(bytes.dropFirst(era.bytes.count))) } catch {
            throw ConfigurationError.senseless(
                file: path, reason: "\(error). Delete the file to include the kept transactions in any order")
        }
        try queue.skip { hash throws(StorageError) in try view.place(ofTransaction: hash, atHand: []) != nil }
        return queue
    }
}
