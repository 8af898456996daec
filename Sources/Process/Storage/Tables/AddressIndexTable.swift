internal import Chain
package import Primitives
package import Validation

/// The index by address of the flushed blocks.
///
/// It is split into segments of consecutive blocks, and only the last one takes new rows. So a flush writes about as many
/// bytes as its rows have, where a single index would rewrite a page for each address. A query seeks once in each segment.
final class AddressIndexTable {
    /// A segment with this many rows takes no further flush.
    static let segmentRows: Int = 8_192

    private let insert, countRows, forget: Statement
    private let segmentThrough, segmentAbove: Statement
    private let readAscending, readDescending, readBlock: Statement

    init(_ database: Database) {
        insert = database.prepare(
            """
            INSERT OR IGNORE INTO address_transactions(segment, address, height, position, nonce, is_creation)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6)
            """)
        countRows = database.prepare(
            "SELECT count(*) FROM (SELECT 1 FROM address_transactions WHERE segment = ?1 AND height < ?2 LIMIT ?3)")
        forget = database.prepare("DELETE FROM address_transactions WHERE segment >= ?1 AND height > ?2")
        segmentThrough = database.prepare(
            "SELECT segment FROM address_transactions WHERE segment <= ?1 ORDER BY segment DESC LIMIT 1")
        segmentAbove = database.prepare(
            "SELECT segment FROM address_transactions WHERE segment > ?1 ORDER BY segment LIMIT 1")
        let select: String = """
            SELECT height, position, nonce, is_creation FROM address_transactions
            WHERE segment = ?1 AND address = ?2 AND height BETWEEN ?3 AND ?4 ORDER BY height
            """
        readAscending = database.prepare(select)
        readDescending = database.prepare(select + " DESC")
        readBlock = database.prepare(
            """
            SELECT height, position, nonce, is_creation, address FROM address_transactions
            WHERE segment = ?1 AND height = ?2
            """)
    }

    /// The segment for the blocks from `height` on. It stays the same while their rows are written, and after a crash.
    func segment(forBlocksFrom height: Height) throws(StorageError) -> Height {
        guard let last = try segment(through: height) else { return height }
        countRows.bind(1, last).bind(2, height).bind(3, Int64(Self.segmentRows))
        return try countRows.first { $0.int64(0) } ?? 0 < Self.segmentRows ? last : height
    }

    private func segment(through height: Height) throws(StorageError) -> Height? {
        try segmentThrough.bind(1, height).first { $0.uint64(0) }
    }

    func insert(_ entries: ArraySlice<AddressEntry>, into segment: Height) throws(StorageError) {
        insert.bind(1, segment)
        for entry in entries {
            insert.bind(2, entry.address).bind(3, entry.height).bind(4, Int64(entry.position ?? -1))
            if let nonce = entry.nonce { insert.bind(5, nonce) } else { insert.bindNull(5) }
            try insert.bind(6, Int64(entry.isCreation ? 1 : 0)).run()
        }
    }

    func forget(above height: Height) throws(StorageError) {
        try forget.bind(1, try segment(through: height) ?? 0).bind(2, height).run()
    }

    /// - Parameter heights: The part of the query's range that is flushed.
    func entries(_ query: AddressQuery, in heights: ClosedRange<Height>) throws(StorageError) -> [AddressEntry] {
        let read: Statement = query.isAscending ? readAscending : readDescending
        var found: [AddressEntry] = []
        var next: Height? = try segment(through: query.isAscending ? heights.lowerBound : heights.upperBound)
        if query.isAscending, next == nil { next = 0 }
        while let current = next, current <= heights.upperBound, found.count < query.count {
            read.bind(1, current).bind(2, query.address).bind(3, heights.lowerBound).bind(4, heights.upperBound)
            try read.rows { row in
                let entry: AddressEntry = .init(query.address, row)
                guard found.count < query.count || found.last?.height == entry.height else { return false }
                if query.matches(entry) { found.append(entry) }
                return true
            }
            if query.isAscending {
                next = try segmentAbove.bind(1, current).first { $0.uint64(0) }
            } else {
                next = current > heights.lowerBound ? try segment(through: current - 1) : nil
            }
        }
        return found
    }

    /// It scans the block's segment.
    func entries(at height: Height) throws(StorageError) -> [AddressEntry] {
        var found: [AddressEntry] = []
        try readBlock.bind(1, try segment(through: height) ?? 0).bind(2, height).rows { row throws(StorageError) in
            found.append(AddressEntry(try row.address(4), row))
            return true
        }
        return found
    }
}

extension AddressEntry {
    fileprivate init(_ address: Address, _ row: Statement) {
        self.init(
            address, height: row.uint64(0), position: row.int64(1) < 0 ? nil : Int(row.int64(1)),
            nonce: row.isNull(2) ? nil : row.uint64(2), isCreation: row.int64(3) != 0)
    }
}

extension [AddressEntry] {
    /// In the order of the table's key, if they were in the order of their blocks.
    func sortedByAddress() -> [AddressEntry] { sorted { $0.address < $1.address } }
}

extension StoreView {
    package func entries(at height: Height) throws(StorageError) -> [AddressEntry] {
        guard height > flushedHeight else { return try tables.addresses.entries(at: height) }
        return recent.first { $0.height == height }?.addressEntries ?? []
    }

    package func entries(_ query: AddressQuery) throws(StorageError) -> [AddressEntry] {
        var found: [AddressEntry] = []
        if query.heights.lowerBound <= flushedHeight {
            found = try tables.addresses.entries(query, in: query.heights.clamped(to: 0...flushedHeight))
        }
        for block in recent where query.heights.contains(block.height) {
            found += block.addressEntries.filter(query.matches)
        }
        return query.result(among: found)
    }
}
