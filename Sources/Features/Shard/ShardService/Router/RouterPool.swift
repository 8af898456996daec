import Chain
import OffChain
import Primitives
import ServiceHost
import Synchronization

/// The transactions that the router has accepted, until they are final on their senders' shards. They are on disk before
/// any node gets them, because a shard's pool cannot follow an account that moves.
final class RouterPool: Sendable {
    struct Entry: Sendable {
        let transaction: Transaction
        let sender: Address
        /// The shard that has accepted it last. Nil if none has.
        var shard: UInt8?
        /// Blocks of the router: when it was first and last offered.
        var offered: (first: Height, last: Height)?
    }

    private struct Content {
        var entries: [Hash32: Entry] = [:]
        /// By sender and nonce, oldest first. There are several only while a replacement is being judged.
        var nonces: [Address: [UInt64: [Hash32]]] = [:]
        var bytes: Int = 0
        /// The accounts for which a nonce is being chosen.
        var signing: Set<Address> = []
    }

    private let file: RecordFile
    private let content = Mutex(Content())

    static let countMax: Int = 100_000
    private static let bytesMax: Int = 64 << 20
    private static let (transactionPrefix, eraKey): (Bytes, Bytes) = ([1], [2])

    init(path: String) throws {
        file = try RecordFile(path: path, lossRecord: (Self.eraKey, nil))
        for record in file.records(startingWith: Self.transactionPrefix) {
            let transaction = try Transaction(envelope: record)
            _ = insert(Entry(transaction: transaction, sender: try transaction.recoverSender()))
        }
    }

    var count: Int { content.withLock { $0.entries.count } }

    enum Admission { case added, known, full }

    /// Returns when the added ones are on disk.
    func add(_ entries: [Entry]) throws(RecordFailure) -> [Admission] {
        let admissions: [Admission] = entries.map(insert)
        let added: [Transaction] = zip(entries, admissions).filter { $1 == .added }.map(\.0.transaction)
        do { try file.commit(added.map { (Self.transactionPrefix + $0.hash.bytes, $0.envelope) }) } catch {
            _ = forget(added.map(\.hash))
            throw error
        }
        return admissions
    }

    private func insert(_ entry: Entry) -> Admission {
        content.withLock { content in
            guard content.entries[entry.transaction.hash] == nil else { return .known }
            guard content.entries.count < Self.countMax, content.bytes < Self.bytesMax else { return .full }
            content.entries[entry.transaction.hash] = entry
            content.nonces[entry.sender, default: [:]][entry.transaction.nonce, default: []]
                .append(entry.transaction.hash)
            content.bytes += entry.transaction.data.count
            return .added
        }
    }

    func remove(_ hashes: [Hash32]) throws(RecordFailure) {
        try file.commit(forget(hashes).map { (Self.transactionPrefix + $0.bytes, nil) })
    }

    /// The earlier transactions with the sender and nonce of one of these.
    func replaced(by entries: [Entry]) -> [Hash32] {
        content.withLock { content in
            entries.flatMap { entry -> ArraySlice<Hash32> in
                let hashes: [Hash32] = content.nonces[entry.sender]?[entry.transaction.nonce] ?? []
                return hashes.prefix(hashes.firstIndex(of: entry.transaction.hash) ?? 0)
            }
        }
    }

    /// - Returns: Those that it had.
    private func forget(_ hashes: [Hash32]) -> [Hash32] {
        content.withLock { content in
            hashes.filter { hash in
                guard let entry = content.entries.removeValue(forKey: hash) else { return false }
                let (sender, nonce) = (entry.sender, entry.transaction.nonce)
                let others: [Hash32] = content.nonces[sender]?[nonce]?.filter { $0 != hash } ?? []
                content.nonces[sender]?[nonce] = others.isEmpty ? nil : others
                if content.nonces[sender]?.isEmpty == true { content.nonces[sender] = nil }
                content.bytes -= entry.transaction.data.count
                return true
            }
        }
    }

    /// A rollback drops the pending transactions, also one that happened while the router was down. A recovery keeps them.
    func enter(era: UInt64, keepsTransactions: Bool) throws(RecordFailure) {
        let stored: Bytes = UInt256(era).hash.bytes
        guard file.record(Self.eraKey) != stored else { return }
        if !keepsTransactions { try remove(content.withLock { Array($0.entries.keys) }) }
        try file.commit([(Self.eraKey, stored)])
    }

    func entry(_ hash: Hash32) -> Entry? { content.withLock { $0.entries[hash] } }

    func senders(of hashes: [Hash32]) -> [Hash32: Address] {
        content.withLock { content in
            hashes.reduce(into: [:]) { senders, hash in senders[hash] = content.entries[hash]?.sender }
        }
    }

    /// The first nonce from `first` on that no transaction of the sender has.
    func nextNonce(of sender: Address, from first: UInt64) -> UInt64 {
        content.withLock { content in
            var nonce: UInt64 = first
            while content.nonces[sender]?[nonce] != nil { nonce += 1 }
            return nonce
        }
    }

    /// False if another request is choosing a nonce for the account.
    func beginSigning(for account: Address) -> Bool { content.withLock { $0.signing.insert(account).inserted } }

    func endSigning(for account: Address) { content.withLock { _ = $0.signing.remove(account) } }

    func noteOffer(of hashes: [Hash32], acceptedBy shard: UInt8?, at height: Height) {
        content.withLock { content in
            for hash in hashes {
                let first: Height = content.entries[hash]?.offered?.first ?? height
                content.entries[hash]?.shard = shard
                content.entries[hash]?.offered = (first, height)
            }
        }
    }

    var all: [Entry] { content.withLock { Array($0.entries.values) } }
}
