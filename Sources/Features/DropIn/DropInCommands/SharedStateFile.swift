import Commands
import Configuration
import Launcher
import Platform
import Primitives
import StateFiles
import Waiting

/// A state file that other processes may write too.
actor SharedStateFile {
    let path: String
    private let bytesMax: Int
    /// As this process found it, or last wrote it.
    private var known: FileVersion?
    private var savedHash: Int?
    private var hasWarned: Bool = false

    /// How long to wait for another process that is saving in the same directory.
    private static let lockTimeout: Duration = .seconds(30)
    /// The number of side files for the versions of other processes.
    static let displacedMax: Int = 32

    init(_ path: String, bytesMax: Int = AnvilDump.fileBytesMax) {
        (self.path, self.bytesMax, known) = (path, bytesMax, FileVersion(of: path))
    }

    /// - Parameter isAsStarted: Whether the chain is as it was before its first client.
    func save(_ text: Bytes, isAsStarted: Bool) async throws {
        guard !UserFile(path).isSpecial else { return try UserFile(path).write(text) }
        let mode: UInt16 = SettingsFile.mode(path) ?? 0o644
        guard text.count <= bytesMax else {
            try SettingsFile.write(text, to: path + ".oversized", mode: mode)
            throw TestnetError.operation(
                "a file above \(bytesMax.grouped) bytes cannot be loaded", reason: "the state is in \(path).oversized")
        }
        let lock: AdvisoryLock = try .init(on: SettingsPath.resolve(".", besides: path))
        defer { lock.release() }
        // Another process holds the lock, and its release sends no event.
        if await !Poll(every: .milliseconds(10), atMost: Self.lockTimeout).until({ lock.take() }) {
            try Task.checkCancellation()
            warn("another process keeps the directory of \(path) locked, so the state is saved without the lock")
        }
        var hasher: Hasher = .init()
        unsafe text.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        let hash: Int = hasher.finalize()
        if let found = FileVersion(of: path), found != known {
            if savedHash.map({ $0 == hash }) ?? isAsStarted {
                if !hasWarned { warn("another process has changed \(path); it is kept, as this chain has nothing new") }
                hasWarned = true
                return
            }
            let side: String = try keepDisplaced(found)
            warn(
                "another process has changed \(path); this chain has changed too, and replaces it. "
                    + "The other version is kept in \(side)")
        }
        try SettingsFile.write(text, to: path, mode: mode)
        // This save continues the previous one, so processes that take turns do not fill the side files.
        if savedHash != nil, let known, let side = sideFile(with: known) { System.removeFile(side) }
        (known, savedHash, hasWarned) = (FileVersion(of: path), hash, false)
    }

    private var sideFiles: [String] { (1...Self.displacedMax).map { "\(path).displaced-\($0)" } }

    /// - Parameter version: Nil for a name that is free.
    private func sideFile(with version: FileVersion?) -> String? { sideFiles.first { FileVersion(of: $0) == version } }

    /// Gives the file a second name, and returns that. The file itself must never be missing.
    private func keepDisplaced(_ version: FileVersion) throws -> String {
        if let side = sideFile(with: version) { return side }
        guard let side = sideFile(with: nil) else {
            throw TestnetError.operation(
                "another process has changed it, and \(Self.displacedMax) displaced versions are kept already",
                reason: "delete some of \(path).displaced-*")
        }
        do { try FileManager.default.linkItem(atPath: path, toPath: side) } catch {
            // Some file systems have no hard links.
            try FileManager.default.copyItem(atPath: path, toPath: side)
        }
        return side
    }
}
