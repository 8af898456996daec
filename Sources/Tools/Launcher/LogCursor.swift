import Platform
import Primitives

/// Reads the lines that another process appends to a log, also across a rotation.
package struct LogCursor: Sendable {
    private let path: String
    /// Nil while there is no file.
    private var inode: UInt64?
    private var offset: UInt64 = 0
    private var partialLine: Bytes = []

    /// Begins at the first line.
    package init(_ path: String) { self.path = path }

    /// Begins at the present end.
    package init(atEndOf path: String) {
        self.path = path
        if let file = LogFile(path) { (inode, offset) = (file.inode, file.size) }
    }

    /// The whole lines that are new since the last call.
    package mutating func nextLines() -> [String] {
        guard let file = LogFile(path) else { return [] }
        if file.inode != inode || file.size < offset {
            // After two rotations, the previous file is new as a whole.
            if inode != nil, file.inode != inode, let previous = LogFile(path + LogRotation.previousSuffix) {
                partialLine += previous.read(from: previous.inode == inode ? offset : 0)
            }
            (inode, offset) = (file.inode, 0)
        }
        let new: Bytes = file.read(from: offset)
        offset += UInt64(new.count)
        partialLine += new
        guard let end = partialLine.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        defer { partialLine.removeFirst(end + 1) }
        return partialLine[..<end].split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
    }
}

/// An open log, which stays the same file if its writer rotates it.
package final class LogFile {
    let inode: UInt64
    /// When it was opened.
    package let size: UInt64
    private let descriptor: Int32

    /// Nil if there is no such file.
    package init?(_ path: String) {
        let file: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        var status: stat = stat()
        guard file >= 0 else { return nil }
        _ = unsafe fstat(file, &status)
        (descriptor, inode, size) = (file, UInt64(status.st_ino), UInt64(status.st_size))
    }

    deinit { close(descriptor) }

    /// The bytes from `start` to `size`, but at most a full log.
    func read(from start: UInt64) -> Bytes {
        guard start < size else { return [] }
        let count: Int = Int(min(size - start, UInt64(LogRotation.defaultBytesMax)))
        return unsafe Bytes(unsafeUninitializedCapacity: count) { buffer, done in
            done = max(0, unsafe pread(descriptor, buffer.baseAddress, count, off_t(start)))
        }
    }
}
