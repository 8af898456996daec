import Chain
import Crypto
import EVM
import Primitives
import Testing
import Trie
import Validation

@testable import Storage

@Suite
struct `The tries of past blocks` {
    let scratch: Scratch

    init() throws {
        scratch = try Scratch()
    }

    func open(_ chain: TestChain, _ name: String = "chain.sqlite") throws -> ChainStore {
        try ChainStore.open(path: scratch[name], genesis: chain.genesis)
    }

    /// What a process finds that starts after the store's was killed, with its state caught up.
    ///
    /// - Parameter sql: Runs on the file after it was rewritten as version 4.
    func reopen(_ store: ChainStore, _ chain: TestChain, changing sql: String? = nil) throws -> ChainStore {
        let copy = scratch.fresh("copy.sqlite")
        try scratch.copyDatabase(String(store.path.dropFirst(scratch.path.count + 1)), to: copy)
        if let sql {
            let database = try Database(path: scratch[copy], mode: .owner)
            try database.downgrade(to: 4)
            try database.execute(sql)
        }
        let store = try open(chain, copy)
        for block in chain.blocks[Int(store.stateHeight)..<Int(store.head.height)] {
            try store.reapply(block.validated)
        }
        return store
    }

    /// The proof of every account, and of words that change and one that does not, is what the state in memory of that
    /// time gives.
    func expectProofs(_ store: ChainStore, _ chain: TestChain, at heights: some Sequence<Height>) throws {
        for height in heights {
            let (stored, memory) = (try store.view.ledger(at: height), chain.ledgers[Int(height)])
            #expect(stored.stateRoot == memory.stateRoot)
            for address in chain.addresses + [SystemAddress.history] {
                let key = keccak256(address)
                #expect(
                    try MerkleTrie.proof(of: key, root: stored.stateRoot, owner: nil, source: stored)
                        == MerkleTrie.proof(of: key, root: memory.stateRoot, owner: nil, source: memory))
            }
            for address in [TestChain.contract, SystemAddress.history] {
                let owner = keccak256(address)
                let leaf = try MerkleTrie.value(of: owner, root: memory.stateRoot, owner: nil, source: memory)
                let root = try AccountLeaf(rlp: #require(leaf)).storageRoot
                for key in [height - min(height, 1), height, 7].map({ keccak256(UInt256($0).hash) }) {
                    #expect(
                        try MerkleTrie.proof(of: key, root: root, owner: owner, source: stored)
                            == MerkleTrie.proof(of: key, root: root, owner: owner, source: memory))
                }
            }
        }
    }

    @Test(arguments: 1...6)
    func `prove every block, whenever the state was written and the process killed`(seed: UInt64) throws {
        var dice = Dice(seed: seed)
        var chain = try TestChain(seed: seed)
        var store = try open(chain)
        for _ in 0..<30 {
            try store.append(chain.grow(transfers: Int.random(in: 0...4, using: &dice)))
            if Int.random(in: 0..<5, using: &dice) == 0 { try store.flush() }
            if Int.random(in: 0..<8, using: &dice) == 0 { store = try reopen(store, chain) }
        }
        try expectProofs(store, chain, at: 0...30)
        let roots = chain.ledgers.map(\.stateRoot)
        try store.reader().read { (view) throws(StorageError) in
            for (height, root) in roots.enumerated() {
                #expect(try view.ledger(at: Height(height)).stateRoot == root)
            }
        }
    }

    /// A chain whose state is written every eight blocks.
    func grow(_ chain: inout TestChain, _ store: ChainStore, to height: Height) throws {
        while chain.head.number < height {
            try store.append(chain.grow(transfers: 2))
            if chain.head.number % 8 == 0 { try store.flush() }
        }
    }

    /// What stands in a file of version 2.
    static let aging = """
        UPDATE meta SET value = 2 WHERE key = 'schema_version'; DROP TABLE councils;
        DROP TABLE eras; DROP TABLE left_blocks; DROP TABLE rewinds
        """
    static let dropping = "\(aging); DROP TABLE trie_history; DROP TABLE trie_checkpoints"

    @Test(arguments: 1...3)
    func `are there for a file that comes from a version without them`(seed: UInt64) throws {
        var dice = Dice(seed: seed)
        var chain = try TestChain(seed: seed)
        let older = try open(chain)
        try grow(&chain, older, to: 150)
        var store = try reopen(older, chain, changing: Self.dropping)
        let checked = [Height(0), 1, 63, 64, 77, 149, 150]
        try expectProofs(store, chain, at: checked)
        while try #require(try store.tables.trieHistory.checkpoint(from: 0)).height > 0 {
            try store.flushIfDue()
            if Int.random(in: 0..<2, using: &dice) == 0 { store = try reopen(store, chain) }
            if Int.random(in: 0..<2, using: &dice) == 0 { try store.append(chain.grow(transfers: 2)) }
            try expectProofs(store, chain, at: checked)
        }
        #expect(try store.database.text("SELECT count(*) FROM trie_checkpoints") == "4")
        try expectProofs(store, chain, at: checked + [chain.head.number])
    }

    @Test func `are made anew where a version without them has used the file in between`() throws {
        var chain = try TestChain(seed: 5)
        let store = try open(chain)
        try grow(&chain, store, to: 40)
        let since = "WHERE height > 24"
        let reopened = try reopen(
            store, chain,
            changing: "\(Self.aging); DELETE FROM trie_history \(since); DELETE FROM trie_checkpoints \(since)")
        try expectProofs(reopened, chain, at: [0, 7, 23, 24, 25, 39])
        try reopened.flushIfDue()
        try expectProofs(reopened, chain, at: [0, 7, 23, 24, 25, 39])
    }

    @Test func `of damaged history stay unproven, and blocks are taken all the same`() throws {
        var chain = try TestChain(seed: 6)
        let older = try open(chain)
        try grow(&chain, older, to: 16)
        let store = try reopen(
            older, chain, changing: "\(Self.dropping); UPDATE account_history SET balance = x'77' WHERE height = 1")
        try store.flushIfDue()
        try store.append(chain.grow(transfers: 1))
        try expectProofs(store, chain, at: 1...17)
        #expect(throws: StorageError.self) { try store.view.ledger(at: 0) }
    }

    /// The steps of SQLite's machine that the dearest of some proofs takes: one for each row that is read, and more.
    func steps(_ store: ChainStore, at heights: some Sequence<Height>) throws -> Int {
        func total() throws -> Int {
            try #require(Int(store.database.text("SELECT sum(nstep) FROM sqlite_stmt") ?? ""))
        }
        return try heights.map { height in
            let before = try total()
            _ = try store.view.proof(of: TestChain.contract, slots: [3], at: height)
            return try total() - before
        }.max() ?? 0
    }

    static let canCount = Result {
        try Database(path: ":memory:", mode: .owner).text(
            "SELECT name FROM pragma_module_list WHERE name = 'sqlite_stmt'")
    }

    @Test(.enabled(if: try canCount.get() != nil, "this SQLite does not count its steps"))
    func `take as much reading in a long chain as in a short one`() throws {
        var chain = try TestChain(seed: 7)
        let store = try open(chain)
        try grow(&chain, store, to: 64)
        let short = try steps(store, at: 24...40)
        try grow(&chain, store, to: 256)
        #expect(try steps(store, at: 24...40) < 2 * short)
        #expect(try steps(store, at: 200...216) < 2 * short)
    }

    @Test func `read few rows for a node, however often it changed, also over several segments`() throws {
        var chain = try TestChain(seed: 8)
        var eras = Eras(chain.genesis.identity)
        let store = try open(chain)
        for height in 1...100 {
            try store.append(chain.grow(transfers: 1))
            try store.flush()
            if height % 9 == 0 { try store.database.execute("UPDATE trie_segments SET room = 0") }
        }
        #expect(try store.database.text("SELECT count(*) FROM trie_segments") == "12")
        let lengths = try (0..<100).map {
            try store.tables.trieHistory.versions(TrieKey(nil, .root).columns, from: $0).count
        }
        #expect(lengths.reduce(0, +) / lengths.count < 2 * TrieHistoryTables.versionsPerWholeNode)
        try expectProofs(store, chain, at: stride(from: 0, through: 100, by: 11))
        _ = try `A chain that goes on from a block of its past`().rollBack(store, &chain, to: 40, &eras)
        try grow(&chain, store, to: 57)
        try expectProofs(store, chain, at: stride(from: 0, through: 57, by: 8))
    }
}
