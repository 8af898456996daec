/// One place that breaks a rule of the house.
struct Violation: Hashable, CustomStringConvertible {
    let path: String
    let line: Int
    let reason: String

    var description: String { "\(path):\(line): \(reason)" }
}

/// A Swift file of the repository, or a sample.
struct SourceFile {
    /// Below the repository's root, as in `Sources/Basics/Trie/TriePath.swift`.
    let path: String
    let source: String
    let text: SwiftText
    /// `Trie` for `Sources/Basics/Trie/TriePath.swift`.
    let module: String

    init(path: String, source: String) {
        (self.path, self.source, text) = (path, source, SwiftText(source))
        let parts = path.split(separator: "/")
        let isFeature =
            parts.starts(with: ["Sources", "Features"]) || parts.starts(with: ["Tests", "Support", "SampleFeature"])
        let place = isFeature ? 3 : 2
        module = parts.count > place + 1 ? String(parts[place]) : ""
    }

    func violation(_ line: Int, _ reason: String) -> Violation {
        Violation(path: path, line: line, reason: reason)
    }
}
