package import Calls
import Chain
import EVM
import EthRPC
package import Primitives
import RPCServer
package import Storage

/// A chain that reads its state in the order of addresses, which is far cheaper than value by value.
package protocol AccountScanning: Sendable {
    /// See `StoreView.statePage`. It includes the cheat codes that were used at that height.
    func statePage(at height: Height, from start: Address, rowsMax: Int, slotsMax: Int) throws(ChainReadError)
        -> StatePage
}

/// Visits the accounts of one state, and the slots of each, in ascending order.
///
/// A fork stores only differences from its origin, so its keys are listed first, and its values are read one by one.
struct AccountWalk: Sendable {
    private let context: any ChainQueries
    private let scanner: (any AccountScanning)?
    private let (height, listing): (Height, Height)
    private let listedSlots: [Address: Set<UInt256>]
    /// The addresses that remain, besides those in pages.
    private var listed: ArraySlice<Address>
    private var page: StatePage?
    private var index: Int = 0
    /// The slots of the current account that remain. Only a scanner fills in their values.
    private var words: ArraySlice<StatePage.Word> = []
    private var address: Address = .zero

    /// Accounts of a fork, and slots of an account.
    private static let entriesMax: Int = 1 << 24
    /// A page is one read transaction, which must be short.
    private static let pageRowsMax: Int = 16_384

    /// - Parameters:
    ///   - listing: On a fork, the height whose keys are visited.
    ///   - listed: Accounts that are visited even if they do not exist.
    ///   - slots: The same for a fork's accounts with their slots.
    init(
        _ context: any ChainQueries, at height: Height, from start: Address = .zero, onForkListing listing: Height?,
        including listed: [Address], _ slots: [Address: Set<UInt256>]
    ) throws(RPCError) {
        let chain: any ChainReader = context.chain
        scanner = listing == nil ? ((chain as? ArchivedChain)?.base ?? chain) as? any AccountScanning : nil
        (self.context, self.height, self.listing, listedSlots) = (context, height, listing ?? height, slots)
        var addresses: [Address] = listed + slots.keys
        if scanner == nil {
            addresses += try reading { () throws(ChainReadError) in
                try chain.addresses(at: listing ?? height, countMax: Self.entriesMax)
            }
        }
        self.listed = addresses.sorted().drop { $0 < start }
        try readPage(from: start)
    }

    private mutating func readPage(from start: Address) throws(RPCError) {
        page = try reading { () throws(ChainReadError) in
            try scanner?.statePage(at: height, from: start, rowsMax: Self.pageRowsMax, slotsMax: Self.entriesMax)
        }
        index = 0
    }

    /// The account is nil if it is only listed, or belongs to the chain's consensus.
    mutating func nextAccount() throws(RPCError) -> (address: Address, account: Account?)? {
        while let start = page?.next, index == page?.accounts.count { try readPage(from: start) }
        var account: Account?
        if let page, index < page.accounts.count, listed.first.map({ page.accounts[index].address <= $0 }) ?? true {
            (address, account) = (page.accounts[index].address, page.accounts[index].account)
            index += 1
        } else {
            guard let first = listed.first else { return nil }
            address = first
        }
        while listed.first == address { listed.removeFirst() }
        guard !AnvilDump.isChains(address) else { return (address, nil) }
        return (address, scanner == nil ? try context.account(address, at: height) : account)
    }

    /// Makes `nextWord` return the storage of the current account.
    mutating func beginStorage(after last: UInt256? = nil) throws(RPCError) {
        if let page {
            words = page.storage[address]?[...] ?? []
        } else {
            let own: [UInt256] = try reading { () throws(ChainReadError) in
                try context.chain.slots(of: address, at: listing, countMax: Self.entriesMax)
            }
            words = listedSlots[address, default: []].union(own).sorted().map { ($0, 0) }[...]
        }
        if let last { words = words.drop { $0.slot <= last } }
    }

    /// On a fork the value may be zero, because a slot that a dump leaves out would be the origin's again.
    mutating func nextWord() throws(RPCError) -> StatePage.Word? {
        guard let word = words.popFirst() else { return nil }
        return scanner == nil ? (word.slot, try context.word(word.slot, of: address, at: height)) : word
    }
}
