import Chain
import Configuration
import Node
import Platform
import Primitives
import Storage

/// Keeps across a restart what a replay needs: the order of the kept transactions, and the requests of clients.
///
/// Each of the two files has the era's id, and then RLP.
struct ReplayFile: Sendable {
    private let path: String
    private let requestsPath: String

    init(in directory: String) { (path, requestsPath) = (directory + "/replay.rlp", directory + "/requests.rlp") }

    private static func content(of path: String, era: Hash32) throws -> Bytes? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let bytes: Bytes = .init(try Data(contentsOf: URL(filePath: path)))
        return bytes.starts(with: era.bytes) ? Bytes(bytes.dropFirst(era.bytes.count)) : nil
    }

    func write(requests: [Hash32], era: Hash32) throws {
        var encoder: RLPEncoder = .init()
        encoder.append(list: requests)
        try SettingsFile.write(era.bytes + encoder.bytes, to: requestsPath)
    }

    /// Nil if none were stored in this era.
    func requests(era: Hash32) throws -> [Hash32]? {
        guard let bytes = try Self.content(of: requestsPath, era: era) else { return nil }
        var decoder: RLPDecoder = .init(bytes)
        do { return try decoder.array(of: Hash32.self, max: bytes.count) } catch {
            throw ConfigurationError.senseless(
                file: requestsPath, reason: "\(error). Delete the file; a recovery may then omit the latest cheat codes"
            )
        }
    }

    func write(_ queue: ReplayQueue, era: Hash32) throws {
        if !queue.isEmpty {
            try SettingsFile.write(era.bytes + queue.rlp, to: path)
        } else if FileManager.default.fileExists(atPath: path) {
            try SettingsFile.remove(path)
        }
    }

    /// What the stored chain does not include yet.
    func read(era: Hash32, on view: StoreView) throws -> ReplayQueue {
        guard let bytes = try Self.content(of: path, era: era) else { return ReplayQueue() }
        var queue: ReplayQueue
        do { queue = try ReplayQueue(rlp: bytes) } catch {
            throw ConfigurationError.senseless(
                file: path, reason: "\(error). Delete the file to include the kept transactions in any order")
        }
        try queue.skip { hash throws(StorageError) in try view.place(ofTransaction: hash, atHand: []) != nil }
        return queue
    }
}
