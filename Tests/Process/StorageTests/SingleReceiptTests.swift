import Chain
import Primitives
import Testing

@testable import Storage

@Suite
struct `A receipt that is read singly` {
    @Test func `equals that of the whole block`() throws {
        let scratch = try Scratch()
        var chain = try TestChain(seed: 1)
        let store = try ChainStore.open(path: scratch["chain.sqlite"], genesis: chain.genesis)
        try store.append(chain.grow(transfers: 2, calling: TestChain.emitters + TestChain.emitters))
        try store.append(chain.grow(transfers: 0))
        let (receipts, senders) = (try #require(try store.view.receipts(at: 1)), try store.view.senders(at: 1))
        #expect(PlacedReceipt(at: 5, of: receipts).logsBefore == 3)
        for position in receipts.indices {
            let found = try #require(try store.view.receipt(at: TransactionPlace(height: 1, position: position)))
            #expect(found.receipt == PlacedReceipt(at: position, of: receipts) && found.sender == senders?[position])
        }
        for (height, position) in [(1, 6), (2, 0), (3, 0)] as [(Height, Int)] {
            #expect(try store.view.receipt(at: TransactionPlace(height: height, position: position)) == nil)
        }
        withExtendedLifetime(scratch) {}
    }
}
