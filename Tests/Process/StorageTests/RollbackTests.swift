import Chain
import Crypto
import EVM
import Primitives
import Replays
import Testing
import Validation

@testable import Storage

@Suite
struct `A chain that goes on from a block of its past` {
    let tries: `The tries of past blocks`

    init() throws {
        tries = try `The tries of past blocks`()
    }

    /// The decision to go on from block `height` of `chain`.
    func decision(_ era: UInt64, _ chain: TestChain, from height: Height, after eras: Eras) -> Decision {
        Decision(
            RecoveryRecord(
                era: era, height: height, block: chain.blocks.prefix(Int(height)).last?.hash ?? chain.genesis.hash,
                council: chain.genesis.council, decidedAt: era, keepsTransactions: true, previous: eras.identity.genesis
            ), seals: [])
    }

    /// Both go on from `height`.
    func rollBack(
        _ store: ChainStore, _ chain: inout TestChain, to height: Height, _ eras: inout Eras
    ) throws -> [Hash32] {
        eras.begin(decision((eras.latest?.era ?? 0) + 1, chain, from: height, after: eras))
        _ = try store.rollBack(by: eras)
        try chain.rollBack(to: height)
        return try queued(in: store)
    }

    func queued(in store: ChainStore) throws -> [Hash32] {
        try store.view.replay.entries(in: .waiting, countMax: .max, bytesMax: .max).map(\.key)
    }

    @Test func `queues the transactions of executed and of followed blocks`() throws {
        var chain = try TestChain(seed: 1)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        for transfers in [0, 0, 2, 0] { try store.append(chain.grow(transfers: transfers)) }
        for transfers in [0, 2, 0, 2, 0] {
            let next = try chain.grow(transfers: transfers)
            try store.follow([CertifiedBlock(block: next.block, certificate: next.certificate)])
        }
        eras.begin(decision(1, chain, from: 0, after: eras))
        _ = try store.rollBack(by: eras)
        #expect(try queued(in: store) == chain.blocks.flatMap(\.block.transactions).map(\.hash))
    }

