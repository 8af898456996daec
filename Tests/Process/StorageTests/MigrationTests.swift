import Chain
import Crypto
import Primitives
import Testing
import Validation

@testable import Storage

@Suite
struct `A store of an earlier version` {
    let scratch: Scratch

    init() throws {
        scratch = try Scratch()
    }

    /// Makes a store of version 2 of one of version 4. Some kept past tries, in tables that they made on the side.
    static func aging(hasPastTries: Bool) -> String {
        """
        UPDATE meta SET value = 2 WHERE key = 'schema_version';
        CREATE TABLE verdicts(height INTEGER NOT NULL, hash BLOB NOT NULL, PRIMARY KEY (height, hash));
        DROP TABLE councils;
        \(Self.withoutEras);
        \(hasPastTries ? "" : "DROP TABLE trie_history; DROP TABLE trie_checkpoints")
        """
    }

    static let withoutEras = "DROP TABLE eras; DROP TABLE left_blocks; DROP TABLE rewinds"

    static let grown = Result {
        var chain = try TestChain(seed: 31)
        for _ in 0..<12 { try chain.grow(transfers: 4, calling: TestChain.emitters) }
        return chain
    }

    /// The name of a file with the first blocks of `grown`, whose state is written up to one of them only.
    func store(_ aging: String, blocks: Int = 9, flushed: Int = 6, version: Int = 4) throws -> (
        name: String, chain: TestChain
    ) {
        let chain = try Self.grown.get()
        let name = scratch.fresh("chain.sqlite")
        let store = try ChainStore.open(path: scratch[name], genesis: chain.genesis)
        #expect(store.conversion == nil)
        for block in chain.blocks.prefix(blocks) {
            try store.append(block)
            if block.number == Height(flushed) { try store.flush() }
        }
        try store.database.downgrade(to: version)
        try store.database.execute(aging)
        let copy = scratch.fresh("copy.sqlite")
        try scratch.copyDatabase(name, to: copy)
        return (copy, chain)
    }

