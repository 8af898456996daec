internal import Chain
internal import EVM
public import Primitives

/// The heights of the flushed blocks that have logs, by the address that emitted them.
final class LogIndexTable {
    private let insert, delete, read: Statement

    init(_ database: Database) {
        insert = database.prepare("INSERT OR IGNORE INTO log_heights(address, height) VALUES (?1, ?2)")
        delete = database.prepare("DELETE FROM log_heights WHERE address = ?1 AND height = ?2")
        read = database.prepare(
            "SELECT height FROM log_heights WHERE address = ?1 AND height BETWEEN ?2 AND ?3 ORDER BY height LIMIT ?4")
    }

    func insert(_ addresses: Set<Address>, at height: Height) throws(StorageError) {
        try run(insert, for: addresses, at: height)
    }

    func delete(_ addresses: Set<Address>, at height: Height) throws(StorageError) {
        try run(delete, for: addresses, at: height)
    }

    private func run(_ statement: Statement, for addresses: Set<Address>, at height: Height) throws(StorageError) {
        guard !addresses.isEmpty else { return }
        for key in [[]] + addresses.sorted().map(\.bytes) { try statement.bind(1, key).bind(2, height).run() }
    }

    /// The lowest `countMax` heights in `range` with a log of one of `addresses`, or with any log if none is given.
    func heights(of addresses: [Address], in range: ClosedRange<Height>, countMax: Int) throws(StorageError) -> [Height]
    {
        var found: [Height] = []
        for key in addresses.isEmpty ? [[]] : addresses.map(\.bytes) {
            let last = found.count == countMax ? found[countMax - 1] : range.upperBound
            var merged = Set(found)
            read.bind(1, key).bind(2, range.lowerBound).bind(3, last).bind(4, Int64(countMax))
            try read.rows { row in
                merged.insert(row.uint64(0))
                return true
            }
            if merged.count > found.count { found = Array(merged.sorted().prefix(countMax)) }
        }
        return found
    }
}

extension [Receipt] {
    /// The contracts that emitted the logs.
    var logAddresses: Set<Address> { Set(lazy.flatMap(\.logs).map(\.address)) }
}

extension StoreView {
    /// The lowest heights in `range` with a log of one of `addresses`, or with any log if none is given. Ascending.
    ///
    /// - Parameter countMax: At least 1.
    public func heightsWithLogs(
        of addresses: [Address], in range: ClosedRange<Height>, countMax: Int
    ) throws(StorageError) -> [Height] {
        var found: [Height] = []
        if range.lowerBound <= flushedHeight {
            found = try tables.logs.heights(of: addresses, in: range.clamped(to: 0...flushedHeight), countMax: countMax)
        }
        for block in recent where range.contains(block.height) && !block.logAddresses.isEmpty {
            if addresses.isEmpty || addresses.contains(where: block.logAddresses.contains) {
                found.append(block.height)
            }
        }
        return Array(found.prefix(countMax))
    }
}
