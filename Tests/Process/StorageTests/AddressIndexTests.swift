import Chain
import EVM
import Primitives
import Testing
import Validation

@testable import Storage

@Suite
struct AddressIndexTests {
    private typealias Place = [UInt64]

    private static func query(_ address: Address, in heights: ClosedRange<Height>, _ isAscending: Bool, _ count: Int)
        -> AddressQuery
    {
        AddressQuery(address, in: heights, isAscending: isAscending, count: count)
    }

    @Test(arguments: 1...2)
    func `the index has exactly the transactions of each account, after flushes, rollbacks and a migration`(
        seed: UInt64
    ) throws {
        var dice = Dice(seed: seed)
        let rollbacks = try `A chain that goes on from a block of its past`()
        var chain = try TestChain(seed: seed)
        var eras = Eras(chain.genesis.identity)
        var store = try rollbacks.tries.open(chain)
        var addresses: Set<Address> = []
        for round in 0..<4 {
            for _ in 0..<8 {
                let block: SealedBlock = try chain.grow(transfers: 2, calling: [TestChain.emitters[0]])
                addresses.formUnion(block.validated.senders + block.block.transactions.compactMap(\.to))
                try store.append(block)
                if Int.random(in: 0..<3, using: &dice) == 0 { try store.flush() }
            }
            _ = try rollbacks.rollBack(store, &chain, to: chain.head.number - 4, &eras)
            for _ in 0..<2 { try store.append(chain.grow(transfers: 1)) }
            if round == 2 { store = try rollbacks.tries.reopen(store, chain, changing: "") }
            for address in addresses.sorted() {
                let expected: [Place] = chain.blocks.flatMap { block in
                    let transactions: [Transaction] = block.block.transactions
                    return transactions.indices
                        .filter { block.validated.senders[$0] == address || transactions[$0].to == address }
                        .map { [block.number, UInt64($0)] }
                }
                let found: [AddressEntry] = try store.view.entries(Self.query(address, in: 0...99, true, 999))
                #expect(found.compactMap { entry in entry.position.map { [entry.height, UInt64($0)] } } == expected)
            }
        }
    }

    @Test func `a query and a rollback cross segments`() throws {
        let scratch = try Scratch()
        let store = try ChainStore.open(path: scratch["chain.sqlite"], genesis: TestChain(seed: 1).genesis)
        let table: AddressIndexTable = store.tables.addresses
        let wanted: Address = TestChain.contract
        var all: [AddressEntry] = []
        var segments: [Height] = []
        try store.database.transaction { () throws(StorageError) in
            for height in 1...6 as ClosedRange<Height> {
                let entries: [AddressEntry] = (0..<AddressIndexTable.segmentRows / 2).map {
                    AddressEntry($0 < 2 && height != 3 ? wanted : .zero, height: height, position: $0)
                }
                let segment: Height = try table.segment(forBlocksFrom: height)
                try table.insert(entries[...], into: segment)
                // A flush that starts over after a crash must choose the same one.
                segments += [segment, try table.segment(forBlocksFrom: height)]
                all += entries.filter { $0.address == wanted }
            }
        }
        #expect(segments == [1, 1, 1, 1, 3, 3, 3, 3, 5, 5, 5, 5])
        for last in [6, 3, 1] as [Height] {
            try table.forget(above: last)
            for heights in [0...9, 2...5, 3...3, 4...9] as [ClosedRange<Height>] {
                for (isAscending, count) in [(true, 3), (false, 3), (true, 99), (false, 99)] {
                    let query: AddressQuery = Self.query(wanted, in: heights, isAscending, count)
                    #expect(
                        try query.result(among: table.entries(query, in: heights))
                            == query.result(among: all.filter { $0.height <= last }))
                }
            }
        }
    }
}
