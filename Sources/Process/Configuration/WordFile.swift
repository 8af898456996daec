import Platform
package import Primitives

/// An open file of 32-byte words that several processes change under a lock. It decodes only the words that are asked for.
///
/// It does not wait for the disk, because each snapshot of a test suite changes such a file. An incomplete last word is
/// ignored, and the next one replaces it.
package struct WordFile: ~Copyable {
    private let path: String
    private let file: Int32
    package private(set) var count: Int

    private static let wordBytes: Int = 32

    /// Creates the file if it does not exist.
    package static func withLock<Value>(on path: String, _ body: (inout WordFile) throws -> Value) throws -> Value {
        let file: Int32 = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        defer { if file >= 0 { close(file) } }
        guard file >= 0, flock(file, LOCK_EX) == 0, case let size = lseek(file, 0, SEEK_END), size >= 0 else {
            throw failure(at: path)
        }
        var words: WordFile = .init(path: path, file: file, count: Int(size) / wordBytes)
        return try body(&words)
    }

    package func word(at index: Int) throws -> UInt256 { UInt256(Hash32(try bytes(of: index..<index + 1))) }

    package func lastIndex(of word: UInt256) throws -> Int? {
        guard count > 0 else { return nil }
        let (all, wanted, size): (Bytes, Bytes, Int) = (try bytes(of: 0..<count), word.hash.bytes, Self.wordBytes)
        var index: Int = count - 1
        // This module is not optimized, so a generic search would take longer than the rest of a revert.
        func search(_ start: UnsafeRawPointer, for wanted: UnsafeRawPointer) {
            while index >= 0, unsafe memcmp(start.advanced(by: index * size), wanted, size) != 0 { index -= 1 }
        }
        unsafe search(all, for: wanted)
        return index < 0 ? nil : index
    }

    /// - Parameter index: At most `count`, which appends the word.
    package mutating func set(_ word: UInt256, at index: Int) throws { try write(word.hash.bytes, at: index) }

    package mutating func keepFirst(_ kept: Int) throws {
        guard kept < count else { return }
        guard ftruncate(file, off_t(kept * Self.wordBytes)) == 0 else { throw Self.failure(at: path) }
        count = kept
    }

    /// If at most half of the words are kept, a crash leaves them intact at the end of the file.
    package mutating func keepLast(_ kept: Int) throws {
        guard kept < count else { return }
        try write(bytes(of: count - kept..<count), at: 0)
        try keepFirst(kept)
    }

    private func bytes(of words: Range<Int>) throws -> Bytes {
        let size: Int = words.count * Self.wordBytes
        return try unsafe Bytes(unsafeUninitializedCapacity: size) { buffer, filled in
            guard unsafe pread(file, buffer.baseAddress, size, off_t(words.lowerBound * Self.wordBytes)) == size else {
                throw Self.failure(at: path)
            }
            filled = size
        }
    }

    private mutating func write(_ bytes: Bytes, at index: Int) throws {
        precondition(index <= count, "a word file has no holes")
        guard lseek(file, off_t(index * Self.wordBytes), SEEK_SET) >= 0, Syscall.writeAll(bytes, to: file) else {
            throw Self.failure(at: path)
        }
        count = max(count, index + bytes.count / Self.wordBytes)
    }

    private static func failure(at path: String) -> ConfigurationError {
        .inaccessible(file: path, reason: SettingsFile.reason(path))
    }
}
