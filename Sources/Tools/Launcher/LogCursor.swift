/// A position in a log that another process appends to and rotates. It reads the lines before and after that position.
///
/// It keeps its files open, so a rotation cannot take unread lines away or give their inode to a new file.
struct LogCursor {
    private let path: String
    private let open: (String) -> LogFile?
    /// The file that contains the position, after its predecessor if it has one.
    private var files: [LogFile] = []
    private var offset: UInt64 = 0

    /// `log.1` and `log`.
    private static let filesMax: Int = 2
    private static let openAttemptsMax: Int = 8

    /// Begins at the current end of the log.
    ///
    /// - Parameters:
    ///   - follows: Whether `nextLines` will be called. A last line without a newline is then left to it.
    ///   - open: Tests rotate the log between its calls.
    init(atEndOf path: String, follows: Bool, open: @escaping (String) -> LogFile? = LogFile.init) {
        (self.path, self.open) = (path, open)
        files = openFiles()
        offset = files.last.map { follows ? $0.endOfWholeLines : $0.size } ?? 0
    }

    /// The last `count` lines before the position, or all of them if there are fewer.
    func lastLines(_ count: Int) -> [String] {
        files.reversed().reduce([]) { later, file in
            file.lastLines(count - later.count, before: file === files.last ? offset : file.size) + later
        }
    }

    /// The whole lines after the position, which moves past them.
    mutating func nextLines() -> [String] {
        var lines: [String] = []
        let known: [UInt64] = files.map(\.inode)
        for successor in openFiles().reversed().prefix(while: { !known.contains($0.inode) }).reversed() {
            // A file that has a successor no longer grows.
            lines += advance(to: \.size)
            (files, offset) = ((files + [successor]).suffix(Self.filesMax), 0)
        }
        return lines + advance(to: \.endOfWholeLines)
    }

    private mutating func advance(to end: (LogFile) -> UInt64) -> [String] {
        guard let file = files.last, file.size != offset else { return [] }
        let end: UInt64 = end(file)
        defer { offset = end }
        // A file that ends before the position was truncated.
        return file.lines(in: (end < offset ? 0 : offset)..<end)
    }

    /// `log.1` and `log` as they were at one moment, as far as they exist.
    private func openFiles() -> [LogFile] {
        let previousPath: String = path + LogRotation.previousSuffix
        for _ in 0..<Self.openAttemptsMax {
            let files: [LogFile?] = [open(previousPath), open(path)]
            if open(previousPath)?.inode == files[0]?.inode { return files.compactMap(\.self) }
        }
        // Fewer lines are better than lines with a gap.
        return open(path).map { [$0] } ?? []
    }
}
