/// The modules of Package.swift in their order, which is the order of the architecture.
struct PackageLayout {
    struct Module {
        let name: String
        let isPure: Bool
        /// The folder that the declaration names; nil for a module that stands in a folder of its own name.
        let folder: String?
        /// Names of the modules and products it may import.
        let uses: [String]
        /// What it may import without a word in its declaration.
        let granted: Set<String>
        let line: Int

        func owns(_ file: SourceFile) -> Bool {
            folder.map { file.path.hasPrefix($0 + "/") } ?? (file.module == name)
        }
    }

    /// The ways in which Package.swift declares a module.
    private static let declarations = [
        "pure(", "shell(", "program(", "tests(", "library(", ".systemLibrary(", ".target(",
    ]

    let modules: [Module]
    /// Names of products of other packages, in the order in which Package.swift declares them.
    let products: [String]

    /// - Parameter source: The text of Package.swift, of which only calls like `pure("Trie", uses: [...])` count.
    init(_ source: String) {
        let text = SwiftText(source)
        let (original, code) = (Array(source.utf8), text.code)
        var modules: [Module] = []
        let (spaces, openers) = (Array(" \n".utf8), Array("[,".utf8))
        let products = Self.products(in: original, text)
        // A declaration starts with a word, or with the dot before one.
        let starts = text.words.flatMap { [$0.range.lowerBound - 1, $0.range.lowerBound] }
        for index in starts where index >= 0 {
            guard let kind = Self.declarations.first(where: { code[index...].starts(with: $0.utf8) }) else { continue }
            let arguments = Self.arguments(from: index + kind.count, in: code)
            // Only a call stands at the start of an argument; the functions of these names are declared below.
            let before = code[..<index].last { !spaces.contains($0) }
            guard let name = Self.strings(in: arguments, original, code).first,
                before.map(openers.contains) ?? true
            else { continue }
            let uses = Self.value(of: "uses", in: arguments, text)
            let constants = text.words.filter { uses.contains($0.range.lowerBound) }.map(\.text)
            let used = products.filter { constants.contains($0.constant) }
            let folder = ["in", "path"].flatMap {
                Self.strings(in: Self.value(of: $0, in: arguments, text), original, code)
            }
            modules.append(
                Module(
                    name: name, isPure: kind == "pure(", folder: folder.first,
                    uses: Self.strings(in: uses, original, code) + used.map(\.name),
                    granted: kind == "tests(" ? ["Fixtures"] : [], line: text.line(of: index)))
        }
        (self.modules, self.products) = (modules, products.map(\.name))
    }

    /// Each module uses only modules listed above it, and a pure one nothing of the shell.
    var violations: [Violation] {
        var above: [String: Module] = [:]
        let names = Set(modules.map(\.name))
        var found: [Violation] = []
        for module in modules {
            for use in module.uses where names.contains(use) {
                guard let used = above[use] else {
                    found.append(violation(module, "uses \(use), which is not listed above it"))
                    continue
                }
                if module.isPure, !used.isPure, !Self.computingLibraries.contains(use) {
                    found.append(violation(module, "is pure and uses \(use), which is not"))
                }
            }
            if module.isPure, let use = module.uses.first(where: { !names.contains($0) }) {
                found.append(violation(module, "is pure and uses \(use), which is not of this package"))
            }
            above[module.name] = module
        }
        return found
    }

    /// Libraries of the system that only compute.
    private static let computingLibraries: Set<String> = ["COpenSSL", "CSecp256k1", "CZlib", "CMachine"]

    func violation(_ module: Module, _ reason: String) -> Violation {
        Violation(path: "Package.swift", line: module.line, reason: "\(module.name) \(reason)")
    }

    /// `var nio: Self { .product(name: "NIOCore", …) }`: the name of the constant and of the product.
    private static func products(in original: [UInt8], _ text: SwiftText) -> [(constant: String, name: String)] {
        text.words.indices.compactMap { position in
            guard position >= 2, text.words[position].text == "product", text.words[position - 1].text == "Self" else {
                return nil
            }
            let arguments = arguments(from: text.words[position].range.upperBound + 1, in: text.code)
            return strings(in: arguments, original, text.code).first.map { (text.words[position - 2].text, $0) }
        }
    }

    /// The positions of the argument with `label`; none where there is no such argument.
    private static func value(of label: String, in arguments: Range<Int>, _ text: SwiftText) -> Range<Int> {
        let colon = UInt8(ascii: ":")
        guard
            let word = text.words.first(where: {
                arguments.contains($0.range.upperBound) && $0.text == label && text.code[$0.range.upperBound] == colon
            })
        else { return arguments.lowerBound..<arguments.lowerBound }
        var depth = 0
        for index in word.range.upperBound..<arguments.upperBound {
            switch text.code[index] {
            case UInt8(ascii: "["), UInt8(ascii: "("): depth += 1
            case UInt8(ascii: "]"), UInt8(ascii: ")"): depth -= 1
            case UInt8(ascii: ",") where depth == 0: return word.range.upperBound..<index
            default: break
            }
        }
        return word.range.upperBound..<arguments.upperBound
    }

    /// The positions up to the parenthesis that closes the one before `start`.
    private static func arguments(from start: Int, in code: [UInt8]) -> Range<Int> {
        var depth = 1
        var index = start
        while index < code.count {
            if code[index] == UInt8(ascii: "(") { depth += 1 }
            if code[index] == UInt8(ascii: ")") { depth -= 1 }
            if depth == 0 { break }
            index += 1
        }
        return min(start, index)..<index
    }

    /// The string literals of `range`, which are blank in the code.
    private static func strings(in range: Range<Int>, _ original: [UInt8], _ code: [UInt8]) -> [String] {
        var strings: [String] = []
        var index = range.lowerBound
        while index < range.upperBound {
            if original[index] == UInt8(ascii: "\""), code[index] == UInt8(ascii: " ") {
                let content = original[(index + 1)...].prefix { $0 != UInt8(ascii: "\"") }
                strings.append(String(decoding: content, as: UTF8.self))
                index += content.count + 1
            }
            index += 1
        }
        return strings
    }
}
