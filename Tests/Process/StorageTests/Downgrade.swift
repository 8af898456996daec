import Primitives

@testable import Storage

extension Database {
    static let toVersion5 = """
        DROP TABLE replay; DROP TABLE address_transactions;
        DROP VIEW accounts; ALTER TABLE account_rows RENAME TO accounts;
        DROP VIEW storage; ALTER TABLE storage_rows RENAME TO storage;
        INSERT INTO trie_rows SELECT x'', path, node FROM account_trie_rows;
        DROP VIEW trie_nodes; DROP TABLE account_trie_rows; ALTER TABLE trie_rows RENAME TO trie_nodes;
        UPDATE meta SET value = 5 WHERE key = 'schema_version';
        """

    /// Rewrites a store the way version 4 wrote it.
    func downgradeToVersion4() throws {
        let tables = Tables(self)
        try execute("BEGIN; \(Self.toVersion5) \(Migration.trieHistory)")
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
