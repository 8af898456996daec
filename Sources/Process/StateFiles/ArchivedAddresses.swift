import Calls
import Chain
import EVM
import EthereumChain
import JSON
import Primitives
import Storage
import Validation

/// The index by address of a state file's blocks, while it is built.
struct ArchivedAddresses {
    private var entries: [Address: [AddressEntry]] = [:]

    /// - Parameter entry: The item of `transactions` for a position.
    mutating func add(_ dumped: DumpedBlock, entry: (Int) throws(ChainReadError) -> JSONValue) throws(ChainReadError) {
        let transactions: [Transaction] = dumped.block.transactions
        var block: BlockAddresses = .init(
            at: dumped.block.header.number, transactions, senders: dumped.senders, receipts: dumped.receipts)
        var isComplete: Bool = true
        for position in transactions.indices where block.runsCode(at: position) {
            let item: JSONValue = try entry(position)
            // A search that reaches the block reads an invalid trace again, and reports it.
            guard let changes = try? DumpedChanges.of(transactions[position], entry: item) else {
                isComplete = false
                continue
            }
            let created: Set<Address> = Set(changes.created)
            for address in changes.accounts {
                block.add(changed: address, at: position, isCreation: created.contains(address))
            }
        }
        if !isComplete { block.addUnknownChanges() }
        for entry in block.entries { entries[entry.address, default: []].append(entry) }
    }

    /// The last one marks the index as complete.
    var records: [SharedRecords.Record] {
        entries.map { address, entries in
            var encoder: RLPEncoder = .init()
            encoder.append(list: entries.flatMap(\.numbers))
            return (StateArchive.Key.entries(of: address), encoder.bytes)
        } + [(StateArchive.Key.hasAddressIndex, [1])]
    }
}

extension AddressEntry {
    fileprivate static let numberCount: Int = 4
    private static let hasNonce: UInt64 = 1
    private static let creates: UInt64 = 2

    /// As it is stored: the height, the position plus one, the nonce and flags.
    fileprivate var numbers: [UInt64] {
        let flags: UInt64 = (nonce == nil ? 0 : Self.hasNonce) | (isCreation ? Self.creates : 0)
        return [height, UInt64((position ?? -1) + 1), nonce ?? 0, flags]
    }

    fileprivate init(_ address: Address, numbers: [UInt64]) {
        self.init(
            address, height: numbers[0], position: numbers[1] == 0 ? nil : Int(clamping: numbers[1] - 1),
            nonce: numbers[3] & Self.hasNonce == 0 ? nil : numbers[2], isCreation: numbers[3] & Self.creates != 0)
    }
}

extension StateArchive {
    /// All entries of an address, in no particular order.
    func entries(of address: Address) throws(ChainReadError) -> [AddressEntry] {
        if try value(Key.hasAddressIndex) == nil { try addAddressIndex() }
        let numbers: [UInt64] = try list(Key.entries(of: address))
        let size: Int = AddressEntry.numberCount
        return (0..<numbers.count / size).map {
            AddressEntry(address, numbers: Array(numbers[size * $0..<size * ($0 + 1)]))
        }
    }

    /// An archive that an earlier release has written gets its index with the first search.
    private func addAddressIndex() throws(ChainReadError) {
        var index: ArchivedAddresses = .init()
        for height in try heights() {
            let dumped: DumpedBlock = try block(at: height)
            try index.add(dumped) { position throws(ChainReadError) in
                try entry(of: dumped.block.transactions[position].hash) { $0 } ?? .null
            }
        }
        do { try add(index.records) } catch { throw .unreadable("cannot index the loaded blocks: \(error)") }
    }
}
