internal import Configuration
internal import Platform

/// A name, or a pattern of names, that Firetower creates in a directory. Only what such an entry lists is ever deleted.
package struct ListedEntry: Sendable {
    fileprivate enum Kind: Sendable {
        case file
        /// A hidden working directory. All that is in it belongs to Firetower.
        case scratch
        /// The function gets the directory's path, and returns its entries, or nil if the directory is the user's.
        case directory(@Sendable (String) -> [ListedEntry]?)
    }

    /// `#` stands for decimal digits, `%` for hexadecimal digits, and `*` for any characters.
    private let pattern: String
    fileprivate let kind: Kind

    /// They include the drafts that an interrupted `SettingsFile.write` leaves.
    package static func files(_ patterns: String...) -> [ListedEntry] { files(patterns) }

    package static func files(_ patterns: [String]) -> [ListedEntry] {
        patterns.flatMap { ["\($0)\(SettingsFile.draftInfix)#", $0] }.map { ListedEntry(pattern: $0, kind: .file) }
    }

    /// An SQLite file and its companions.
    package static func database(_ pattern: String) -> [ListedEntry] {
        ["", "-wal", "-shm", "-journal", ".lock"].map { ListedEntry(pattern: pattern + $0, kind: .file) }
    }

    package static func scratch(_ pattern: String) -> [ListedEntry] { [ListedEntry(pattern: pattern, kind: .scratch)] }

    package static func directory(_ pattern: String, _ entries: [ListedEntry]) -> [ListedEntry] {
        directory(pattern) { _ in entries }
    }

    package static func directory(_ pattern: String, _ entries: @escaping @Sendable (String) -> [ListedEntry]?)
        -> [ListedEntry]
    {
        [ListedEntry(pattern: pattern, kind: .directory(entries))]
    }

    /// As a line of a `.gitignore` in the same directory.
    var ignorePattern: String {
        let isDraft: Bool = pattern.contains(SettingsFile.draftInfix)
        let glob: String = isDraft ? "*\(SettingsFile.draftInfix)#" : pattern
        return "/" + glob.replacing("#", with: "[0-9]*").replacing("%", with: "[0-9a-f]*")
    }

    func matches(_ name: String) -> Bool { Self.matches(name.utf8[...], pattern.utf8[...]) }

    private static func matches(_ name: Substring.UTF8View, _ pattern: Substring.UTF8View) -> Bool {
        guard let symbol = pattern.first, let byte = name.first else { return name.isEmpty && pattern.isEmpty }
        let character: Character = .init(Unicode.Scalar(byte))
        let isInClass: Bool
        switch symbol {
        case UInt8(ascii: "#"): isInClass = character.isASCII && character.isNumber
        case UInt8(ascii: "%"): isInClass = character.isASCII && character.isHexDigit
        case UInt8(ascii: "*"): isInClass = true
        default: return byte == symbol && matches(name.dropFirst(), pattern.dropFirst())
        }
        return isInClass && (matches(name.dropFirst(), pattern.dropFirst()) || matches(name.dropFirst(), pattern))
    }
}

/// A file or a directory on disk that an entry lists. Symbolic links are never followed.
package struct OwnFile: Sendable {
    package let name: String
    package let path: String
    /// The listed files in a directory. Nil for a file, a link and a scratch directory.
    package let contents: [OwnFile]?
    /// Whether nothing of the user is in it or below it.
    package let isWhole: Bool

    /// The files, links and scratch directories in it or below it, or it itself.
    package var leaves: [OwnFile] { contents?.flatMap(\.leaves) ?? [self] }

    /// Keeps a directory that has files of the user, and one that is a mount point.
    func remove() throws(TestnetError) {
        guard let contents else { return try Self.removeTree(path) }
        for file in contents { try file.remove() }
        _ = System.removeEmptyDirectory(path)
    }

    private static func removeTree(_ path: String) throws(TestnetError) {
        guard System.isDirectory(path) else {
            guard unsafe unlink(path) != 0, errno != ENOENT else { return }
            throw .operation("cannot remove \(path)", reason: systemReason())
        }
        for name in System.names(in: path) { try removeTree("\(path)/\(name)") }
        guard System.removeEmptyDirectory(path) else {
            throw .operation("cannot remove \(path)", reason: systemReason())
        }
    }
}

extension [ListedEntry] {
    /// What these entries list in a directory, in the order of the entries.
    package func found(in directory: String) -> [OwnFile] { found(among: System.names(in: directory), in: directory) }

    /// Nil unless the directory has something of this name that these entries list.
    package func found(_ name: String, in directory: String) -> OwnFile? {
        System.isPresent("\(directory)/\(name)") ? found(among: [name], in: directory).first : nil
    }

    /// Deletes what these entries list, in their order. So what shows that a directory is Firetower's comes last.
    package func remove(in directory: String) throws(TestnetError) {
        for file in found(in: directory) { try file.remove() }
    }

    private func found(among names: [String], in directory: String) -> [OwnFile] {
        var (rest, found): ([String], [OwnFile]) = (names, [])
        for entry in self where !rest.isEmpty {
            let matching: [OwnFile] = rest.filter(entry.matches).compactMap { entry.file(named: $0, in: directory) }
            let taken: Set<String> = Set(matching.map(\.name))
            rest.removeAll(where: taken.contains)
            found += matching
        }
        return found
    }
}

extension ListedEntry {
    fileprivate func file(named name: String, in directory: String) -> OwnFile? {
        let path: String = "\(directory)/\(name)"
        let leaf: OwnFile = .init(name: name, path: path, contents: nil, isWhole: true)
        switch kind {
        case .file: return System.isDirectory(path) ? nil : leaf
        case .scratch: return leaf
        case .directory(let entries):
            guard System.isDirectory(path) else { return System.isLink(path) && entries(path) != nil ? leaf : nil }
            let names: [String] = System.names(in: path)
            // An interrupted deletion leaves an empty directory, which nothing identifies any more.
            guard let contents = names.isEmpty ? [] : entries(path)?.found(in: path) else { return nil }
            let isWhole: Bool = contents.count == names.count && contents.allSatisfy(\.isWhole)
            return OwnFile(name: name, path: path, contents: contents, isWhole: isWhole)
        }
    }
}
