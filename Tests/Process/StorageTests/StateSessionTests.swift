import Chain
import EVM
import Primitives
import Testing
import Validation

@testable import Storage

@Suite
struct `Cached reads` {
    let rollbacks: `A chain that goes on from a block of its past`

    init() throws { rollbacks = try .init() }

    private func expectState(of chain: TestChain, at height: Height, in session: StateSession) throws {
        let ledger: MemoryLedger = chain.ledgers[Int(height)]
        for address in chain.addresses { #expect(try session.account(address, at: height) == ledger.account(address)) }
        for address in [SystemAddress.history, TestChain.contract] {
            for slot in (0..<40).map({ UInt256($0) }) {
                #expect(try session.storage(address, slot, at: height) == ledger.storage(address, slot))
            }
        }
        let block: Block = chain.blocks.prefix(Int(height)).last?.block ?? chain.genesis.block()
        #expect(try session.terms(at: height, under: chain.genesis.rules)?.header == block.header)
    }

    @Test(arguments: 1...4)
    func `follow blocks, flushes and rollbacks`(seed: UInt64) throws {
        var (dice, chain) = (Dice(seed: seed), try TestChain(seed: seed))
        var eras = Eras(chain.genesis.identity)
        let store = try rollbacks.tries.open(chain)
        let reader = try store.reader()
        let session = StateSession(reader, cache: HeadCache(of: reader))
        var hashes: [Hash32] = []
        for _ in 0..<60 {
            switch Int.random(in: 0..<10, using: &dice) {
            case 0: try store.flush()
            case 1:
                let depth: Height = min(chain.head.number, .random(in: 1...4, using: &dice))
                _ = try rollbacks.rollBack(store, &chain, to: chain.head.number - depth, &eras)
            default:
                try store.append(chain.grow(transfers: 2))
                hashes += chain.head.transactions.map(\.hash)
            }
            guard Bool.random(using: &dice) else { continue }
            try expectState(of: chain, at: .random(in: 0...chain.head.number, using: &dice), in: session)
            try expectState(of: chain, at: chain.head.number, in: session)
            for hash in hashes {
                #expect(
                    try reader.transaction(hash, atHand: [chain.head])?.place == store.view.place(ofTransaction: hash))
            }
            #expect(throws: StorageError.self) { try session.account(chain.addresses[0], at: chain.head.number + 1) }
            // This leaves the transaction open while the chain changes.
            _ = try session.account(Address(hex20: dice.next()), at: chain.head.number)
        }
    }

    @Test(arguments: [false, true])
    func `do not keep a value if the chain changed while it was read`(rollsBack: Bool) throws {
        var chain = try TestChain(seed: 1, accounts: 1)
        var eras = Eras(chain.genesis.identity)
        let store = try rollbacks.tries.open(chain)
        try store.append(chain.grow(transfers: 1))
        let (reader, sender) = (try store.reader(), chain.addresses[0])
        let cache = HeadCache(of: reader)
        let (session, old) = (StateSession(reader, cache: cache), try chain.ledger.account(sender))
        let _: Account? = try cache.value(at: 1, isState: true, find: { _ in .none }, keep: { $0.keep($1, at: sender) })
        {
            #expect(throws: Never.self) {
                if rollsBack { _ = try rollbacks.rollBack(store, &chain, to: 0, &eras) }
                try store.append(chain.grow(transfers: 2))
                _ = try session.account(TestChain.contract, at: chain.head.number)
            }
            return old
        }
        try expectState(of: chain, at: chain.head.number, in: session)
    }

    @Test func `find the transactions of an earlier process`() throws {
        var chain = try TestChain(seed: 2)
        let store = try rollbacks.tries.open(chain)
        try store.append(chain.grow(transfers: 1))
        try store.flush()
        let reader = try rollbacks.tries.reopen(store, chain).reader()
        #expect(try reader.transaction(chain.head.transactions[0].hash, atHand: [])?.place.height == 1)
    }

    @Test func `take limited memory`() throws {
        let reader = try rollbacks.tries.open(TestChain(seed: 3)).reader()
        let cache = HeadCache(of: reader)
        let session = StateSession(reader, cache: cache)
        for number in 0...UInt64(HeadCache.slotsMax) {
            _ = try session.storage(TestChain.contract, UInt256(number), at: 0)
            _ = try session.account(Address(hex20: number), at: 0)
        }
        let counts: (Int, Int) = try cache.value(
            at: 0, isState: true, find: { ($0.accounts.count, $0.words.count) }, keep: { _, _ in }, read: { (0, 0) })
        #expect(1...HeadCache.accountsMax ~= counts.0 && 1...HeadCache.slotsMax ~= counts.1)
    }

    @Test func `query an index that is too large for the filter`() {
        let filter = TransactionFilter()
        #expect(!filter.excludes(.max))
        filter.load(Array(repeating: 1, count: TransactionFilter.loadedRowsMax + 1))
        #expect(!filter.excludes(.max))
    }
}
