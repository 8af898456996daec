// What a module must obey: its imports and its numbered rules.

enum ModuleRules {
    /// What comes with the compiler and need not be declared.
    static let toolchain: Set<String> = [
        "Swift", "Synchronization", "Testing", "Foundation", "FoundationEssentials", "FoundationNetworking", "Dispatch",
        "Glibc", "Musl", "Darwin",
    ]

    /// Imports of the toolchain that pure modules may have: a lock around a cache of keys starts no thread and waits
    /// for nothing outside.
    static let harmless: Set<String> = ["Swift", "Synchronization"]

    /// Modules that know the world, however Package.swift may come to grant them.
    static func isWorldly(_ module: String) -> Bool {
        toolchain.subtracting(harmless).contains(module) || module == "Logging" || module.hasPrefix("NIO")
    }

    /// What can tell two runs of the same events apart.
    static let worldlyWords: Set<String> = [
        "Task", "ContinuousClock", "SuspendingClock", "SystemRandomNumberGenerator", "Double", "Float", "print",
    ]

    /// WebAssembly has floats: its machine uses only what IEEE 754 rounds exactly, and makes each NaN the same.
    private static func worldlyWords(in module: String) -> Set<String> {
        module.hasPrefix("Wasm") ? worldlyWords.subtracting(["Double", "Float"]) : worldlyWords
    }

    /// Modules a file imports, each with its line.
    static func imports(of file: SourceFile) -> [(module: String, line: Int)] {
        file.text.lines(withWord: { $0 == "import" }).compactMap { number, line in
            let words = line.split { !($0.isLetter || $0.isNumber || $0 == "_" || $0 == "@" || $0 == ".") }
            guard let keyword = words.firstIndex(of: "import"), keyword + 1 < words.count,
                words[..<keyword].allSatisfy({ $0.hasPrefix("@") || accessLevels.contains(String($0)) })
            else { return nil }
            let kinds = ["struct", "class", "enum", "protocol", "func", "let", "var", "typealias"]
            let name =
                kinds.contains(String(words[keyword + 1])) ? words.dropFirst(keyword + 2).first : words[keyword + 1]
            return name.map { (String($0.prefix { $0 != "." }), number + 1) }
        }
    }

    private static let accessLevels: Set<String> = ["public", "package", "internal", "fileprivate", "private"]

    /// A file of a pure module imports nothing of the world and speaks of nothing in it.
    static func purity(_ file: SourceFile, in package: PackageLayout) -> [Violation] {
        guard let module = package.modules.first(where: { $0.owns(file) }), module.isPure else { return [] }
        let banned = worldlyWords(in: module.name)
        return imports(of: file).filter { isWorldly($0.module) }.map {
            file.violation($0.line, "the pure module \(module.name) imports \($0.module)")
        }
            + file.text.words.filter { banned.contains($0.text) }.map {
                file.violation($0.line, "\($0.text) in a pure module")
            }
    }

    /// Each module declares exactly what its files import, in the order in which Package.swift declares those modules.
    static func declaredImports(_ files: [SourceFile], in package: PackageLayout) -> [Violation] {
        let order = package.modules.map(\.name) + package.products
        return package.modules.flatMap { module -> [Violation] in
            var found: [Violation] = []
            var imported: Set<String> = []
            for file in files where module.owns(file) {
                for (name, line) in imports(of: file) where !toolchain.contains(name) && !module.granted.contains(name)
                {
                    guard imported.insert(name).inserted, !module.uses.contains(name) else { continue }
                    found.append(
                        file.violation(line, "\(module.name) imports \(name), which Package.swift does not say"))
                }
            }
            for name in module.uses where !imported.contains(name) {
                found.append(package.violation(module, "uses \(name), which none of its files imports"))
            }
            let ranks = module.uses.map { order.firstIndex(of: $0) ?? order.count }
            if !zip(ranks, ranks.dropFirst()).allSatisfy({ $0 < $1 }) {
                found.append(package.violation(module, "does not list what it uses in the order of declaration"))
            }
            return found
        }
    }

    /// Every `(R7)` in a comment of a module has its `R7:` in a comment of that module.
    static func citations(_ files: [SourceFile]) -> [Violation] {
        var declared: Set<String> = []
        for file in files {
            for comment in file.text.comments.values {
                if let rule = declaration(in: comment) { declared.insert(file.module + " " + rule) }
            }
        }
        return files.flatMap { file in
            file.text.comments.sorted { $0.key < $1.key }.flatMap { line, comment in
                citations(in: comment).filter { !declared.contains(file.module + " " + $0) }.map {
                    file.violation(line, "(\($0)) is cited but \(file.module) declares no rule \($0):")
                }
            }
        }
    }

    /// `R7` if the comment reads `R7: …`.
    static func declaration(in comment: String) -> String? {
        let text = comment.drop { $0 == " " || $0 == "-" || $0 == "*" }
        guard let colon = text.firstIndex(of: ":") else { return nil }
        let name = text[..<colon]
        return isRule(name) ? String(name) : nil
    }

    /// The rules named in `(R7)` or `(R7, R8)`.
    static func citations(in comment: String) -> [String] {
        comment.split(separator: "(").dropFirst(comment.hasPrefix("(") ? 0 : 1).flatMap { rest -> [String] in
            guard let end = rest.firstIndex(of: ")") else { return [] }
            let names = rest[..<end].split(separator: ",").map { $0.drop { $0 == " " } }
            return names.allSatisfy(isRule) ? names.map(String.init) : []
        }
    }

    private static func isRule(_ name: some StringProtocol) -> Bool {
        name.first == "R" && name.count > 1 && name.dropFirst().allSatisfy { $0.isASCII && $0.isNumber }
    }
}
