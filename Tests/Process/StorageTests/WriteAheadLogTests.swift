import Primitives
import Testing

@testable import Storage

@Suite struct WriteAheadLogTests {
    private let scratch: Scratch

    init() throws { scratch = try .init() }

    @Test func `a long log is emptied unless a reader outlasts the wait`() throws {
        let owner: Database = try .init(path: scratch["file"], mode: .owner)
        try owner.execute("PRAGMA journal_mode = WAL; CREATE TABLE items(value)")
        let reader: Database = try .init(path: scratch["file"], mode: .reader)
        try reader.execute("BEGIN; SELECT count(*) FROM items")
        try owner.execute("INSERT INTO items VALUES (zeroblob(100000))")
        try owner.limitLog(toPages: 8, waiting: 1)
        #expect(try reader.text("SELECT count(*) FROM items") == "0")
        #expect(try owner.text("PRAGMA busy_timeout") == "\(Database.busyMillisecondsMax)")
        try reader.letGo()
        try owner.limitLog()
        #expect(try scratch.read("file-wal").count > 100_000)
        try owner.limitLog(toPages: 8)
        #expect(try scratch.read("file-wal").isEmpty)
        #expect(try reader.text("SELECT count(*) FROM items") == "1")
    }
}
