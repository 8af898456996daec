import Chain
import Crypto
import EVM
import Primitives
import Testing
import Trie
import Validation

@testable import Storage

@Suite
struct `A chain's file that is not what it should be` {
    let scratch: Scratch

    init() throws {
        scratch = try Scratch()
    }

    /// Four blocks, made once.
    static let grown = Result {
        var chain = try TestChain(seed: 21)
        for _ in 0..<4 { try chain.grow(transfers: 6) }
        return chain
    }

    /// A store with the first blocks of `grown`, all written.
    func store(blocks: Int) throws -> (ChainStore, TestChain) {
        let chain = try Self.grown.get()
        let store = try ChainStore.open(path: scratch["chain.sqlite"], genesis: chain.genesis)
        for block in chain.blocks.prefix(blocks) { try store.append(block) }
        try store.flush()
        return (store, chain)
    }

    @Test func `of another chain is refused by name`() throws {
        let (store, chain) = try store(blocks: 1)
        try scratch.copyDatabase("chain.sqlite", to: "copy.sqlite")
        let path = scratch["copy.sqlite"]
        let otherID = try TestChain(seed: 1, chainID: 7).genesis
        #expect(throws: StorageError.otherChain(path: path, expected: "chain id 7", found: "2019")) {
            try ChainStore.open(path: path, genesis: otherID)
        }
        let otherGenesis = try TestChain(seed: 1, accounts: 5).genesis
        let error = #expect(throws: StorageError.self) { try ChainStore.open(path: path, genesis: otherGenesis) }
        #expect(error?.description.contains(chain.genesis.hash.hex) == true)
        #expect(error?.description.contains(path) == true)
        withExtendedLifetime(store) {}
    }

    @Test func `of a newer version is refused and left alone`() throws {
        let (store, chain) = try store(blocks: 1)
        try store.database.execute("UPDATE meta SET value = 99 WHERE key = 'schema_version'; DROP TABLE trie_deltas")
        #expect(try store.database.text("PRAGMA wal_checkpoint(TRUNCATE)") == "0")
        try scratch.copyDatabase("chain.sqlite", to: "copy.sqlite")
        let path = scratch["copy.sqlite"]
        let error = #expect(throws: StorageError.newerVersion(path: path, newest: Schema.version, found: 99)) {
            try ChainStore.open(path: path, genesis: chain.genesis)
        }
        #expect(error?.description.contains("Use the newer program") == true)
        #expect(try scratch.read("copy.sqlite") == scratch.read("chain.sqlite"))
    }

    @Test func `of another program is refused and left alone`() throws {
        let chain = try TestChain(seed: 1)
        let foreign = try Database(path: scratch["foreign.sqlite"], mode: .owner)
        try foreign.execute("CREATE TABLE songs(title)")
        #expect(throws: StorageError.self) {
            try ChainStore.open(path: scratch["foreign.sqlite"], genesis: chain.genesis)
        }
        #expect(try foreign.text("SELECT group_concat(name) FROM sqlite_schema") == "songs")
        #expect(try foreign.text("PRAGMA journal_mode") == "delete")

        let text = Bytes(repeating: 65, count: 5_000)
        try scratch.write(text, to: "text.sqlite")
        #expect(throws: StorageError.notAChain(path: scratch["text.sqlite"], reason: "it is not an SQLite file")) {
            try ChainStore.open(path: scratch["text.sqlite"], genesis: chain.genesis)
        }
        #expect(try scratch.read("text.sqlite") == text)
    }

    @Test func `or is open elsewhere is refused`() throws {
        let (store, chain) = try store(blocks: 0)
        #expect(throws: StorageError.inUse(path: scratch["chain.sqlite"])) {
            try ChainStore.open(path: scratch["chain.sqlite"], genesis: chain.genesis)
        }
        withExtendedLifetime(store) {}
    }

    @Test func `or lies in no directory is refused by name`() throws {
        let chain = try TestChain(seed: 1)
        let error = #expect(throws: StorageError.self) {
            try ChainStore.open(path: scratch["nowhere/chain.sqlite"], genesis: chain.genesis)
        }
        #expect(error?.description.contains("nowhere/chain.sqlite") == true)
    }

    /// A change to one row, and a read that must notice it.
    struct Wound: CustomTestStringConvertible, Sendable {
        let sql: String
        let read: @Sendable (StoreView, TestChain) throws -> Void
        var testDescription: String { sql }
    }

    /// SQL that gives one byte another value. Signatures are random, so any fixed value could be the one it has.
    static func changing(byte position: Int, of column: String, in table: String) -> String {
        let other = "CASE substr(\(column), \(position), 1) WHEN x'77' THEN x'78' ELSE x'77' END"
        let parts = "substr(\(column), 1, \(position - 1)) || \(other) || substr(\(column), \(position + 1))"
        return "UPDATE \(table) SET \(column) = CAST(\(parts) AS BLOB)"
    }

    static let wounds: [Wound] = [
        Wound(sql: "UPDATE blocks SET header = CAST(x'f9' || substr(header, 2) AS BLOB) WHERE height = 2") { view, _ in
            _ = try view.header(at: 2)
        },
        Wound(sql: "UPDATE blocks SET header = (SELECT header FROM blocks WHERE height = 1) WHERE height = 2") {
            view, _ in _ = try view.block(at: 2)
        },
        Wound(sql: "UPDATE blocks SET header = x'00fd'") {
            view, _ in _ = try view.header(at: 2)
        },
        Wound(sql: changing(byte: 21, of: "extension", in: "blocks")) { view, _ in _ = try view.block(at: 2) },
        Wound(sql: changing(byte: 91, of: "certificate", in: "blocks")) { view, _ in _ = try view.certificate(at: 2) },
        Wound(sql: changing(byte: 91, of: "transactions", in: "bodies")) { view, _ in _ = try view.block(at: 2) },
        Wound(sql: changing(byte: 91, of: "transactions", in: "bodies")) { view, _ in
            _ = try view.encodedCertifiedBlock(at: 2)
        },
        Wound(sql: "DELETE FROM bodies WHERE height = 2") { view, _ in _ = try view.block(at: 2) },
        Wound(sql: "UPDATE receipts SET receipts = x'c0' WHERE height = 2") { view, _ in _ = try view.receipts(at: 2) },
        Wound(sql: "UPDATE receipts SET senders = x'' WHERE height = 2") { view, _ in _ = try view.senders(at: 2) },
        Wound(sql: "UPDATE account_rows SET nonce = nonce + 1") { view, chain in
            _ = try view.account(chain.addresses[0], at: 4)
        },
        Wound(sql: "UPDATE account_rows SET balance = x'77'") { view, chain in
            _ = try view.account(chain.addresses[0], at: 4)
        },
        Wound(sql: "UPDATE account_rows SET balance = randomblob(40)") { view, chain in
            _ = try view.account(chain.addresses[0], at: 4)
        },
        Wound(sql: "UPDATE account_rows SET code_hash = zeroblob(32)") { view, chain in
            _ = try view.account(chain.addresses[0], at: 4)
        },
        Wound(sql: "UPDATE account_rows SET code_hash = zeroblob(31)") { view, chain in
            _ = try view.account(chain.addresses[0], at: 4)
        },
        Wound(sql: "UPDATE account_history SET balance = x'77'") { view, chain in
            for address in chain.addresses { _ = try view.account(address, at: 1) }
        },
        Wound(sql: "DELETE FROM account_history WHERE height = 3") { view, chain in
            _ = try view.proof(of: chain.addresses[0], slots: [], at: 1)
        },
        Wound(sql: "UPDATE slots SET id = id + 1000; UPDATE slot_values SET id = id + 1001") { view, _ in
            _ = try view.storage(TestChain.contract, 3, at: 4)
        },
        Wound(sql: "UPDATE slot_history SET value = x'77'") { view, _ in
            _ = try view.storage(SystemAddress.history, 2, at: 1)
        },
        Wound(sql: "UPDATE slot_values SET value = x'77'") { view, _ in
            _ = try view.storage(TestChain.contract, 3, at: 4)
        },
        Wound(sql: "UPDATE code SET code = x'77'") { view, _ in _ = try view.code(keccak256([0x60, 0x00])) },
        Wound(sql: "UPDATE account_trie_rows SET node = CAST(node || x'77' AS BLOB)") { view, chain in
            _ = try view.proof(of: chain.addresses[0], slots: [], at: 4)
        },
        Wound(sql: "UPDATE trie_deltas SET node = CAST(node || x'77' AS BLOB)") { view, chain in
            _ = try view.proof(of: chain.addresses[0], slots: [], at: 0)
        },
        Wound(sql: "UPDATE trie_checkpoints SET root = zeroblob(32)") { view, chain in
            _ = try view.proof(of: chain.addresses[0], slots: [], at: 2)
        },
        Wound(sql: "DELETE FROM account_trie_rows WHERE length(path) = 2") { view, chain in
            _ = try view.proof(of: chain.addresses[0], slots: [], at: 4)
        },
    ]

    @Test(arguments: wounds)
    func `serves nothing of a damaged row`(wound: Wound) throws {
        let (store, chain) = try store(blocks: 4)
        try wound.read(store.view, chain)
        try store.database.execute(wound.sql)
        let error = #expect(throws: StorageError.self) { try wound.read(store.view, chain) }
        guard case .corrupted(let path, _, _, _) = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(path == store.path)
    }

    @Test(arguments: [
        "DELETE FROM meta WHERE key = 'state_height'", "UPDATE meta SET value = 9 WHERE key = 'state_height'",
        "UPDATE blocks SET header = x'c0' WHERE height = 4", "DELETE FROM account_trie_rows",
        "DELETE FROM meta WHERE key = 'block_dictionary'",
        "UPDATE blocks SET hash = zeroblob(32) WHERE height = 3", "DELETE FROM blocks WHERE height > 0",
    ])
    func `with broken ends is not opened`(sql: String) throws {
        let (store, chain) = try store(blocks: 4)
        try store.database.execute(sql)
        try scratch.copyDatabase("chain.sqlite", to: "copy.sqlite")
        let error = #expect(throws: StorageError.self) {
            try ChainStore.open(path: scratch["copy.sqlite"], genesis: chain.genesis)
        }
        guard case .corrupted = error else {
            Issue.record("\(String(describing: error))")
            return
        }
    }

    @Test(arguments: 1...40)
    func `gives the truth or an error after any byte of it has changed`(seed: UInt64) throws {
        let (store, chain) = try store(blocks: 4)
        try store.close()
        #expect(try store.database.text("PRAGMA wal_checkpoint(TRUNCATE)") == "0")
        var bytes = try scratch.read("chain.sqlite")
        var dice = Dice(seed: seed)
        for _ in 0..<4 {
            bytes[Int.random(in: bytes.indices, using: &dice)] ^= UInt8.random(in: 1...255, using: &dice)
        }
        try scratch.write(bytes, to: "copy.sqlite")
        do {
            let damaged = try ChainStore.open(path: scratch["copy.sqlite"], genesis: chain.genesis)
            for sealed in chain.blocks {
                if let block = try? damaged.view.block(at: sealed.number) { #expect(block == sealed.block) }
                if let receipts = try? damaged.view.receipts(at: sealed.number) {
                    #expect(receipts == sealed.validated.receipts)
                }
                if let certificate = try? damaged.view.certificate(at: sealed.number) {
                    #expect(certificate == sealed.certificate)
                }
                for address in chain.addresses {
                    let proof = try? damaged.view.proof(of: address, slots: [], at: sealed.number)
                    guard let proof else { continue }
                    #expect(try proof.leaf?.account == chain.ledgers[Int(sealed.number)].account(address))
                }
                for transaction in sealed.block.transactions {
                    guard let found = try? damaged.view.transaction(transaction.hash) else { continue }
                    #expect(found.place.height == sealed.number)
                }
            }
        } catch is StorageError {
            // Refused at the door.
        }
    }

    @Test func `whose vote log was made says so for ever`() throws {
        let (store, chain) = try store(blocks: 1)
        #expect(!store.hasVoteLog)
        try store.rememberVoteLog()
        #expect(store.hasVoteLog)
        try scratch.copyDatabase("chain.sqlite", to: "copy.sqlite")
        #expect(try ChainStore.open(path: scratch["copy.sqlite"], genesis: chain.genesis).hasVoteLog)
    }
}