    @Test(arguments: 1...8)
    func `is as it was there, with all states and tries of the past`(seed: UInt64) throws {
        var dice = Dice(seed: seed)
        var chain = try TestChain(seed: seed)
        var eras = Eras(chain.genesis.identity)
        var store = try tries.open(chain)
        for _ in 0..<5 {
            for _ in 0..<Int.random(in: 1...12, using: &dice) {
                try store.append(chain.grow(transfers: Int.random(in: 0...4, using: &dice)))
                if Int.random(in: 0..<5, using: &dice) == 0 { try store.flush() }
            }
            let (height, old) = (Height.random(in: 0...chain.head.number, using: &dice), chain)
            let left = try rollBack(store, &chain, to: height, &eras)
            #expect(store.head.hash == chain.head.hash)
            #expect(left.starts(with: old.blocks.dropFirst(Int(height)).flatMap(\.block.transactions).map(\.hash)))
            for block in old.blocks.dropFirst(Int(height)) {
                #expect(try store.leftBlock(block.hash) != nil)
                for transaction in block.block.transactions {
                    #expect(try store.view.place(ofTransaction: transaction.hash) == nil)
                }
            }
            if Bool.random(using: &dice) { store = try tries.reopen(store, chain) }
            #expect(try store.eras(of: chain.genesis.identity) == eras)
            try store.append(chain.grow(transfers: 3))
            for address in chain.addresses {
                for height in [0, height / 2, height, height + 1] {
                    #expect(
                        try store.view.account(address, at: height) == chain.ledgers[Int(height)].account(address))
                }
            }
            try tries.expectProofs(store, chain, at: [0, height / 3, height, height + 1])
        }
    }

    @Test func `takes no more room for having gone back hundreds of times`() throws {
        var chain = try TestChain(seed: 3)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        /// Rows in all tables but that of blocks that are kept aside.
        func rows() throws -> Int {
            let tables = [
                "blocks", "transactions", "accounts", "storage", "account_history", "trie_nodes", "trie_deltas",
                "slots",
            ]
            return try tables.reduce(0) { sum, table in
                sum + (try #require(Int(store.database.text("SELECT count(*) FROM \(table)") ?? "")))
            }
        }
        for _ in 0..<20 { try store.append(chain.grow(transfers: 3)) }
        var sizes: [Int] = []
        for number in 0..<400 {
            try store.append(chain.grow(transfers: 2))
            _ = try rollBack(store, &chain, to: 20, &eras)
            if number % 200 == 199 { sizes.append(try rows()) }
        }
        #expect(try store.database.text("SELECT count(*) FROM left_blocks") == "400")
        #expect(sizes[1] <= sizes[0] + 50, "\(sizes)")
        #expect(eras.decisions.count == 1)
        try tries.expectProofs(store, chain, at: [0, 7, 20])
    }

    @Test func `drops unflushed state without writing it`() throws {
        var chain = try TestChain(seed: 9)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        for _ in 0..<4 { try store.append(chain.grow(transfers: 3)) }
        for height in [4, 2, 2, 3, 0] as [Height] {
            for _ in 0..<3 { try store.append(chain.grow(transfers: 3)) }
            _ = try rollBack(store, &chain, to: height, &eras)
            #expect(store.flushedHeight == 0 && store.ledger.stateRoot == chain.ledger.stateRoot)
            for address in chain.addresses {
                #expect(try store.ledger.account(address) == chain.ledger.account(address))
            }
            #expect(try store.view.eras(of: chain.genesis.identity) == eras)
            #expect(try store.councils(since: chain.genesis) == store.view.councils(since: chain.genesis, eras))
        }
        #expect(try store.database.text("SELECT count(*) FROM account_history") == "0")
        try store.append(chain.grow(transfers: 3))
        try store.flush()
        try tries.expectProofs(store, chain, at: 0...1)
    }

    @Test(arguments: [2, 5] as [Height])
    func `keeps the old chain if the rollback cannot be written`(target: Height) throws {
        var chain = try TestChain(seed: 10)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        for height in 1...8 {
            try store.append(chain.grow(transfers: 2))
            if height == 4 { try store.flush() }
        }
        try store.database.execute("CREATE TRIGGER refuse BEFORE INSERT ON eras BEGIN SELECT RAISE(ABORT, 'no'); END")
        eras.begin(decision(1, chain, from: target, after: eras))
        #expect(throws: StorageError.self) { try store.rollBack(by: eras) }
        #expect(try store.reader().read { $0.headHeight } == 8)
        try tries.expectProofs(store, chain, at: 0...8)
        try store.database.execute("DROP TRIGGER refuse")
        #expect(try queued(in: store).isEmpty)
        _ = try store.rollBack(by: eras)
        #expect(try queued(in: store) == chain.blocks.dropFirst(Int(target)).flatMap(\.block.transactions).map(\.hash))
        try chain.rollBack(to: target)
        for address in chain.addresses { #expect(try store.ledger.account(address) == chain.ledger.account(address)) }
    }

    @Test func `never shows a reader the blocks of one era with the state of another`() async throws {
        var chain = try TestChain(seed: 11)
        var eras = Eras(chain.genesis.identity)
        let store = try tries.open(chain)
        let reader = try store.reader()
        let reading = Task.detached {
            repeat {
                // A proof checks each trie node against the state root in the head's header.
                try reader.read { (view) throws(StorageError) in
                    let proof = try view.proof(of: TestChain.contract, slots: [], at: view.headHeight)
                    #expect(try keccak256(proof.nodes[0]) == view.header(at: view.headHeight)?.stateRoot)
                }
                await Task.yield()
            } while !Task.isCancelled
        }
        for round in 0..<60 {
            for _ in 0..<2 { try store.append(chain.grow(transfers: 1)) }
            if round % 5 == 0 { try store.flush() }
            _ = try rollBack(store, &chain, to: chain.head.number - 1 - Height(round % 2), &eras)
        }
        reading.cancel()
        try await reading.value
    }

    @Test func `leaves a node that is behind as it is`() throws {
        var (chain, ahead) = (try TestChain(seed: 4), try TestChain(seed: 4))
        let store = try tries.open(chain)
        for _ in 0..<3 { try store.append(chain.grow(transfers: 1)) }
        for _ in 0..<9 { try ahead.grow(transfers: 1) }
        var eras = Eras(chain.genesis.identity)
        eras.begin(decision(1, ahead, from: 7, after: eras))
        _ = try store.rollBack(by: eras)
        #expect(try queued(in: store).isEmpty)
        #expect(store.head.height == 3)
        #expect(try store.eras(of: chain.genesis.identity) == eras)
    }

    @Test func `knows no council that only a block which is gone had seated`() throws {
        var chain = try TestChain(seed: 6)
        let store = try tries.open(chain)
        var eras = Eras(chain.genesis.identity)
        for _ in 0..<6 { try store.append(chain.grow(transfers: 1)) }
        for height in [2, 5] as [Height] { try store.tables.councils.insert(chain.genesis.council, after: height) }
        _ = try rollBack(store, &chain, to: 4, &eras)
        for _ in 0..<3 { try store.append(chain.grow(transfers: 1)) }
        #expect(try store.view.councilChanges(countMax: 9).map(\.height) == [2])
    }

    @Test func `goes back to where it parted from the others`() throws {
        var chain = try TestChain(seed: 5)
        let store = try tries.open(chain)
        var eras = Eras(chain.genesis.identity)
        for _ in 0..<9 { try store.append(chain.grow(transfers: 1)) }
        // It has missed that the others went back to 4, and then, at a block that it does not know, to 6.
        eras.begin(decision(1, chain, from: 4, after: eras))
        eras.begin(
            Decision(
                RecoveryRecord(
                    era: 2, height: 6, block: Hash32.zero, council: chain.genesis.council, decidedAt: 2,
                    keepsTransactions: false, previous: eras.identity.genesis),
                seals: []))
        _ = try store.rollBack(by: eras)
        #expect(store.head.height == 4)
    }
}
