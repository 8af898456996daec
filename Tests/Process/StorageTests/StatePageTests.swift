import Chain
import EVM
import Primitives
import Testing
import Validation

@testable import Storage

extension `A view of a chain on disk` {
    @Test(arguments: [0, 7, 12], [1, 5, 1_000])
    func `scans every past state in order, whatever the size of its pages`(flushed: Int, rowsMax: Int) throws {
        var chain = try TestChain(seed: 5)
        let store: ChainStore = try fill(&chain, blocks: 12, flushed: flushed)
        for (height, ledger) in zip(Height(0)..., chain.ledgers) {
            var (addresses, next): ([Address], Address?) = ([], .zero)
            while let start = next {
                let page: StatePage = try store.view.statePage(at: height, from: start, rowsMax: rowsMax, slotsMax: 999)
                for (address, account) in page.accounts {
                    let slots: [UInt256] = try store.view.slots(of: address, at: height, countMax: 999).sorted()
                        .filter { try !ledger.storage(address, $0).isZero }
                    let words: [StatePage.Word] = page.storage[address] ?? []
                    #expect(try account == ledger.account(address))
                    #expect(words.map(\.slot) == slots)
                    #expect(try words.map(\.value) == slots.map { try ledger.storage(address, $0) })
                    addresses.append(address)
                }
                next = page.next
            }
            #expect(addresses == ledger.allAccounts.map(\.address).sorted())
        }
        #expect(throws: StorageError.tooMany("slots of \(TestChain.contract)", countMax: 19)) {
            try store.view.statePage(at: 12, from: TestChain.contract, rowsMax: rowsMax, slotsMax: 19)
        }
    }
}
