import Testing

/// A test that returns when a pattern does not match passes without having checked anything.
enum SilentGuardRules {
    /// Every `guard` with a `case` pattern whose `else` block is only `return`.
    static func violations(_ file: SourceFile) -> [Violation] {
        let words = file.text.words
        return words.indices.filter { words[$0].text == "guard" && isSilent(at: $0, in: file.text) }.map {
            file.violation(words[$0].line, "this guard skips the rest of the test; record an issue before returning")
        }
    }

    private static func isSilent(at position: Int, in text: SwiftText) -> Bool {
        var (depth, hasPattern) = (0, false)
        for (previous, word) in zip(text.words[position...], text.words[(position + 1)...]) {
            // A closure among the conditions can have its own `case` and `else`.
            for byte in text.code[previous.range.upperBound..<word.range.lowerBound] {
                if byte == UInt8(ascii: "{") { depth += 1 }
                if byte == UInt8(ascii: "}") { depth -= 1 }
            }
            guard depth == 0 else { continue }
            if word.text == "case" { hasPattern = true }
            if word.text == "else" {
                let block = text.code[word.range.upperBound...].prefix { $0 != UInt8(ascii: "}") }
                return hasPattern && block.filter { $0 > UInt8(ascii: " ") } == Array("{return".utf8)
            }
        }
        return false
    }
}

struct `The rule against silent guards` {
    private func lines(_ source: String) -> [Int] {
        SilentGuardRules.violations(SourceFile(path: "Tests/Basics/TrieTests/Sample.swift", source: source)).map(\.line)
    }

    @Test(arguments: [
        "guard case .a(let b) = c else { return }", "guard let a, case .b = a else { return }",
        "guard case .a = b,\n    c\nelse {\n    // Cannot happen.\n    return\n}",
        "guard case .a = b.first(where: { if $0 { true } else { false } }) else { return }",
    ])
    func `rejects a pattern that only returns`(source: String) {
        #expect(lines("let a = 1\n" + source) == [2])
    }

    @Test(arguments: [
        "guard case .a = b else {\n    Issue.record(c)\n    return\n}", "guard case .a = b else { return nil }",
        "guard case .a = b else { continue }", "guard let a else { return }", "// guard case .a = b else { return }",
        "guard a.contains(where: { if case .b = $0 { true } else { false } }) else { return }",
    ])
    func `accepts other guards`(source: String) {
        #expect(lines(source) == [])
    }
}
