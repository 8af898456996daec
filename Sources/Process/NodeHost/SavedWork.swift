import Configuration
import Platform
import Primitives
import Synchronization

/// The pending overrides and transactions of snapshots, one file each. The least recently used are deleted first.
final class SavedWork: Sendable {
    static let filesMax: Int = 1_024
    static let bytesMax: Int = 256 << 20

    private let folder: String
    /// Least recently used first. Nil until the folder has been listed.
    private let files = Mutex<[(key: UInt64, bytes: Int)]?>(nil)

    init(in directory: String) { folder = directory + "/snapshots" }

    /// Returns false if other bytes have this key.
    func write(_ bytes: Bytes, as key: UInt64) throws -> Bool {
        try withFiles { files in
            if let known = try use(key, in: &files) { return known == bytes }
            try SettingsFile.write(bytes, to: path(of: key))
            files.append((key, bytes.count))
            while files.count > 1, files.count > Self.filesMax || files.reduce(0, { $0 + $1.bytes }) > Self.bytesMax {
                try SettingsFile.remove(path(of: files.removeFirst().key))
            }
            return true
        }
    }

    func read(_ key: UInt64) throws -> Bytes? { try withFiles { try use(key, in: &$0) } }

    /// For the folder of a node that is stopped or paused. It changes nothing.
    func peek(_ key: UInt64) throws -> Bytes? {
        FileManager.default.fileExists(atPath: path(of: key))
            ? Bytes(try Data(contentsOf: URL(filePath: path(of: key)))) : nil
    }

    private func use(_ key: UInt64, in files: inout [(key: UInt64, bytes: Int)]) throws -> Bytes? {
        guard let position = files.lastIndex(where: { $0.key == key }) else { return nil }
        files.append(files.remove(at: position))
        return Bytes(try Data(contentsOf: URL(filePath: path(of: key))))
    }

    private func withFiles<Answer: Sendable>(
        _ body: (inout [(key: UInt64, bytes: Int)]) throws -> Answer
    ) throws -> Answer {
        try files.withLock { known in
            var files = try known ?? list()
            defer { known = files }
            return try body(&files)
        }
    }

    /// Snapshots of low blocks come last, because test suites keep those for longest.
    private func list() throws -> [(key: UInt64, bytes: Int)] {
        let manager = FileManager.default
        try manager.createDirectory(atPath: folder, withIntermediateDirectories: true)
        return try manager.contentsOfDirectory(atPath: folder).compactMap { UInt64($0, radix: 16) }.sorted(by: >).map {
            ($0, Int(try manager.attributesOfItem(atPath: path(of: $0))[.size] as? UInt ?? 0))
        }
    }

    private func path(of key: UInt64) -> String { "\(folder)/\(String(key, radix: 16))" }
}