    /// Opens the store, which must be converted then, and finds it whole and of today's form.
    func expectConversion(of name: String, _ chain: TestChain, from version: Int = 2) throws {
        let store = try ChainStore.open(path: scratch[name], genesis: chain.genesis)
        let conversion = try #require(store.conversion)
        #expect(conversion.from == version && conversion.to == Schema.version)
        #expect(conversion.changes.count == Schema.version - version)
        #expect(try schema(store.database) == schema(Database(path: fresh(chain), mode: .reader)))
        for block in chain.blocks[Int(store.stateHeight)..<Int(store.head.height)] {
            try store.reapply(block.validated)
        }
        for block in chain.blocks.suffix(from: Int(store.head.height)) { try store.append(block) }
        for height in Height(0)...chain.head.number {
            #expect(try store.view.ledger(at: height).stateRoot == chain.ledgers[Int(height)].stateRoot)
            if height > 0 { #expect(try store.view.block(at: height) == chain.blocks[Int(height) - 1].block) }
        }
        #expect(try store.view.heightsWithLogs(of: [], in: 0...99, countMax: 99) == Array(1...chain.head.number))
        #expect(try store.view.height(of: chain.blocks[1].hash) == 2)
    }

    private func fresh(_ chain: TestChain) throws -> String {
        let path = scratch[scratch.fresh("fresh.sqlite")]
        try ChainStore.open(path: path, genesis: chain.genesis).close()
        return path
    }

    /// Without comments: a table that a migration leaves alone keeps its old ones.
    private func schema(_ database: Database) throws -> [Substring]? {
        try database.text("SELECT group_concat(sql, ';\n') FROM (SELECT sql FROM sqlite_schema ORDER BY name)")?
            .split(separator: "\n").flatMap { $0.prefix { $0 != "-" }.split(separator: " ") }
    }

    @Test(arguments: [false, true])
    func `opens, is converted once, and goes on`(hasPastTries: Bool) throws {
        let (name, chain) = try store(Self.aging(hasPastTries: hasPastTries))
        try expectConversion(of: name, chain)
        #expect(try ChainStore.open(path: scratch[name], genesis: chain.genesis).conversion == nil)
    }

    @Test func `opens also where its chain could not go back yet`() throws {
        let (name, chain) = try store("UPDATE meta SET value = 3 WHERE key = 'schema_version'; \(Self.withoutEras)")
        try expectConversion(of: name, chain, from: 3)
    }

    /// Copies what a killed process leaves behind at each progress report, with as much of the unfinished transaction on
    /// disk as SQLite ever puts there.
    @Test(arguments: [2, 4, 7])
    func `is as before where its conversion was interrupted, and is converted by the next start`(version: Int) throws {
        let (name, chain) = try store(version == 2 ? Self.aging(hasPastTries: true) : "", version: max(version, 4))
        let database = try Database(path: scratch[name], mode: .owner)
        try database.execute("PRAGMA cache_size = 1")
        var copies: [Result<String, any Error>] = []
        let context = Migration.Context(
            compression: { BlockCompression(chain.genesis) },
            report: { _ in
                let copy = scratch.fresh("killed.sqlite")
                copies.append(Result { try scratch.copyDatabase(name, to: copy) }.map { copy })
            })
        _ = try Migration.run(on: database, context)
        #expect(copies.count == (version == 7 ? 3 : 8))
        for copy in copies { try expectConversion(of: copy.get(), chain, from: version) }
    }

    @Test(arguments: [4, 5, 7])
    func `is as before wherever the disk filled up during its conversion`(version: Int) throws {
        let (name, chain) = try store("VACUUM", version: version)
        let database = try Database(path: scratch[name], mode: .owner)
        let context = Migration.Context(compression: { BlockCompression(chain.genesis) }, report: { _ in })
        let pages = try #require(Int(database.text("PRAGMA page_count") ?? ""))
        let failures = try (pages..<pages + 99).prefix { limit in
            try database.execute("PRAGMA max_page_count = \(limit)")
            do throws(StorageError) {
                _ = try Migration.run(on: database, context)
                return false
            } catch {
                #expect(error == .diskFull(path: database.path))
            }
            let copy = scratch.fresh("full.sqlite")
            try scratch.copyDatabase(name, to: copy)
            try expectConversion(of: copy, chain, from: version)
            return true
        }
        #expect(failures.count >= (version == 4 ? 3 : 1))
        #expect(try MetaTable(database).version() == Schema.version)
    }

    @Test func `is as before where its conversion failed`() throws {
        let (name, chain) = try store(Self.aging(hasPastTries: false))
        let path = scratch[name]
        try Database(path: path, mode: .owner).execute("CREATE TABLE councils(a)")
        let schema = try schema(Database(path: path, mode: .reader))
        #expect(throws: StorageError.self) { try ChainStore.open(path: path, genesis: chain.genesis) }
        #expect(try self.schema(Database(path: path, mode: .reader)) == schema)
        try Database(path: path, mode: .owner).execute("DROP TABLE councils")
        try expectConversion(of: name, chain)
    }

    @Test func `has a step to each version from the oldest to today's`() {
        #expect(Migration.all.map(\.version) == Array(Migration.oldestVersion..<Schema.version))
    }

    @Test(arguments: ["1", "'none'"])
    func `is refused by name where no step leads on from it`(version: String) throws {
        let (name, chain) = try store("UPDATE meta SET value = \(version) WHERE key = 'schema_version'")
        let found = version.filter { $0 != "'" }
        #expect(throws: StorageError.unknownVersion(path: scratch[name], oldest: 2, found: found)) {
            try ChainStore.open(path: scratch[name], genesis: chain.genesis)
        }
    }
}

@Suite
struct `The councils of a chain` {
    @Test func `are read as they were written, and checked`() throws {
        let chain = try TestChain(seed: 3)
        let scratch = try Scratch()
        let store = try ChainStore.open(path: scratch["chain.sqlite"], genesis: chain.genesis)
        let members = chain.genesis.council.members
        let changes = try (1...3).map {
            CouncilHandover(height: Height(10 * $0), council: try Council(Array(members.prefix($0))))
        }
        for change in changes { try store.tables.councils.insert(change.council, after: change.height) }
        #expect(try store.view.councilChanges() == changes)
        #expect(try store.view.councilChanges(countMax: 2) == Array(changes.prefix(2)))
        #expect(try store.view.council(sealing: 10) == nil)
        #expect(try store.view.council(sealing: 11) == changes[0].council)
        #expect(try store.view.council(sealing: 30) == changes[1].council)
        #expect(try store.view.council(sealing: 99) == changes[2].council)
        try store.database.execute("UPDATE councils SET council = CAST(council || x'77' AS BLOB)")
        #expect(throws: StorageError.self) { try store.view.council(sealing: 99) }
    }
}
