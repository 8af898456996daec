// Linux has no availability checks, so a build there does not notice code that the declared macOS version cannot run.

enum PlatformRules {
    /// The first macOS version that has `InlineArray`.
    static let inlineArrayMacOS = 26

    /// The major version in `.macOS(.v26)` or `.macOS("26.0")`; nil if the manifest declares none.
    static func macOSVersion(in manifest: String) -> Int? {
        manifest.firstMatch(of: #/platforms:[^\]]*\.macOS\((?:\.v|")(\d+)/#).flatMap { Int($0.1) }
    }

    /// Every use of `InlineArray` or `[N of T]`, unless the manifest declares a macOS version that has them.
    static func inlineArrays(_ files: [SourceFile], manifest: String) -> [Violation] {
        guard macOSVersion(in: manifest) ?? 0 < inlineArrayMacOS else { return [] }
        let reason = "inline arrays need macOS \(inlineArrayMacOS), but Package.swift declares an older version"
        return files.flatMap { file in
            let words = file.text.words
            return words.indices.filter { words[$0].text == "InlineArray" || isShorthand(at: $0, in: file.text) }
                .map { file.violation(words[$0].line, reason) }
        }
    }

    private static let systemModules: Set = [
        "Glibc", "Musl", "Darwin", "Foundation", "FoundationEssentials", "FoundationNetworking",
    ]

    /// Outside the module Platform: imports of the system's modules, conditions on the system, and paths into /proc.
    static func differences(_ file: SourceFile) -> [Violation] {
        guard file.module != "Platform" else { return [] }
        let imports = ModuleRules.imports(of: file).filter { systemModules.contains($0.module) }.map(\.line)
        let conditions = file.text.words.filter { word in
            ["canImport", "os"].contains(word.text) && file.text.lines[word.line - 1].contains("#")
        }
        let paths = file.source.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
            .filter { $0.element.contains("\"/proc") }.map { $0.offset + 1 }
        return (imports + conditions.map(\.line) + paths).map {
            file.violation($0, "what differs between systems belongs in the module Platform")
        }
    }

    /// Whether the word at `position` is the `of` in `[N of T]`.
    private static func isShorthand(at position: Int, in text: SwiftText) -> Bool {
        guard position > 0, text.words[position].text == "of" else { return false }
        let (count, space) = (text.words[position - 1].range, UInt8(ascii: " "))
        return text.code[..<count.lowerBound].last { $0 != space } == UInt8(ascii: "[")
            && text.code[count.upperBound..<text.words[position].range.lowerBound].allSatisfy { $0 == space }
    }
}
