import Configuration
import Platform
import Primitives

/// Records outside a node's directory which vote log the node has used last.
///
/// A directory that was moved aside and back is unchanged, so nothing in it shows that the node has voted since.
struct LastVoteLog {
    private let path: String
    private let lockPath: String

    /// - Parameter folder: Where the network keeps these records.
    init(of node: String, at logPath: String, in folder: String) {
        path = "\(folder)/\(node)"
        lockPath = logPath + ".lock"
    }

    /// The lock is made with the log, and never written.
    private var identity: Bytes { FileStatus(path: lockPath).map { Bytes("\($0.inode) \($0.changed)\n".utf8) } ?? [] }

    /// Whether the node has used another log since this one.
    func isOutdated() throws -> Bool {
        try FileStatus(path: path) != nil && Bytes(Data(contentsOf: URL(filePath: path))) != identity
    }

    /// Call it once the log is open, before the node votes.
    func record() throws {
        guard try FileStatus(path: path) == nil || isOutdated() else { return }
        try FileManager.default.createDirectory(
            at: URL(filePath: path).deletingLastPathComponent(), withIntermediateDirectories: true)
        try SettingsFile.write(identity, to: path)
    }
}
