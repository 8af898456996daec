import Configuration
import Fixtures
import Foundation
import Testing

@testable import Launcher

/// Tests/Clients/replacing interrupts the replacement itself. These tests interrupt its rollback.
@Suite struct ChainReplacementTests {
    private let temporary: TemporaryFolder
    private var folder: NetworkFolder { NetworkFolder(temporary.path) }

    /// `a` is replaced, `b` is added and `c` is removed.
    private static let moves: [(String, String)] = [
        ("a", ".replacement/previous/0"), (".replacement/next/a", "a"), (".replacement/next/b", "b"),
        ("c", ".replacement/previous/2"),
    ]
    private static let journal = """
        {"scratch": [], "steps": [
         {"target": "a", "previous": ".replacement/previous/0", "next": ".replacement/next/a"},
         {"target": "b", "next": ".replacement/next/b"}, {"target": "c", "previous": ".replacement/previous/2"}]}
        """

    init() throws {
        temporary = try TemporaryFolder()
        try write("old", to: "a")
        try write("old", to: "c")
    }

    private func write(_ text: String, to name: String) throws {
        try System.makeDirectories(System.directory(of: "\(folder.path)/\(name)"))
        try SettingsFile.write(Array(text.utf8), to: "\(folder.path)/\(name)")
    }

    private func files() throws -> [String] {
        try System.names(in: folder.path).filter { $0 != ChainReplacement.scratchName }.map {
            "\($0) \(String(decoding: try SettingsFile.read("\(folder.path)/\($0)"), as: UTF8.self))"
        }
    }

    private func prepare() throws -> ChainReplacement {
        let replacement = try ChainReplacement(of: folder)
        for name in ["a", "b"] { try write("new", to: ".replacement/next/\(name)") }
        return replacement
    }

    private func leaveOpenJournal(afterMoves count: Int) throws {
        for name in ["a", "b"] { try write("new", to: ".replacement/next/\(name)") }
        try System.makeDirectory("\(folder.path)/.replacement/previous")
        try write(Self.journal, to: ".replacement/journal.json")
        for (from, to) in Self.moves.prefix(count) {
            try System.move("\(folder.path)/\(from)", to: "\(folder.path)/\(to)")
        }
    }

    @Test func `a commit replaces, adds and removes the network's files`() throws {
        let replacement = try ChainReplacement(of: folder)
        for name in ["genesis.json", "links.json"] { try write("old", to: name) }
        for name in ["genesis.json", "manifest.json"] { try write("new", to: ".replacement/next/\(name)") }
        try replacement.commit(replacing: ["genesis.json", "manifest.json", "links.json"])
        replacement.end()
        #expect(try files() == ["a old", "c old", "genesis.json new", "manifest.json new"])
        #expect(!System.exists("\(folder.path)/.replacement"))
    }

    @Test func `a commit does not replace a file of the user`() throws {
        let replacement = try prepare()
        #expect(throws: TestnetError.self) { try replacement.commit(replacing: ["a", "b", "c"]) }
        replacement.end()
        #expect(try files() == ["a old", "c old"])
    }

    /// A rollback goes back through the same states, so each is also that of an interrupted rollback.
    @Test(arguments: 0...moves.count)
    func `a child's command puts the old files back after any number of moves`(count: Int) throws {
        try leaveOpenJournal(afterMoves: count)
        try ChainReplacement.recover(at: "\(folder.path)/children/shop/children/till")
        #expect(try files() == ["a old", "c old"])
        #expect(!System.exists("\(folder.path)/.replacement"))
    }

    @Test func `a file that has appeared in the place of an old one does not displace it`() throws {
        try leaveOpenJournal(afterMoves: 1)
        try write("stray", to: "a")
        try ChainReplacement.recover(at: folder.path)
        #expect(try files() == ["a old", "c old"])
    }

    @Test func `an unreadable journal is an error, and nothing is deleted`() throws {
        try leaveOpenJournal(afterMoves: 2)
        try write("{", to: ".replacement/journal.json")
        #expect(throws: TestnetError.self) { try ChainReplacement.recover(at: folder.path) }
        #expect(System.exists("\(folder.path)/.replacement/previous/0"))
    }

    @Test func `a draft that is being prepared is left alone, and keeps a second replacement out`() throws {
        let replacement = try prepare()
        defer { replacement.end() }
        try ChainReplacement.recover(at: folder.path)
        #expect(System.names(in: replacement.draft.path) == ["a", "b"])
        #expect(throws: TestnetError.self) { try ChainReplacement(of: folder) }
    }
}
