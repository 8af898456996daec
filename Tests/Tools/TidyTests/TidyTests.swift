import Fixtures
import Foundation
import Testing

/// The rules of the house, enforced on every file.
struct `The repository` {
    private static let root = Fixtures.checkout

    /// Taking them apart is most of the work, and all laws are about the same files.
    private static let sources = Result { try read("Sources") }
    private static let tests = Result { try read("Tests") }

    private static func files(in folder: String) throws -> [SourceFile] {
        try folder == "Sources" ? sources.get() : folder == "Tests" ? tests.get() : read(folder)
    }

    private static func read(_ folder: String) throws -> [SourceFile] {
        let base = root.appending(path: folder).path(percentEncoded: false)
        let paths = try #require(FileManager.default.enumerator(atPath: base)).compactMap { $0 as? String }
        return try paths.filter { $0.hasSuffix(".swift") }.sorted().map { path in
            let file = root.appending(path: folder).appending(path: path)
            return SourceFile(path: folder + "/" + path, source: try String(contentsOf: file, encoding: .utf8))
        }
    }

    private static func package() throws -> PackageLayout {
        PackageLayout(try String(contentsOf: root.appending(path: "Package.swift"), encoding: .utf8))
    }

    private func expectNone(_ violations: [Violation]) {
        for violation in violations { Issue.record("\(violation)") }
    }

    @Test
    func `no source file is longer than 500 lines`() throws {
        expectNone(try Self.files(in: "Sources").flatMap(FileRules.length))
    }

    @Test(arguments: ["Sources", "Tests"])
    func `no function is longer than 70 lines`(folder: String) throws {
        expectNone(try Self.files(in: folder).flatMap(FileRules.functionLength))
    }

    @Test
    func `a function that may be longer is there, and is longer`() throws {
        let files = try Self.files(in: "Sources")
        for (path, name) in FileRules.longFunctions.sorted(by: { $0.key < $1.key }) {
            let file = try #require(files.first { $0.path == path }, "\(path) has gone")
            let function = try #require(FileRules.functions(in: file.text).first { $0.name == name })
            #expect(function.lines.count > FileRules.functionLinesMax, "\(name) needs no exception any more")
        }
    }

    @Test(arguments: ["Sources", "Tests"])
    func `names say what a thing is`(folder: String) throws {
        expectNone(try Self.files(in: folder).flatMap(FileRules.name))
    }

    @Test
    func `a name stands for one type in all modules`() throws {
        expectNone(TypeRules.names(try Self.files(in: "Sources")))
    }

    @Test
    func `nothing dies on bad input and nothing is put off`() throws {
        expectNone(try Self.files(in: "Sources").flatMap(FileRules.bannedWords))
    }

    @Test
    func `sleeps, ignored failures and missing numbers do not spread`() throws {
        for rule in [AnswerRules.sleeps, AnswerRules.ignoredFailures, AnswerRules.missingNumbers] {
            expectNone(try Self.files(in: "Sources").flatMap { AnswerRules.violations(of: rule, in: $0) })
        }
    }

    @Test
    func `only listed files are deleted`() throws {
        let files = try Self.files(in: "Sources").filter {
            !AnswerRules.deletingFiles.contains(where: $0.path.hasSuffix)
        }
        expectNone(files.flatMap { AnswerRules.violations(of: AnswerRules.deletions, in: $0) })
        let sample = SourceFile(path: "Sources/Tools/Load/A.swift", source: "try files.removeItem(atPath: path)")
        #expect(AnswerRules.violations(of: AnswerRules.deletions, in: sample).count == 1)
    }

    @Test
    func `only plans decide on quorums and on absent nodes`() throws {
        let files = try Self.files(in: "Sources")
        expectNone(files.flatMap(PlanRules.decisions))
        for place in PlanRules.places { #expect(files.contains { $0.path.hasPrefix(place) }, "\(place) has gone") }
    }

    @Test
    func `requests are typed`() throws {
        expectNone(try Self.files(in: "Sources").flatMap(AnswerRules.callsByName))
        #expect(
            AnswerRules.callsByName(SourceFile(path: "Sources/Tools/Load/A.swift", source: #"c.call("eth_chainId")"#))
                .count == 1)
    }

    @Test
    func `no test returns silently when a pattern does not match`() throws {
        expectNone(try Self.files(in: "Tests").flatMap(SilentGuardRules.violations))
    }

    @Test(arguments: ["Sources", "Tests"])
    func `sockets are set up as every user may`(folder: String) throws {
        expectNone(try Self.files(in: folder).flatMap(FileRules.socketLevels))
    }

    @Test(arguments: ["Sources", "Tests"])
    func `pure modules never import the world`(folder: String) throws {
        let package = try Self.package()
        expectNone(try Self.files(in: folder).flatMap { ModuleRules.purity($0, in: package) })
    }

    @Test
    func `each module declares exactly what it imports`() throws {
        let files = try Self.files(in: "Sources") + Self.files(in: "Tests")
        let package = try Self.package()
        let outsideModules = files.filter { file in !package.modules.contains { $0.owns(file) } }
        let entryPoint = ["EntryPointAnchor/EntryPointAnchor.swift", "XCTMain.swift"]
        #expect(outsideModules.map(\.path) == entryPoint.map { "Tests/Support/EntryPoint/\($0)" })
        expectNone(ModuleRules.declaredImports(files, in: package))
    }

    @Test
    func `every rule that a comment cites is declared in its module`() throws {
        expectNone(ModuleRules.citations(try Self.files(in: "Sources")))
    }

    @Test
    func `the declared macOS version supports inline arrays`() throws {
        let manifest = try String(contentsOf: Self.root.appending(path: "Package.swift"), encoding: .utf8)
        let files = try Self.files(in: "Sources") + Self.files(in: "Tests")
        expectNone(PlatformRules.inlineArrays(files, manifest: manifest))
    }

    @Test
    func `only one module depends on the operating system`() throws {
        expectNone(try Self.files(in: "Sources").flatMap(PlatformRules.differences))
    }

    @Test
    func `the scripts require the declared macOS version`() throws {
        let manifest = try String(contentsOf: Self.root.appending(path: "Package.swift"), encoding: .utf8)
        let script = try String(contentsOf: Self.root.appending(path: "scripts/lib.sh"), encoding: .utf8)
        let declared = try #require(PlatformRules.macOSVersion(in: manifest))
        #expect(script.split(separator: "\n").contains("macos_minimum=\(declared)"))
    }

    @Test
    func `modules use only modules above them`() throws {
        expectNone(try Self.package().violations)
    }

    @Test
    func `the pure modules are the ones the design names`() throws {
        let pure = Set(try Self.package().modules.filter(\.isPure).map(\.name))
        let expected: Set = [
            "Primitives", "Crypto", "Trie", "EVM", "Chain", "Validation", "FaultProofs", "Consensus", "Ranger", "Node",
            "Simulator",
        ]
        #expect(pure.isSuperset(of: expected))
    }
}
