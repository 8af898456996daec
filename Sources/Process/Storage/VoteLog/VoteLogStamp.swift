internal import Journals
internal import Platform
internal import Primitives

/// Tells whether a vote log is the file that its validator last wrote, or a copy that may be older.
///
/// No copy can keep a file's change time (ctime), not even one that overwrites the file and preserves its inode and its
/// modification time. So a file beside the log records that time after every write. It is not synced with each vote.
struct VoteLogStamp {
    /// Of the log's end, enough to tell it from another log of that size.
    private static let tailBytes: Int = 64

    private struct Entry: Equatable {
        static let byteCount: Int = 5 * 8

        /// The lock file is never written, so this changes only if the directory is copied or overwritten.
        let lockChanged: UInt64
        let inode: UInt64
        let size: UInt64
        let tailChecksum: UInt64
        let changed: UInt64

        var bytes: Bytes {
            [lockChanged, inode, size, tailChecksum, changed].flatMap { word in
                (0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
            }
        }

        static func read(_ bytes: Bytes) -> Entry? {
            guard bytes.count == byteCount else { return nil }
            let words: [UInt64] = stride(from: 0, to: byteCount, by: 8).map { start in
                bytes[start..<start + 8].reversed().reduce(0) { $0 << 8 | UInt64($1) }
            }
            return Entry(
                lockChanged: words[0], inode: words[1], size: words[2], tailChecksum: words[3], changed: words[4])
        }
    }

    private let file: File
    private let lockChanged: UInt64

    init(ofLog path: String, lock: File) throws(FileError) {
        file = try File(path + ".stamp", .any)
        lockChanged = try lock.status().changed
    }

    func matches(_ log: File) throws(FileError) -> Bool {
        let now: FileStatus = try log.status()
        guard let last = Entry.read(try file.read(count: Entry.byteCount, at: 0)), last.lockChanged == lockChanged,
            last.inode == now.inode, last.size <= now.size,
            try last.tailChecksum == Self.tailChecksum(of: log, endingAt: last.size)
        else { return false }
        // After a crash the stamp may lack the last writes. The log then continues what was stamped, which no earlier copy
        // does, and its last change was a write.
        return last.size < now.size ? now.changed == now.modified : now.changed == last.changed
    }

    func record(_ log: File) throws(FileError) {
        let now: FileStatus = try log.status()
        let entry: Entry = .init(
            lockChanged: lockChanged, inode: now.inode, size: now.size,
            tailChecksum: try Self.tailChecksum(of: log, endingAt: now.size), changed: now.changed)
        try file.write(entry.bytes, at: 0)
    }

    func sync() throws(FileError) { try file.sync() }

    /// No log matches afterwards, whatever is written to it.
    func erase() throws(FileError) {
        guard try file.byteCount() > 0 else { return }
        try file.truncate(to: 0)
        try file.sync()
    }

    private static func tailChecksum(of log: File, endingAt end: UInt64) throws(FileError) -> UInt64 {
        let count: Int = min(tailBytes, Int(end))
        return UInt64(Checksum.of(try log.read(count: count, at: Int(end) - count)))
    }
}
