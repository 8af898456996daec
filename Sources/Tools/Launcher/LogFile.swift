import Platform
import Primitives

/// An open log file, which stays the same file if its writer rotates the log.
package final class LogFile {
    let inode: UInt64
    private let descriptor: Int32

    /// Bytes per read while searching backwards.
    static let chunkBytes: UInt64 = 64 << 10
    private static let newline: UInt8 = UInt8(ascii: "\n")

    /// Nil if there is no such file.
    package init?(_ path: String) {
        let file: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        (descriptor, inode) = (file, UInt64(Self.status(of: file).st_ino))
    }

    deinit { close(descriptor) }

    /// The current size, which grows while the writer appends.
    package var size: UInt64 { UInt64(Self.status(of: descriptor).st_size) }

    /// The offset after the last newline. The writer may still be in the middle of what follows.
    var endOfWholeLines: UInt64 { offset(before: size) { $0 == Self.newline } }

    /// The non-empty lines in this range of bytes.
    func lines(in range: Range<UInt64>) -> [String] {
        read(range).split(separator: Self.newline).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The last `count` non-empty lines before the offset `end`, or all of them if there are fewer.
    func lastLines(_ count: Int, before end: UInt64) -> [String] {
        guard count > 0 else { return [] }
        var (found, following): (Int, UInt8) = (0, Self.newline)
        let start: UInt64 = offset(before: end) { byte in
            if byte == Self.newline, following != Self.newline { found += 1 }
            following = byte
            return found == count
        }
        return lines(in: start..<end)
    }

    /// Searches backwards from `end`. Returns the offset after the first byte that matches, or 0 if none does.
    private func offset(before end: UInt64, where matches: (UInt8) -> Bool) -> UInt64 {
        var end: UInt64 = end
        while end > 0 {
            let start: UInt64 = end - min(end, Self.chunkBytes)
            if let index = read(start..<end).lastIndex(where: matches) { return start + UInt64(index) + 1 }
            end = start
        }
        return 0
    }

    /// The result is shorter than the range if the file was truncated meanwhile.
    private func read(_ range: Range<UInt64>) -> Bytes {
        unsafe Bytes(unsafeUninitializedCapacity: range.count) { buffer, done in
            done = max(0, unsafe pread(descriptor, buffer.baseAddress, range.count, off_t(range.lowerBound)))
        }
    }

    private static func status(of descriptor: Int32) -> stat {
        var status: stat = stat()
        // It leaves a size of 0 if it fails, which takes a broken file system because the descriptor is open.
        _ = unsafe fstat(descriptor, &status)
        return status
    }
}
