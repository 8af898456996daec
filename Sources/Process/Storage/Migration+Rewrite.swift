internal import Chain
internal import Primitives

// The parts of the steps to versions 5 and 6 that rewrite rows. Blocks keep their uncompressed rows, which stay readable.
extension Migration {
    /// Rows between two progress reports.
    static let reportedRows = 4_096

    static func convertToVersion5(_ database: Database, _ context: Context) throws(StorageError) {
        let tables = Tables(database)
        try tables.meta.set(.blockDictionary, context.compression().dictionary)
        try convertTrieHistory(database, tables, context)
        try indexLogs(database, tables, context)
        context.report("indexing block hashes")
        try database.execute(
            """
            DROP TABLE trie_history; DROP INDEX IF EXISTS votes_by_validator; DROP INDEX block_hashes;
            \(Schema.blockHashes)
            """)
    }

    /// It moves a portion at a time, so that the new table reuses the pages of the old one.
    static func moveAccountTrie(_ database: Database, _ context: Context) throws(StorageError) {
        let state = StateTables(database)
        let rows: String = "FROM trie_rows WHERE owner = x'' AND length(path) <= \(TrieColumns.shortPathBytesMax)"
        let read: Statement = database.prepare("SELECT path, node \(rows) ORDER BY path LIMIT \(reportedRows)")
        let delete: Statement = database.prepare("DELETE \(rows) AND path <= ?1")
        let total: Int64 = try database.prepare("SELECT count(*) \(rows)").first { $0.int64(0) } ?? 0
        for count in stride(from: 0, to: total, by: reportedRows) {
            context.report("moving the account trie, row \(count) of \(total)")
            var last: Bytes = []
            try read.rows { (row) throws(StorageError) in
                last = row.bytes(0)
                try state.write(row.bytes(1), at: TrieColumns(owner: [], path: last))
                return true
            }
            try delete.bind(1, last).run()
        }
    }

    /// All earlier rows form one segment.
    private static func convertTrieHistory(
        _ database: Database, _ tables: Tables, _ context: Context
    ) throws(StorageError) {
        let segment = TrieHistoryTables.migratedSegment
        let (height, _) = try tables.meta.state()
        let (long, short) = (TrieColumns.blockHashOwner.bytes, TrieColumns.abbreviatedOwner)
        try database.prepare("UPDATE trie_nodes SET owner = ?2 WHERE owner = ?1").bind(1, long).bind(2, short).run()
        try database.prepare("INSERT INTO trie_segments(id, first, last, room) VALUES (?1, 0, ?2, 0)")
            .bind(1, segment).bind(2, height + (try tables.trieHistory.lead(at: height))).run()
        let total = try database.text("SELECT count(*) FROM trie_history") ?? "0"
        let insert = database.prepare(
            "INSERT INTO trie_deltas(segment, owner, path, height, node) VALUES (?1, ?2, ?3, ?4, ?5)")
        var count = 0
        try database.prepare("SELECT owner, path, height, head, tail, node FROM trie_history").rows {
            (row) throws(StorageError) in
            if count.isMultiple(of: reportedRows) {
                context.report("converting trie history, row \(count) of \(total)")
            }
            count += 1
            let (owner, prefix, suffix) = (
                row.bytes(0), Int(row.int64(3) & 0xffff_ffff), Int(row.int64(4) & 0xffff_ffff)
            )
            let isWhole = prefix == 0 && suffix == 0
            insert.bind(1, segment).bind(2, owner == long ? short : owner).bind(3, row.bytes(1)).bind(4, row.int64(2))
            try insert.bind(5, isWhole ? row.bytes(5) : Delta.joining(prefix: prefix, row.bytes(5), suffix: suffix))
                .run()
            return true
        }
    }

    /// Blocks above the flushed state are indexed when they are executed again.
    private static func indexLogs(_ database: Database, _ tables: Tables, _ context: Context) throws(StorageError) {
        let (last, _) = try tables.meta.state()
        var count = 0
        try database.prepare("SELECT height, length(receipts) FROM receipts WHERE height <= ?1").bind(1, last).rows {
            (row) throws(StorageError) in
            let height = row.uint64(0)
            if count.isMultiple(of: reportedRows) { context.report("indexing logs, block \(height) of \(last)") }
            count += 1
            guard row.int64(1) > 1 else { return true }
            try tables.logs.insert(try tables.blocks.receipts(at: height)?.logAddresses ?? [], at: height)
            return true
        }
    }
}
