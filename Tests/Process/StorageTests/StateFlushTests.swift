import Chain
import EVM
import Primitives
import Testing
import Trie
import Validation

@testable import Storage

@Suite
struct StateFlushTests {
    private let rollbacks: `A chain that goes on from a block of its past`
    private var tries: `The tries of past blocks` { rollbacks.tries }

    init() throws {
        rollbacks = try `A chain that goes on from a block of its past`()
    }

    private func rows(_ store: ChainStore, _ table: String, _ columns: String...) throws -> String? {
        let row = columns.map { "quote(\($0))" }.joined(separator: " || ")
        return try store.database.text(
            "SELECT group_concat(line) FROM (SELECT \(row) AS line FROM \(table) ORDER BY 1)")
    }

    /// What users see.
    private func flatState(_ store: ChainStore) throws -> [String?] {
        try [
            rows(store, "accounts", "address", "nonce", "balance", "code_hash"),
            rows(store, "storage", "address", "slot", "value"),
        ]
    }

    private func allRows(_ store: ChainStore) throws -> [String?] {
        try flatState(store) + [
            rows(store, "account_history", "crc"), rows(store, "storage_history", "crc"),
            rows(store, "trie_nodes", "owner", "path", "node"), rows(store, "trie_segments", "id", "last", "room"),
            rows(store, "trie_deltas", "segment", "owner", "path", "height", "node"),
            rows(store, "transactions", "hash_prefix", "height"), rows(store, "log_heights", "address", "height"),
            rows(store, "address_transactions", "segment", "address", "height", "position"),
            rows(store, "meta", "key", "value"),
        ]
    }

    private func expectStates(_ reader: StoreReader, _ chain: TestChain, through last: Height) throws {
        for height in 0...last {
            let memory = chain.ledgers[Int(height)]
            let slots = (0...chain.head.number).map { UInt256($0) }
            let (accounts, words) = try reader.read { (view) throws(StorageError) in
                try (
                    chain.addresses.map { (address) throws(StorageError) in try view.account(address, at: height) },
                    slots.map { (slot) throws(StorageError) in try view.storage(SystemAddress.history, slot, at: height)
                    }
                )
            }
            #expect(try accounts == chain.addresses.map { try memory.account($0) })
            #expect(try words == slots.map { try memory.storage(SystemAddress.history, $0) })
        }
    }

    /// The file has the state of block 3, and blocks 4 to 7 are being flushed.
    private func flushingStore(_ chain: inout TestChain, transfers: Int = 5) throws -> ChainStore {
        let store = try tries.open(chain)
        for height in 1...7 {
            try store.append(chain.grow(transfers: transfers, calling: TestChain.emitters))
            if height == 3 { try store.flush() }
        }
        store.state.beginFlush()
        return store
    }

    @Test func `after every step, readers see the same states, and a crash leads to the same file`() throws {
        var chain = try TestChain(seed: 1)
        let store = try flushingStore(&chain)
        let before = try flatState(store)
        var recovered: [[String?]] = []
        while store.state.activeFlush != nil {
            #expect(try flatState(store) == before)
            try expectStates(store.reader(), chain, through: 7)
            try expectStates(StoreReader(path: store.path), chain, through: 3)
            try tries.expectProofs(store, chain, at: [2, 3, 5])
            let copy = tries.scratch.fresh("killed.sqlite")
            try tries.scratch.copyDatabase("chain.sqlite", to: copy)
            let restarted = try tries.open(chain, copy)
            try `A chain on disk`().catchUp(restarted, chain)
            try restarted.flush()
            recovered.append(try allRows(restarted))
            try store.state.continueFlush(rowsMax: 11)
        }
        #expect(recovered.count > 10)
        #expect(Set(recovered) == [try allRows(store)])
    }

