import Calls
import EVM
import EthRPC
import Primitives
import StateFiles
import Storage
import Validation

extension StoredChain: AccountScanning {
    func statePage(at height: Height, from start: Address, rowsMax: Int, slotsMax: Int) throws(ChainReadError)
        -> StatePage
    {
        try checkRetained(at: height)
        var page: StatePage = try readFarBack { view throws(StorageError) in
            try view.statePage(at: height, from: start, rowsMax: rowsMax, slotsMax: slotsMax)
        }
        guard let state = try overridden(above: height) else { return page }
        let sealed: [Address: Account] = Dictionary(
            uniqueKeysWithValues: page.accounts.map { ($0.address, $0.account) })
        var (accounts, words): ([Address: Account?], [Address: [UInt256: UInt256]]) = ([:], [:])
        for address in state.addresses where page.covers(address) {
            accounts[address] = .some(state.account(address, before: sealed[address]) { page.storage[address] != nil })
            for slot in state.slots(of: address) { words[address, default: [:]][slot] = state.storage(address, slot) }
        }
        page.overlay(accounts: accounts, words: words)
        return page
    }
}
