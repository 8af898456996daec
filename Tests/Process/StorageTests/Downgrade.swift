import Chain
import Crypto
import EVM
import Primitives
import Trie
import Validation

@testable import Storage

/// The stored nodes on the way to each of these accounts and slots.
func allNodes(
    of source: some TrieNodeSource, root: Hash32, slots: [(Address, [UInt256])]
) throws -> [TrieKey: Bytes] {
    let recorder = PathRecorder(source)
    for (address, slots) in slots {
        let owner: Hash32 = keccak256(address)
        guard let leaf = try MerkleTrie.value(of: owner, root: root, owner: nil, source: recorder) else { continue }
        let storageRoot: Hash32 = try AccountLeaf(rlp: leaf).storageRoot
        for slot in slots {
            _ = try MerkleTrie.value(of: keccak256(slot.hash), root: storageRoot, owner: owner, source: recorder)
        }
    }
    return recorder.nodes
}

private final class PathRecorder<Base: TrieNodeSource>: TrieNodeSource {
    private let base: Base
    private(set) var nodes: [TrieKey: Bytes] = [:]

    init(_ base: Base) { self.base = base }

    func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(Base.Failure) -> Bytes {
        let key: TrieKey = TrieKey(owner, path)
        if let known = nodes[key] { return known }
        let node: Bytes = try base.node(hash, at: path, in: owner)
        nodes[key] = node
        return node
    }
}

extension Database {
    static let slotsOfVersion7: String = """
        CREATE TEMP TABLE words AS SELECT * FROM storage_rows;
        CREATE TEMP TABLE changes AS SELECT * FROM storage_history;
        DROP VIEW storage_rows; DROP VIEW storage_history;
        DROP TABLE slots; DROP TABLE slot_values; DROP TABLE slot_history;
        CREATE TABLE storage_rows(
            address BLOB NOT NULL, slot BLOB NOT NULL, value BLOB NOT NULL, crc INTEGER NOT NULL,
            PRIMARY KEY (address, slot)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE storage_history(
            height INTEGER NOT NULL, address BLOB NOT NULL, slot BLOB NOT NULL, value BLOB NOT NULL,
            crc INTEGER NOT NULL, PRIMARY KEY (height, address, slot)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX storage_history_by_slot ON storage_history(address, slot, height);
        INSERT INTO storage_rows SELECT * FROM words; INSERT INTO storage_history SELECT * FROM changes;
        DROP TABLE words; DROP TABLE changes;
        UPDATE meta SET value = 7 WHERE key = 'schema_version';
        """

    /// Rewrites a store the way version 7 wrote it, with a row for each trie node. No flush may be under way.
    func downgradeToVersion7() throws {
        let tables: Tables = Tables(self)
        let view: StoreView = StoreView(tables: tables, recent: [], flushedHeight: try tables.meta.state().height)
        var tries: [(moment: Height, nodes: [TrieKey: Bytes])] = []
        var next: Height = 0
        while let checkpoint = try tables.trieHistory.checkpoint(from: next) {
            let slots: [(Address, [UInt256])] = try view.addresses(at: checkpoint.height, countMax: 9_999).map {
                ($0, try view.slots(of: $0, at: checkpoint.height, countMax: 9_999))
            }
            let source: StoredTries = StoredTries(at: checkpoint, in: view)
            tries.append((checkpoint.moment, try allNodes(of: source, root: checkpoint.root, slots: slots)))
            next = checkpoint.height + 1
        }
        try letGo()
        try execute(
            """
            BEGIN; DELETE FROM trie_rows; DELETE FROM account_trie_rows;
            DELETE FROM trie_deltas; DELETE FROM trie_segments
            """)
        for (earlier, later) in zip(tries, tries.dropFirst()) {
            let segment: Int64 = try tables.trieHistory.segment(for: later.moment, rowCount: 0)
            for (key, node) in earlier.nodes where later.nodes[key] != node {
                try tables.trieHistory.write(
                    node, at: key.columns, in: segment, below: later.moment, before: later.nodes[key])
            }
        }
        for (key, node) in tries[tries.count - 1].nodes { try tables.state.write(node, at: key.columns) }
        try execute("\(Self.slotsOfVersion7) COMMIT")
    }