    @Test func `an interrupted flush ends at its own height, however often recovery is interrupted`() throws {
        var chain = try TestChain(seed: 2)
        try flushingStore(&chain).state.continueFlush(rowsMax: 90)
        let store = try tries.open(chain)
        try store.reapply(chain.blocks[3].validated)
        try store.close()
        #expect(store.flushedHeight == 3)
        let again = try tries.reopen(store, chain)
        try again.append(chain.grow(transfers: 2))
        #expect(again.flushedHeight == 7)
        try tries.expectProofs(again, chain, at: 0...8)
    }

    @Test(arguments: [2, 3, 5, 7] as [Height])
    func `a rollback can reach any block during a flush`(target: Height) throws {
        var chain = try TestChain(seed: 3)
        var eras = Eras(chain.genesis.identity)
        let store = try flushingStore(&chain)
        try store.state.continueFlush(rowsMax: 90)
        _ = try rollbacks.rollBack(store, &chain, to: target, &eras)
        try `A chain on disk`().expectEqual(store, chain.ledger, chain)
        try store.append(chain.grow(transfers: 4))
        try store.flush()
        try expectStates(store.reader(), chain, through: target + 1)
        try tries.expectProofs(store, chain, at: 0...target + 1)
        let count = chain.blocks.flatMap(\.block.transactions).count
        #expect(try store.database.text("SELECT count(*) FROM transactions") == "\(count)")
    }

    @Test func `a step that the disk refuses is repeated`() throws {
        var chain = try TestChain(seed: 4)
        let store = try flushingStore(&chain, transfers: 50)
        try store.database.execute("PRAGMA max_page_count = 1")
        #expect(throws: StorageError.diskFull(path: store.path)) {
            while store.state.activeFlush != nil { try store.state.continueFlush(rowsMax: 7) }
        }
        try store.database.execute("PRAGMA max_page_count = 1000000")
        try store.append(chain.grow(transfers: 1))
        #expect(try store.database.text("PRAGMA synchronous") == "2")
        try store.flush()
        try expectStates(store.reader(), chain, through: 8)
        try tries.expectProofs(store, chain, at: 0...8)
    }

    @Test func `without idle time, each block writes a share, and a rollback above the flush does not wait`() throws {
        var chain = try TestChain(seed: 5)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        var progress: [Int] = []
        while store.flushedHeight == 0 {
            try store.append(chain.grow(transfers: 50))
            if let flush = store.state.activeFlush { progress.append(flush.writtenCount) }
            guard progress.count == 2 else { continue }
            _ = try rollbacks.rollBack(store, &chain, to: chain.head.number - 1, &eras)
            #expect(store.flushedHeight == 0)
            try `A chain on disk`().expectEqual(store, chain.ledger, chain)
        }
        #expect(chain.head.number <= ChainStore.pendingBlocksMax + 1)
        #expect(progress.count >= 3)
        #expect(zip([0] + progress, progress).allSatisfy { $1 - $0 <= 2 * ChainStore.stepRows })
        try store.flush()
        try tries.expectProofs(store, chain, at: [0, chain.head.number - 1, chain.head.number])
    }

    @Test(arguments: [5, 7])
    func `a command can read a store that was not migrated`(version: Int) throws {
        var chain = try TestChain(seed: 6)
        let store = try flushingStore(&chain)
        try store.flush()
        try store.database.downgrade(to: version)
        let (reader, address) = (try StoreReader(path: store.path), chain.addresses[0])
        try expectStates(reader, chain, through: 7)
        let leaf = try reader.read { (view) throws(StorageError) in try view.proof(of: address, slots: [], at: 5).leaf }
        #expect(try leaf?.account == chain.ledgers[5].account(address))
    }

    @Test func `nodes of any depth have rows of their own`() throws {
        let state = try tries.open(TestChain(seed: 7)).tables.state
        let paths = (1...64).flatMap { depth in
            [0, 1, 15].map { TriePath(nibbles: Bytes(repeating: $0, count: depth)) }
        }
        for path in paths + [.root] { try state.write(path.bytes, at: TrieKey(nil, path).columns) }
        for path in paths + [.root] { #expect(try state.node(TrieKey(nil, path)) == path.bytes) }
    }
}
