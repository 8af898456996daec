package import Configuration
internal import Primitives

/// The `.gitignore` of a directory, which may be the user's project. The user's own lines are never changed.
package struct GitIgnore {
    static let fileName: String = ".gitignore"
    private static let opening: Bytes = Bytes("# Firetower's files, some of which have private keys.".utf8)
    private static let closing: Bytes = Bytes("# End of Firetower's files.".utf8)
    private static let (lineFeed, carriageReturn): (UInt8, UInt8) = (10, 13)

    private let file: UserFile
    /// Each without its line feed.
    private let lines: [Bytes]

    init(in directory: String) throws(TestnetError) {
        let file: UserFile = .init("\(directory)/\(Self.fileName)")
        let text: Bytes = try configured { () throws(ConfigurationError) in try file.contents() }
        let parts: [Bytes] = text.split(separator: Self.lineFeed, omittingEmptySubsequences: false).map(Bytes.init)
        (self.file, lines) = (file, parts.last == [] ? parts.dropLast() : parts)
    }

    private func position(of line: Bytes) -> Int? {
        lines.firstIndex { $0 == line || $0 == line + [Self.carriageReturn] }
    }

    /// The positions of the lines that `setSection` has written.
    private var section: Range<Int> {
        guard let first = position(of: Self.opening), let last = position(of: Self.closing), first < last else {
            return lines.count..<lines.count
        }
        return first..<last + 1
    }

    /// Whether the file has no line of the user.
    var isGenerated: Bool { section.count == lines.count }

    /// - Parameter patterns: Empty removes the section, and the file if that was all of it.
    func setSection(_ patterns: [String]) throws(TestnetError) {
        let all: [Bytes] = (patterns + (isGenerated ? ["/\(Self.fileName)"] : [])).map { Bytes($0.utf8) }
        var changed: [Bytes] = lines
        changed.replaceSubrange(section, with: patterns.isEmpty ? [] : [Self.opening] + all + [Self.closing])
        try write(changed)
    }

    /// Keeps a file with secrets out of Git. Call it before the secrets are written.
    package static func add(_ secret: UserFile) throws(TestnetError) {
        guard !secret.isSpecial else { return }
        let path: String = System.absolute(secret.path)
        let directory: String = System.directory(of: path)
        let name: String = path.dropFirst(directory.count).map { #"\*?[ "#.contains($0) ? "\\\($0)" : "\($0)" }.joined()
        let ignore: GitIgnore = try .init(in: directory)
        if ignore.position(of: Bytes(name.utf8)) == nil { try ignore.write(ignore.lines + [Bytes(name.utf8)]) }
    }

    private func write(_ changed: [Bytes]) throws(TestnetError) {
        guard changed != lines else { return }
        try configured { () throws(ConfigurationError) in
            guard !changed.isEmpty || System.isLink(file.path) else { return try SettingsFile.remove(file.path) }
            try file.replace(with: changed.flatMap { $0 + [Self.lineFeed] })
        }
    }
}
