import Chain
import ChainClient
import Configuration
import Logging
import NIOCore
import Node
import Primitives
import Storage

/// A node's log of cheat codes on disk, on the journal's thread. Each record is a `Record` or a `TransactionDrop`.
actor OverrideJournal {
    /// An override that no block up to `head` of this era contains.
    struct Record: Sendable {
        let era: Hash32
        let head: Height
        let entry: Override
    }

    nonisolated let loop: any EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    private let file: TransactionJournal
    private let log: Logger
    /// Why the file lacks overrides. A successful `replace` clears it.
    private var failure: String?

    init(file: sending TransactionJournal, log: Logger, loop: any EventLoop) {
        (self.file, self.log, self.loop) = (file, log, loop)
    }

    nonisolated func append(_ records: [Bytes]) {
        loop.execute { self.assumeIsolated { $0.attempt { file in try file.append(records) } } }
    }

    nonisolated func replace(with records: [Bytes]) {
        loop.execute {
            self.assumeIsolated { journal in
                journal.failure = nil
                journal.attempt { file in try file.replace(withOverrides: records) }
            }
        }
    }

    /// Returns once all that was appended is on the medium, or the reason why it is not.
    func sync() -> String? {
        attempt { file in
            try file.sync()
            return 0
        }
        return failure
    }

    /// - Parameter work: Returns how many records found no room.
    private func attempt(_ work: (TransactionJournal) throws -> Int) {
        guard failure == nil else { return }
        do {
            if try work(file) > 0 { failure = "\(file.path) is full" }
        } catch {
            failure = error.readableDescription
        }
        if let failure { log.warning("pending overrides will not survive a restart: \(failure)") }
    }
}

extension TransactionJournal {
    /// Opens the file of pending overrides.
    ///
    /// - Returns: Also those of this era that no stored block contains or supersedes, and the drops.
    static func openOverrides(
        in directory: String, era: Hash32, besides store: ChainStore
    ) throws -> (file: TransactionJournal, pending: [Override], drops: [TransactionDrop]) {
        // The node limits the pending overrides, and the file must hold them all.
        let opening = try open(
            path: "\(directory)/\(NodeConfiguration.overridesFile)", fileBytesMax: .max,
            recordBytesMax: 2 * Override.codeBytesMax)
        var records: [OverrideJournal.Record] = []
        var drops: [TransactionDrop] = []
        for bytes in opening.envelopes {
            // A drop begins with an id, and the record of an override with a hash.
            if let drop = try? TransactionDrop(rlp: bytes) {
                drops.append(drop)
            } else if case let record = try OverrideJournal.Record(rlp: bytes), record.era == era {
                records.append(record)
            }
        }
        var sealed: SealedOverrides = SealedOverrides()
        var (applied, height) = (Set<UInt64>(), (records.map(\.head).min() ?? store.head.height) + 1)
        let ids = Set(records.map(\.entry.id))
        while height <= store.head.height, applied.count < ids.count {
            guard let block = try store.view.head(at: height) else { break }
            applied.formUnion(block.extension.cheats.overrides.map(\.id).filter(ids.contains))
            sealed.add(block.extension.cheats.overrides, at: block.height)
            height = block.height + 1
        }
        records.removeAll { applied.contains($0.entry.id) || sealed.supersedes($0.entry, pendingAt: $0.head) }
        return (opening.journal, records.map(\.entry), drops)
    }

    /// - Returns: How many found no room.
    func replace(withOverrides records: [Bytes]) throws(FileError) -> Int {
        let left = try replace(with: records)
        if !records.isEmpty { try sync() }
        return left
    }
}

extension OverrideJournal.Record: RLPEncodable, RLPDecodable {
    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(era)
            list.append(head)
            list.append(entry)
        }
    }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        era = try list.hash()
        head = try list.uint64()
        entry = try Override(from: &list)
        try list.finish()
    }
}
