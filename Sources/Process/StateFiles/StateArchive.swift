package import Calls
package import Chain
package import EVM
import EthereumChain
import JSON
package import Primitives
import Storage
import Synchronization

/// A loaded state file as a database that all nodes of a network share, so that none has to parse or hold the whole file.
package final class StateArchive: Sendable {
    /// In the network's directory.
    package static let fileName: String = "loaded-state.sqlite"

    /// The names of the records. They are part of the database's format.
    enum Key {
        /// The document without its lists, and with only those parts of the accounts that are not loaded.
        static let outline: String = "outline"
        static let heights: String = "heights"
        /// It exists if the file has the older format of transactions.
        static let typeTags: String = "type tags"
        static func item(_ index: UInt64, of list: DumpList) -> String { "\(list.rawValue) \(index)" }
        static func block(_ height: Height) -> String { "block \(height)" }
        static func height(ofBlock hash: Hash32) -> String { "hash \(hash.hex)" }
        /// The heights of the blocks that follow missing ones with a similar hash.
        static func gaps(near hash: Hash32) -> String { "gaps \(hash.word0)" }
        /// Its height, its position in the block, and its index in `transactions`.
        static func transaction(_ hash: Hash32) -> String { "transaction \(hash.hex)" }
        static func logs(of address: Address?) -> String { "logs \(address?.hex ?? "all")" }
        static func entries(of address: Address) -> String { "entries \(address.hex)" }
        static let hasAddressIndex: String = "address index"
        /// The heights of the blocks that have the blob with this versioned hash.
        static func blob(_ hash: Hash32) -> String { "blob \(hash.hex)" }
        static func state(after block: Hash32) -> String { "state \(block.hex)" }
        static func code(_ hash: Hash32) -> String { "code \(hash.hex)" }
        /// Only a fork has these. Other chains have the accounts in their genesis.
        static func account(_ address: Address) -> String { "account \(address.hex)" }
        static func storage(_ address: Address) -> String { "storage \(address.hex)" }
    }

    private let (path, id): (String, Hash32)
    private let records: Mutex<SharedRecords>
    private let blocks: Memo<Height, DumpedBlock> = Memo(generationMax: 256)
    private let states: Memo<Hash32, DumpedState?> = Memo(generationMax: 2)
    private let storages: Memo<Address, [UInt256: UInt256]> = Memo(generationMax: 1_024)

    /// - Parameter id: That of the dump, which the genesis names.
    package init(at path: String, id: Hash32, network: String) throws {
        (self.path, self.id) = (path, id)
        records = Mutex(try SharedRecords(path: path, locks: "\(network)/.state-locks", isOneFile: true))
    }

    /// Nil unless the chain continues a state file.
    package static func open(for genesis: Genesis, network: String) throws -> StateArchive? {
        try genesis.start.stateFile.map { try StateArchive(at: "\(network)/\(fileName)", id: $0, network: network) }
    }

    func add(_ added: [SharedRecords.Record]) throws {
        try records.withLock { try $0.add(added, of: id, replaces: true) }
    }

    func value(_ key: String) throws(ChainReadError) -> Bytes? {
        do { return try records.withLock { try $0.value(for: key, of: id) } } catch {
            throw .unreadable("cannot read \(path): \(error)")
        }
    }

    private func decoded<Value>(_ key: String, _ decode: (Bytes) throws -> Value) throws(ChainReadError) -> Value? {
        guard let bytes = try value(key) else { return nil }
        do { return try decode(bytes) } catch {
            throw .unreadable("the loaded state's record \"\(key)\" is invalid: \(error)")
        }
    }

    private func missing(_ key: String) -> ChainReadError { .unreadable("\(path) lacks the loaded state's \(key)") }

    /// Empty if there is no such record.
    func list<Element: RLPDecodable>(_ key: String) throws(ChainReadError) -> [Element] {
        try decoded(key) { bytes in
            var decoder: RLPDecoder = .init(bytes)
            return try decoder.array(of: Element.self, max: bytes.count)
        } ?? []
    }

    /// Those of the blocks that the file has, in ascending order.
    func heights() throws(ChainReadError) -> [Height] {
        guard try value(Key.heights) != nil else { throw missing(Key.heights) }
        return try list(Key.heights)
    }

    func outline() throws(ChainReadError) -> JSONValue {
        guard let found = try decoded(Key.outline, { try JSONValue(dumpText: $0) }) else { throw missing(Key.outline) }
        return found
    }

    func block(at height: Height) throws(ChainReadError) -> DumpedBlock {
        try blocks.value(for: height) { () throws(ChainReadError) in
            let found: DumpedBlock? = try decoded(Key.block(height)) { bytes in
                let record: JSONReader = try .init(JSONValue(dumpText: bytes))
                return try DumpedBlock(
                    record.required("block", .any), hash: record.required("hash", .hash),
                    entries: record.required("entries", .array(.any)))
            }
            guard let found else { throw missing(Key.block(height)) }
            return found
        }
    }

    /// The block as the file has it.
    func item(at height: Height) throws(ChainReadError) -> (item: JSONValue, hash: Hash32) {
        let found: (JSONValue, Hash32)? = try decoded(Key.block(height)) { bytes in
            let record: JSONReader = try .init(JSONValue(dumpText: bytes))
            return try (record.required("block", .any), record.required("hash", .hash))
        }
        guard let found else { throw missing(Key.block(height)) }
        return found
    }

    /// Nil unless the file has a trace of this transaction.
    func calls(of transaction: Hash32) throws(ChainReadError) -> CallTracer.Call? {
        try entry(of: transaction) { try DumpedCalls.outermost(ofEntry: $0) } ?? nil
    }

    /// Reads its item of `transactions`. Nil if it is in none of the file's blocks.
    func entry<Value>(of transaction: Hash32, _ read: (JSONValue) throws -> Value) throws(ChainReadError) -> Value? {
        guard let index = (try list(Key.transaction(transaction)) as [UInt64]).last else { return nil }
        return try decoded(Key.item(index, of: .transactions)) { try read(JSONValue(dumpText: $0)) }
    }

    func state(after block: Hash32) throws(ChainReadError) -> DumpedState? {
        try states.value(for: block) { () throws(ChainReadError) in
            guard let index = (try list(Key.state(after: block)) as [UInt64]).first else { return nil }
            return try decoded(Key.item(index, of: .states)) { try DumpedState(JSONValue(dumpText: $0)) }
        }
    }

    package func code(_ hash: Hash32) throws(ChainReadError) -> Bytes? { try value(Key.code(hash)) }

    /// What the file puts in the place of an account of a fork's origin.
    package func account(_ address: Address) throws(ChainReadError) -> Account? {
        try decoded(Key.account(address)) { bytes in
            let leaf: AccountLeaf = try .init(rlp: bytes)
            return Account(nonce: leaf.nonce, balance: leaf.balance, codeHash: leaf.codeHash)
        }
    }

    /// The same for storage slots.
    package func storage(of address: Address) throws(ChainReadError) -> [UInt256: UInt256] {
        try storages.value(for: address) { () throws(ChainReadError) in
            let slots: [GenesisAccount.StorageSlot] = try list(Key.storage(address))
            return Dictionary(slots.map { ($0.slot, $0.value) }) { $1 }
        }
    }
}
