import Testing

/// Each rule refuses a sample that breaks it: a checker that cannot fail checks nothing.
struct `The rules` {
    private func file(_ source: String, path: String = "Sources/Basics/Trie/Sample.swift") -> SourceFile {
        SourceFile(path: path, source: source)
    }

    private static let package = PackageLayout(
        """
        let targets = [
            library("CSQLite", "sqlite3", apt: "libsqlite3-dev", brew: "sqlite"),
            pure("Primitives"),
            pure("Trie", uses: ["Primitives"]),  // "Comment"
            shell("Network", uses: ["Primitives", .nio]),
            program("fuzz", in: "Tests/Programs/Fuzz", uses: ["Trie"], exclude: ["compare.py"]),
            tests("TrieTests", uses: ["Trie"]),
        ]
        extension Target.Dependency {
            static var nio: Self { .product(name: "NIOCore", package: "swift-nio") }
        }
        func pure(_ name: String, uses dependencies: [Target.Dependency] = []) -> Target { .target(name: name) }
        """)

    @Test(arguments: [
        "var ends = [16 of Int](repeating: 0)", "func f(_ ends: [count of Int]) {}", "let a: InlineArray<2, Int>",
        "let a: [_ of (Int, Int)] = [(1, 2)]",
    ])
    func `an inline array needs macOS 26`(source: String) {
        let counts = ["[.macOS(.v15)]", "[]", #"[.macOS("15.4")]"#, "[.macOS(.v26)]", #"[.macOS("26.0")]"#].map {
            PlatformRules.inlineArrays([file(source)], manifest: "platforms: \($0)").count
        }
        #expect(counts == [1, 1, 1, 0, 0])
    }

