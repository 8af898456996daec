import Chain
import Crypto
import EVM
import Primitives
import Testing
import Trie
import Validation

@testable import Storage

/// A state store beside the state of each of its blocks in memory. Its blocks are random changes without transactions.
private final class ModelRun {
    private static let contracts: [Address] = (1...3).map { Address(hex20: 0xc000 + $0) }
    private static let holders: [Address] = (1...120).map { Address(hex20: 0xa000 + $0) }
    private static let slots: [UInt256] = (0..<250).map { UInt256($0) } + clusteredSlots
    /// About 50 whose hashes share two nibbles, which gives extensions above more than one bucket.
    private static let clusteredSlots: [UInt256] = (1_000..<14_000).map { UInt256($0) }
        .filter { (slot: UInt256) in keccak256(slot.hash)[0] == 7 }

    private let scratch: Scratch
    private var dice: Dice
    private(set) var store: StateStore
    private var blocks: [RecentBlock] = []
    private var states: [MemoryLedger]
    private var pruned: Height = 0

    init(seed: UInt64) throws {
        scratch = try Scratch()
        dice = Dice(seed: seed)
        let genesis: Genesis = try TestChain(seed: seed).genesis
        try ChainStore.open(path: scratch["chain.sqlite"], genesis: genesis).close()
        states = [MemoryLedger(genesis)]
        store = try Self.open(scratch["chain.sqlite"])
    }

    private static func open(_ path: String) throws -> StateStore {
        let database: Database = try Database(path: path, mode: .owner)
        try database.execute("PRAGMA synchronous = OFF")
        _ = try Migration.run(on: database, .init(compression: { BlockCompression(dictionary: []) }, report: { _ in }))
        let tables: Tables = Tables(database)
        let (height, root): (Height, Hash32) = try tables.meta.state()
        return StateStore(
            database, tables, height: height, root: root, lead: try tables.trieHistory.lead(at: height),
            interruptedFlush: try tables.meta.height(.flushHeight))
    }