    func downgrade(to version: Int) throws {
        try downgradeToVersion7()
        if version <= 5 { try execute(Self.toVersion5) }
        if version <= 4 { try downgradeFromVersion5() }
    }

    private static let toVersion5 = """
        DROP TABLE replay; DROP TABLE address_transactions;
        DROP VIEW accounts; ALTER TABLE account_rows RENAME TO accounts;
        DROP VIEW storage; ALTER TABLE storage_rows RENAME TO storage;
        INSERT INTO trie_rows SELECT x'', path, node FROM account_trie_rows;
        DROP VIEW trie_nodes; DROP TABLE account_trie_rows; ALTER TABLE trie_rows RENAME TO trie_nodes;
        UPDATE meta SET value = 5 WHERE key = 'schema_version';
        """

    /// Rewrites a store the way version 4 wrote it.
    private func downgradeFromVersion5() throws {
        let tables = Tables(self)
        try execute("BEGIN; \(Migration.trieHistory)")
        try writeTrieHistoryOfVersion4(tables)
        let update = prepare("UPDATE blocks SET header = ?2, extension = ?3, certificate = ?4 WHERE height = ?1")
        for height in 0...(try tables.blocks.headHeight() ?? 0) {
            guard let row = try tables.blocks.row(at: height) else { continue }
            if let certificate = row.certificate { update.bind(4, certificate) } else { update.bindNull(4) }
            try update.bind(1, height).bind(2, row.header).bind(3, row.extension).run()
        }
        let owner = "x'\(TrieColumns.blockHashOwner.hex.dropFirst(2))'"
        try execute(
            """
            UPDATE trie_nodes SET owner = \(owner) WHERE owner = x'00';
            UPDATE trie_history SET owner = \(owner) WHERE owner = x'00';
            DROP TABLE trie_deltas; DROP TABLE trie_segments; DROP TABLE log_heights;
            DROP INDEX block_hashes; CREATE UNIQUE INDEX block_hashes ON blocks(hash);
            CREATE INDEX votes_by_validator ON votes(validator, round);
            DELETE FROM meta WHERE key = 'block_dictionary';
            UPDATE meta SET value = 4 WHERE key = 'schema_version';
            COMMIT
            """)
    }

    /// A row had what lies between the prefix and the suffix that it shared with the node's next version.
    private func writeTrieHistoryOfVersion4(_ tables: Tables) throws {
        let insert = prepare("INSERT INTO trie_history VALUES (?1, ?2, ?3, ?4, ?5, 0, ?6)")
        let latest = prepare("SELECT node FROM trie_nodes WHERE owner = ?1 AND path = ?2")
        var (key, later): ([Bytes], Bytes) = ([], [])
        try prepare("SELECT owner, path, height, node FROM trie_deltas ORDER BY owner, path, height DESC").rows {
            (row) throws(StorageError) in
            if key != [row.bytes(0), row.bytes(1)] {
                key = [row.bytes(0), row.bytes(1)]
                later = try latest.bind(1, key[0]).bind(2, key[1]).first { $0.bytes(0) } ?? []
            }
            let delta = Delta.decode(row.bytes(3), reference: later)
            let (node, reference) = (delta ?? row.bytes(3), delta == nil ? [] : later)
            let head = zip(node, reference).prefix { $0 == $1 }.count
            let tail = zip(node[head...].reversed(), reference[head...].reversed()).prefix { $0 == $1 }.count
            insert.bind(1, key[0]).bind(2, key[1]).bind(3, row.int64(2)).bind(4, Int64(head)).bind(5, Int64(tail))
            try insert.bind(6, Bytes(node[head..<node.count - tail])).run()
            later = node
            return true
        }
    }
}