    @Test(arguments: ["list[index(of: 1)]", "// [16 of Int]", #"let text = "InlineArray""#, "table[row, of: 2]"])
    func `other code is not taken for an inline array`(source: String) {
        #expect(PlatformRules.inlineArrays([file(source)], manifest: "platforms: [.macOS(.v15)]") == [])
    }

    @Test(arguments: [
        "import FoundationEssentials", "internal import Glibc", "#if os(Linux)", "#elseif canImport(Darwin)",
        #"read("/proc/self/stat")"#,
    ])
    func `a difference between systems is allowed only in Platform`(source: String) {
        let counts = ["Basics/Platform", "Tools/Launcher"].map {
            PlatformRules.differences(SourceFile(path: "Sources/\($0)/Sample.swift", source: source)).count
        }
        #expect(counts == [0, 1])
    }

    @Test
    func `a package's modules are read in order with what they use`() {
        let modules = Self.package.modules
        #expect(modules.map(\.name) == ["CSQLite", "Primitives", "Trie", "Network", "fuzz", "TrieTests"])
        #expect(modules.map(\.isPure) == [false, true, true, false, false, false])
        #expect(modules.map(\.uses) == [[], [], ["Primitives"], ["Primitives", "NIOCore"], ["Trie"], ["Trie"]])
        #expect(modules.map(\.folder) == [nil, nil, nil, nil, "Tests/Programs/Fuzz", nil])
        #expect(Self.package.violations == [])
    }

    @Test(arguments: [
        #"pure("Trie", uses: ["Crypto"]), pure("Crypto")"#,
        #"shell("Network", uses: []), pure("Trie", uses: ["Network"])"#,
        #"pure("Trie", uses: ["Logging"])"#,
        #"program("NodeCommand", uses: ["Node"]), pure("Node")"#,
    ])
    func `an arrow that points down is refused`(sample: String) {
        #expect(PackageLayout(sample).violations.count == 1)
    }

    @Test(arguments: [
        "import Foundation", "public import FoundationEssentials", "import Dispatch", "@preconcurrency import NIOCore",
        "import Logging", "import Glibc", "import struct Darwin.time_t",
        "let now = ContinuousClock().now", "func f() { Task { } }", "var ratio: Double = 0",
    ])
    func `a pure module that reaches for the world is refused`(sample: String) {
        #expect(ModuleRules.purity(file(sample), in: Self.package).count == 1)
    }

    @Test(arguments: [
        "public import Primitives", "import Synchronization", "// import Foundation", "let text = \"Task Double\"",
        "let multiTask = 1",
    ])
    func `a pure module may use what it is granted`(sample: String) {
        #expect(ModuleRules.purity(file(sample), in: Self.package) == [])
        let shell = file("import Foundation", path: "Sources/Process/Network/A.swift")
        #expect(ModuleRules.purity(shell, in: Self.package) == [])
    }

    /// Files that import just what the sample package declares.
    private static let files = [
        ("Sources/Basics/Trie/A.swift", "public import Primitives\nimport Synchronization"),
        ("Sources/Process/Network/A.swift", "import Foundation\nimport NIOCore\ninternal import Primitives"),
        ("Tests/Programs/Fuzz/A.swift", "import Trie"),
        ("Tests/Basics/TrieTests/A.swift", "import Fixtures\nimport Testing\n@testable import Trie"),
    ]

    private func importFindings(_ files: [(String, String)], in package: PackageLayout = package) -> [String] {
        ModuleRules.declaredImports(files.map { file($0.1, path: $0.0) }, in: package).map(\.reason)
    }

    @Test
    func `what is declared and imported is allowed`() {
        #expect(importFindings(Self.files) == [])
    }

    @Test(arguments: [
        ("Sources/Basics/Trie/B.swift", "Network"), ("Sources/Process/Network/B.swift", "Trie"),
        ("Sources/Process/Network/B.swift", "NIOPosix"), ("Tests/Programs/Fuzz/B.swift", "Fixtures"),
        ("Tests/Basics/TrieTests/B.swift", "Primitives"),
    ])
    func `an import that is not declared is refused`(path: String, module: String) {
        let found = importFindings(Self.files + [(path, "import struct \(module).A"), (path, "import \(module)")])
        #expect(found.count == 1 && found.allSatisfy { $0.contains("imports \(module), which Package.swift does not") })
    }

    @Test(arguments: 0..<4)
    func `a declared use without an import is refused`(absent: Int) {
        var files = Self.files
        files[absent].1 = "// import Trie, NIOCore or Primitives"
        #expect(importFindings(files).count == (absent == 1 ? 2 : 1))
    }

    @Test
    func `uses out of the order of declaration are refused`() {
        let package = PackageLayout(#"pure("A"), pure("B"), pure("C", uses: ["B", "A"])"#)
        let found = importFindings([("Sources/Basics/C/C.swift", "import A\nimport B")], in: package)
        #expect(found == ["C does not list what it uses in the order of declaration"])
    }

    @Test(arguments: [
        "Sources/Utils/Hex.swift", "Sources/Node/Node/PeerManager.swift", "Sources/Node/Node/Helpers/Hex.swift",
        "Sources/Common/Hex.swift", "Sources/Node/Node/MiscThings.swift", "Sources/Node/Node/Base2.swift",
        "Sources/Trie2/Trie.swift",
    ])
    func `a name that says nothing is refused`(path: String) {
        #expect(FileRules.name(file("", path: path)).count == 1)
    }

    @Test(arguments: [
        "Sources/Basics/Primitives/UInt256.swift", "Sources/Basics/Primitives/Hash32.swift",
        "Sources/Basics/Crypto/P256Curve.swift",
        "Sources/Testnet/NodeCommand/Commons.swift", "Sources/Basics/Crypto/Keccak256.swift",
        "Sources/Basics/Crypto/Secp256k1.swift",
    ])
    func `a number that belongs to the name is none of that`(path: String) {
        #expect(FileRules.name(file("", path: path)) == [])
    }

    @Test(arguments: [
        "enum Path {}", "@frozen public struct Path<Node>: ~Copyable {}", "private typealias Path = [Int]",
        "protocol Path: AnyObject {}", "final class Path {}", "actor Path {}", "struct Trie {}",
    ])
    func `a name that a type or a module has already is refused`(sample: String) {
        let first = file("public struct Path {}")
        #expect(TypeRules.names([first, file(sample, path: "Sources/Node/Ranger/Sample.swift")]).count == 1)
    }

    @Test(arguments: [
        "extension Path {}", "struct Outer { struct Path {} }", "func f() { enum Path {} }", "import struct Trie.Path",
        "// struct Path", "let path = \"struct Path\"", "struct Ranger {}",
    ])
    func `what declares no second type is allowed`(sample: String) {
        let first = file("public struct Path {}")
        #expect(TypeRules.names([first, file(sample, path: "Sources/Node/Ranger/Sample.swift")]) == [])
    }

    @Test(arguments: ["fatalError(\"no\")", "let x = try! f()", "// TO" + "DO later", "let x = 1  // FIX" + "ME"])
    func `an ending without a reason is refused`(sample: String) {
        #expect(FileRules.bannedWords(file(sample)).count == 1)
    }

    @Test(arguments: ["// fatalError( is for others", "let text = \"try!\"", "try? f()"])
    func `talking about it is allowed`(sample: String) {
        #expect(FileRules.bannedWords(file(sample)) == [])
    }

    @Test
    func `an option of TCP at the level of the socket is refused`() {
        #expect(FileRules.socketLevels(file(".channelOption(.socketOption(.tcp_nodelay), value: 1)")).count == 1)
        #expect(FileRules.socketLevels(file(".channelOption(.tcpOption(.tcp_nodelay), value: 1)")) == [])
        #expect(FileRules.socketLevels(file(".channelOption(.socketOption(.so_reuseaddr), value: 1)")) == [])
    }

    @Test
    func `a file of 501 lines is refused`() {
        let line = "let a = 1\n"
        #expect(FileRules.length(file(String(repeating: line, count: 500))) == [])
        #expect(FileRules.length(file(String(repeating: line, count: 501))).count == 1)
    }

    @Test(arguments: [
        ("func long() {", "}"), ("init(_ a: [Int] = [1], b: (Int) -> Int) throws {", "}"),
        ("static func == (left: A, right: A) -> Bool {", "}"), ("var value: Int {", "}"),
        ("subscript(index: Int) -> Int {", "}"), ("func long<T>(_ t: T) -> T\nwhere T: Any {", "}"),
        ("struct A {\n    func long() { if true {", "} } }"),
    ])
    func `a function of 71 lines is refused`(opening: String, closing: String) {
        func sample(_ count: Int) -> SourceFile {
            let filler = String(
                repeating: "    f(\"}\")  // }\n", count: count - opening.split(separator: "\n").count - 1)
            return file(opening + "\n" + filler + closing + "\n")
        }
        let extra = opening.hasPrefix("struct") ? 1 : 0
        #expect(FileRules.functionLength(sample(70 + extra)) == [])
        #expect(FileRules.functionLength(sample(71 + extra)).count == 1)
    }

    @Test
    func `requirements without a body and stored values are no functions`() {
        let filler = String(repeating: "    1,\n", count: 80)
        let sample = "protocol P {\n    func f() -> Int\n    init()\n    var a: Int { get }\n}\nlet x = [\n\(filler)]\n"
        #expect(FileRules.functionLength(file(sample + "var y = [\n\(filler)]\n")) == [])
        #expect(FileRules.functions(in: SwiftText(sample)).map(\.name) == ["a"])
    }

    @Test
    func `a rule that is cited but not declared is refused`() {
        let cited = file("// Locks are never released (R7).", path: "Sources/Node/Node/A.swift")
        #expect(ModuleRules.citations([cited]).count == 1)
        let elsewhere = file("/// R7: a quorum seals.", path: "Sources/Basics/Trie/B.swift")
        #expect(ModuleRules.citations([cited, elsewhere]).count == 1)
        let declared = file("/// R7: a quorum seals.\nlet a = \"(R9)\"", path: "Sources/Node/Node/B.swift")
        #expect(ModuleRules.citations([cited, declared]) == [])
        let several = file("/// Both (R7, R8).", path: "Sources/Node/Node/C.swift")
        #expect(ModuleRules.citations([several, declared]).count == 1)
    }

    @Test
    func `the scanner sees through comments, strings and interpolations`() {
        let quotes = "\"\"\""
        let sample = """
            a /* b /* c */ d */ e // f
            "g \\(h("i")) j" k #"l " m"# n
            \(quotes)
            o "p" q
            \(quotes) r
            """
        let words = SwiftText(sample).words.map(\.text)
        #expect(words == ["a", "e", "k", "n", "r"])
        #expect(SwiftText(sample).comments[1]?.hasSuffix("f") == true)
    }
}
