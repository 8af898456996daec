// What the names of types must obey across all modules: a reader who looks for a name finds one thing.

enum TypeRules {
    /// A type that no other encloses.
    struct TopLevelType {
        let name: String
        let file: SourceFile
        let line: Int
    }

    /// By byte.
    private static let depthChanges: [Int] = (UInt8.min...UInt8.max).map {
        "{([".utf8.contains($0) ? 1 : "})]".utf8.contains($0) ? -1 : 0
    }

    static func topLevelTypes(of file: SourceFile) -> [TopLevelType] {
        let kinds: Set = ["struct", "class", "enum", "actor", "protocol", "typealias"]
        let (words, code) = (file.text.words, file.text.code)
        var types: [TopLevelType] = []
        var (depth, index) = (0, 0)
        for (position, word) in words.enumerated().dropLast() {
            while index < word.range.lowerBound {
                depth += depthChanges[Int(code[index])]
                index += 1
            }
            // `import struct Darwin.time_t` declares nothing.
            guard depth == 0, kinds.contains(word.text), position == 0 || words[position - 1].text != "import" else {
                continue
            }
            types.append(TopLevelType(name: words[position + 1].text, file: file, line: word.line))
        }
        return types
    }

    /// Each name stands for one type, and the name of a module for nothing outside of it.
    static func names(_ files: [SourceFile]) -> [Violation] {
        let modules = Set(files.map(\.module))
        var first: [String: TopLevelType] = [:]
        var found: [Violation] = []
        for type in files.flatMap(topLevelTypes) {
            if let other = first[type.name] {
                found.append(
                    type.file.violation(type.line, "\(type.name) is also in \(other.file.path):\(other.line)"))
            } else {
                first[type.name] = type
            }
            if modules.contains(type.name), type.file.module != type.name {
                found.append(type.file.violation(type.line, "\(type.name) is the name of a module"))
            }
        }
        return found
    }
}
