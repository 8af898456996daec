import Chain
import Primitives
import Testing
import Validation

@testable import Storage

@Suite
struct PruningTests {
    private let rollbacks: `A chain that goes on from a block of its past`
    private var tries: `The tries of past blocks` { rollbacks.tries }

    init() throws {
        rollbacks = try `A chain that goes on from a block of its past`()
    }

    private func grow(_ chain: inout TestChain, _ store: ChainStore, to height: Height) throws {
        while chain.head.number < height {
            try store.append(chain.grow(transfers: chain.head.number % 16 == 0 ? 2 : 0))
            while store.isFlushDue { try store.flushIfDue() }
        }
    }

    @Test func `old history is deleted, and the rest still proves and rolls back`() throws {
        var chain = try TestChain(seed: 1)
        var eras = Eras(chain.genesis.identity)
        var store = try tries.open(chain)
        store.limitHistory(to: 100)
        try grow(&chain, store, to: 960)
        #expect(store.history == HistoryWindow(limit: 100, oldest: 860))
        let pruned = 860 - Height(ChainStore.pruningMargin)
        for table in ["account_history", "storage_history"] {
            #expect(try store.database.text("SELECT min(height) FROM \(table)") == "\(pruned + 1)")
        }
        #expect(try store.database.text("SELECT min(height) FROM trie_deltas") == "448")
        #expect(throws: StorageError.pruned(pruned - 1, oldest: pruned, limit: nil)) {
            try store.view.account(chain.addresses[0], at: pruned - 1)
        }
        #expect(try store.view.block(at: 1) == chain.blocks[0].block)
        try tries.expectProofs(store, chain, at: [pruned, 700, 860, 959])

        var refused = eras
        refused.begin(rollbacks.decision(1, chain, from: pruned - 1, after: eras))
        #expect(throws: StorageError.pruned(pruned - 1, oldest: pruned, limit: nil)) { try store.rollBack(by: refused) }
        _ = try rollbacks.rollBack(store, &chain, to: 860, &eras)
        store = try tries.reopen(store, chain)
        store.limitHistory(to: 100)
        try grow(&chain, store, to: 930)
        #expect(store.history.oldest == 860)
        try tries.expectProofs(store, chain, at: [pruned, 859, 861, 930])
    }

    @Test func `a snapshot holds its state until a rollback discards its block`() throws {
        var chain = try TestChain(seed: 3)
        var eras = Eras(chain.genesis.identity)
        let (store, hold) = (try tries.open(chain), SnapshotHold(height: 10, era: 0))
        store.limitHistory(to: 16)
        try grow(&chain, store, to: 20)
        try store.holdHistory(for: hold, in: eras)
        try store.holdHistory(for: SnapshotHold(height: 20, era: 0), in: eras)
        try grow(&chain, store, to: 400)
        #expect(store.history == HistoryWindow(limit: 16, oldest: 384, snapshot: hold))
        _ = try rollbacks.rollBack(store, &chain, to: 10, &eras)
        #expect(store.history.snapshot == hold)
        _ = try rollbacks.rollBack(store, &chain, to: 9, &eras)
        // A peer that has missed the rollback still announces it.
        try store.holdHistory(for: hold, in: eras)
        #expect(store.history.snapshot == nil)
    }

    @Test func `twins suspend pruning until their hold is released, also over a restart`() throws {
        var chain = try TestChain(seed: 4)
        var store = try tries.open(chain)
        store.limitHistory(to: 16)
        try grow(&chain, store, to: 40)
        try store.holdHistory(forTwinsIn: 0)
        store = try tries.reopen(store, chain)
        store.limitHistory(to: 16)
        let oldest = store.history.oldest
        try grow(&chain, store, to: 70)
        #expect(oldest <= 24 && store.history == HistoryWindow(limit: 16, oldest: oldest, twinsEra: 0))
        try store.holdHistory(forTwinsIn: nil)
        store = try tries.reopen(store, chain)
        store.limitHistory(to: 16)
        try grow(&chain, store, to: 71)
        #expect(store.history == HistoryWindow(limit: 16, oldest: 55))
    }

    @Test(arguments: [50, 400] as [Height])
    func `a node returns to its oldest state if the record cannot name the common block`(head: Height) throws {
        var chain = try TestChain(seed: 5)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        store.limitHistory(to: 16)
        try grow(&chain, store, to: head)
        try store.flush()
        let pruned = try store.tables.meta.height(.prunedHeight) ?? 0
        #expect((pruned > 0) == (head > 16 + Height(ChainStore.pruningMargin)))
        let record = eras.next(
            from: 1_000_000, .zero, chain.genesis.council, decidedAt: 1, keepsTransactions: true, commonHeight: head)
        eras.begin(Decision(record, seals: []))
        // The node has missed a later rollback too.
        let later = eras.next(from: 1_000_001, .zero, chain.genesis.council, decidedAt: 2, keepsTransactions: true)
        eras.begin(Decision(later, seals: []))
        _ = try store.rollBack(by: eras)
        #expect(store.head.height == pruned)
        try chain.rollBack(to: pruned)
        try grow(&chain, store, to: pruned + 20)
        try tries.expectProofs(store, chain, at: [pruned + 20])
    }

    @Test func `a sealed fault suspends pruning until the rollback, also over a restart`() throws {
        var chain = try TestChain(seed: 2)
        var eras = Eras(chain.genesis.identity)
        var store = try tries.open(chain)
        store.limitHistory(to: 16)
        try grow(&chain, store, to: 40)
        try store.holdHistory(from: 9)
        store = try tries.reopen(store, chain)
        store.limitHistory(to: 16)
        try grow(&chain, store, to: 70)
        #expect(store.history.oldest == 9)
        _ = try rollbacks.rollBack(store, &chain, to: 9, &eras)
        try grow(&chain, store, to: 30)
        #expect(store.history.oldest == 14)
    }
}