    func below(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &dice) }

    private func height(from lowest: Height) -> Height { Height.random(in: lowest...store.height, using: &dice) }

    func addBlock() throws {
        var state: MemoryLedger = states[states.count - 1]
        var accounts: [StateChanges.AccountChange] = []
        var storage: [StateChanges.StorageChange] = []
        var destroyed: [Address] = []
        let share: Int = [2, 10, 100][below(3)]
        for address in Self.holders where below(share) == 0 {
            let after: Account? = below(4) == 0 ? nil : Account(nonce: store.height, balance: UInt256(dice.next()))
            accounts.append(.init(address: address, before: try state.account(address), after: after))
        }
        for address in Self.contracts {
            let before: Account? = try state.account(address)
            let isDestroyed: Bool = before != nil && below(15) == 0
            let after: Account? = isDestroyed ? nil : Account(nonce: 1, balance: 1)
            accounts.append(.init(address: address, before: before, after: after))
            if isDestroyed { destroyed.append(address) }
            let share: Int = [2, 10, 100][below(3)]
            let zeros: Int = [1, 3, 3, 9][below(4)]
            let slots: ArraySlice<UInt256> = Self.slots[(address == Self.contracts[0] ? 248 : 0)...]
            for slot in slots where !isDestroyed && below(share) == 0 {
                let after: UInt256 = below(zeros) == 0 ? 0 : UInt256(keccak256(dice.next().rlp)) >> below(256)
                storage.append(
                    .init(address: address, slot: slot, before: try state.storage(address, slot), after: after))
            }
        }
        let changes: StateChanges = .init(
            accounts: accounts.filter { $0.before != $0.after }, storage: storage.filter { $0.before != $0.after },
            destroyed: destroyed)
        let found: (changes: StateChanges, settlement: Settlement) = try settleBlock(changes, on: store.ledger)
        let expected: (changes: StateChanges, settlement: Settlement) = try settleBlock(changes, on: state)
        try #require(found.changes == expected.changes && found.settlement.stateRoot == expected.settlement.stateRoot)
        state.apply(expected.changes, expected.settlement)
        states.append(state)
        blocks.append(RecentBlock(store.height + 1, [], [], found.changes, found.settlement, []))
        store.adopt(blocks[blocks.count - 1])
    }

    func flushStep() throws {
        if store.canBeginFlush { store.beginFlush() }
        try store.continueFlush(rowsMax: 1 + below([30, 600, 3_000][below(3)]))
    }

    /// The flush writes some rows in a transaction that fails.
    func failFlushStep() throws {
        guard let flush = store.activeFlush else { return }
        try store.database.letGo()
        try store.database.execute("BEGIN")
        _ = try flush.write(flush.writtenCount..<flush.writtenCount + 1 + below(flush.rowCount - flush.writtenCount))
        try store.database.letGo()
    }

    func crash() throws {
        let copy: String = scratch.fresh("copy.sqlite")
        try scratch.copyDatabase(String(store.database.path.dropFirst(scratch.path.count + 1)), to: copy)
        store = try Self.open(scratch[copy])
        for block in blocks[Int(store.height)...] {
            if below(3) == 0 { try check(at: height(from: pruned)) }
            store.adopt(block)
        }
    }

    /// Version 7 of the store has the flushed state, and is killed while it writes the tries of some more blocks.
    func crashInVersion7() throws {
        try store.flush()
        try store.database.downgradeToVersion7()
        try crash()
        for _ in 0..<3 { try addBlock() }
        store.beginFlush()
        let flush: StateFlush = try #require(store.activeFlush)
        let flat: Int = flush.blocks.reduce(0) { $0 + $1.changes.accounts.count + 2 * $1.changes.storage.count }
        try store.continueFlush(rowsMax: flat)
        var nodes: [TrieKey: Bytes?] = [:]
        for block in flush.blocks { block.forEachNode { nodes[$0] = .some($1) } }
        let tables: Tables = store.tables
        let moment: Height = flush.target.moment
        try store.database.letGo()
        let segment: Int64 = try tables.trieHistory.segment(for: moment, rowCount: nodes.count)
        for (key, node) in nodes.sorted(by: { $0.key.columns < $1.key.columns }).prefix(below(nodes.count + 1)) {
            if let earlier = try tables.state.node(key), earlier != node {
                try tables.trieHistory.write(earlier, at: key.columns, in: segment, below: moment, before: node)
            }
            try tables.state.write(node, at: key.columns)
        }
        try store.database.execute(Database.slotsOfVersion7)
        try crash()
    }

    func rollBack() throws {
        let target: Height = height(from: below(3) == 0 ? pruned : max(pruned, store.height - min(store.height, 4)))
        try store.prepareRewind(to: target)
        try store.rewind(to: target, with: {})
        blocks.removeSubrange(Int(target)...)
        states.removeSubrange(Int(target + 1)...)
    }

    func prune() throws {
        let wanted: Height = min(height(from: pruned), store.flushedHeight)
        let tables: Tables = store.tables
        let rowsMax: Int = 1 + below(900)
        try store.database.transaction { () throws(StorageError) in
            pruned = max(
                pruned, try tables.history.forget(through: wanted, rowsMax: rowsMax, isBeingFlushed: store.isFlushing))
            try tables.meta.set(.prunedHeight, pruned)
            _ = try tables.trieHistory.forget(below: pruned, rowsMax: rowsMax)
        }
    }

    func checkSomeHeight() throws { try check(at: height(from: pruned)) }

    /// Every value, and below the flushed height every proof.
    private func check(at height: Height) throws {
        let view: StoreView = store.view(upTo: store.height)
        let state: MemoryLedger = states[Int(height)]
        for address in Self.holders + Self.contracts {
            let expected: Account? = try state.account(address)
            #expect(try view.account(address, at: height) == expected)
        }
        for address in Self.contracts {
            let found: [UInt256] = try Self.slots.map { try view.storage(address, $0, at: height) }
            let expected: [UInt256] = try Self.slots.map { try state.storage(address, $0) }
            try #require(found == expected)
            let listed: Set<UInt256> = Set(try view.slots(of: address, at: height, countMax: 999))
            try #require(listed.isSuperset(of: state.allWords(of: address).map(\.slot)))
        }
        guard let checkpoint = try store.tables.trieHistory.checkpoint(from: height) else { return }
        let undone: Undo.Tries = try Undo(view: view, checkpoint: checkpoint, height: height).tries(changesMax: 9_999)
        try #require(undone.root == state.stateRoot)
        let stored: StoredTries = StoredTries(at: checkpoint, in: view)
        let slots: [(Address, [UInt256])] = state.allAccounts.map {
            ($0.address, state.allWords(of: $0.address).map(\.slot))
        }
        for (key, node) in try allNodes(of: state, root: state.stateRoot, slots: slots) {
            let found: Bytes? = try undone.nodes[key] ?? stored.node(keccak256(node), at: key.path, in: key.owner)
            try #require(found == node)
        }
    }

    func checkEnd() throws {
        try store.flush()
        for height in pruned...store.height { try check(at: height) }
        let unused: String? = try store.database.text(
            "SELECT count(*) FROM slots WHERE id NOT IN (SELECT id FROM slot_values UNION SELECT id FROM slot_history)")
        #expect(unused == "0")
        let state: MemoryLedger = states[states.count - 1]
        let count: Int = state.allAccounts.reduce(0) { $0 + state.allWords(of: $1.address).count }
        #expect(try store.database.text("SELECT count(*) FROM storage") == "\(count)")
    }
}

@Suite
struct StateModelTests {
    @Test(arguments: 1...6)
    func `the store agrees with memory through flushes, crashes, rollbacks and pruning`(seed: UInt64) throws {
        let run: ModelRun = try ModelRun(seed: seed)
        for _ in 0..<120 {
            switch run.below(20) {
            case 0..<7: try run.addBlock()
            case 7..<13: try run.flushStep()
            case 13: try run.failFlushStep()
            case 14: try run.crash()
            case 15: try run.rollBack()
            case 16, 17: if seed.isMultiple(of: 2) { try run.prune() }
            default: try run.checkSomeHeight()
            }
        }
        try run.checkEnd()
    }

    @Test(arguments: 1...3)
    func `a flush that version 7 has begun is completed, and old proofs stay`(seed: UInt64) throws {
        let run: ModelRun = try ModelRun(seed: seed)
        for _ in 0..<6 {
            try run.addBlock()
            try run.flushStep()
        }
        try run.crashInVersion7()
        try run.checkEnd()
        try run.rollBack()
        try run.addBlock()
        try run.checkEnd()
    }
}
