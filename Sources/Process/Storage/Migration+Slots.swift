extension Migration {
    /// Moves the storage and its history into the tables of version 8, with their checksums.
    ///
    /// The tries stay as they are, because rows without buckets are valid.
    static func numberSlots(_ database: Database, _ context: Context) throws(StorageError) {
        // Both sides of the union are read in the order of an index, so nothing is sorted in memory.
        let keys: String = """
            INSERT INTO slots(address, slot)
                SELECT address, slot FROM storage_rows UNION SELECT address, slot FROM storage_history ORDER BY 1, 2;
            INSERT INTO slot_values(id, value, crc)
                SELECT id, value, crc FROM storage_rows CROSS JOIN slots USING (address, slot);
            DROP TABLE storage_rows
            """
        let history: String = """
            INSERT INTO slot_history(height, id, value, crc)
                SELECT height, id, value, crc FROM storage_history CROSS JOIN slots USING (address, slot);
            DROP TABLE storage_history;
            \(Schema.slotViews)
            """
        defer { database.onProgress = nil }
        for (line, sql) in [("numbering storage slots", keys), ("moving the history of storage", history)] {
            context.report(line)
            database.onProgress = { context.report(line) }
            try database.execute(sql)
        }
    }
}
