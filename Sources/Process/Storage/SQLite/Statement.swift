internal import CSQLite
internal import Primitives

/// An SQL statement with typed parameters and columns. Belongs to the thread of its `Database`.
///
/// Parameters are numbered from 1, columns from 0, as in SQLite. A bound value stays until it is bound again.
@safe
final class Statement {
    private let sql: String
    private let connection: SQLiteHandle
    /// Nil until the first use.
    private var statement: OpaquePointer?
    /// Why compiling failed while a parameter was bound. The next run throws it.
    private var failure: StorageError?
    /// Bound hashes and addresses live here, so that binding one neither allocates nor copies inside SQLite.
    private var words: UnsafeMutablePointer<UInt8>?
    private static let wordBytes = 32

    /// Tells SQLite to copy the bytes it is given before the call returns.
    private static var transient: sqlite3_destructor_type {
        unsafe unsafeBitCast(-1, to: sqlite3_destructor_type.self)
    }

    init(_ sql: String, on connection: SQLiteHandle) {
        (self.sql, self.connection) = (sql, connection)
    }

    deinit {
        unsafe sqlite3_finalize(statement)
        unsafe words?.deallocate()
    }

    /// Compiles the statement if necessary. False if that has failed since the last run.
    private func compile() -> Bool {
        if unsafe statement != nil { return true }
        guard failure == nil else { return false }
        let flags = UInt32(SQLITE_PREPARE_PERSISTENT)
        let code = unsafe sqlite3_prepare_v3(connection.pointer, sql, -1, flags, &statement, nil)
        guard code == SQLITE_OK else {
            failure = connection.failure(code, during: sql)
            return false
        }
        let parameters = unsafe Int(sqlite3_bind_parameter_count(statement))
        unsafe words = .allocate(capacity: Self.wordBytes * max(1, parameters))
        return true
    }

    // MARK: Parameters

    @discardableResult
    func bind(_ index: Int32, _ value: Int64) -> Statement {
        if compile() { unsafe check(sqlite3_bind_int64(statement, index, value)) }
        return self
    }

    /// SQLite's integers are signed: values from 2^63 are kept by their bit pattern.
    @discardableResult
    func bind(_ index: Int32, _ value: UInt64) -> Statement {
        bind(index, Int64(bitPattern: value))
    }

    @discardableResult
    func bind(_ index: Int32, _ value: Hash32) -> Statement {
        bind(index, count: 32) { value[$0] }
    }

    @discardableResult
    func bind(_ index: Int32, _ value: Address) -> Statement {
        let word: Hash32 = UInt256(value).hash
        return bind(index, count: 20) { word[12 + $0] }
    }

    /// Big-endian, without leading zeros.
    @discardableResult
    func bind(_ index: Int32, word value: UInt256) -> Statement {
        let (word, count): (Hash32, Int) = (value.hash, value.byteCount)
        return bind(index, count: count) { word[32 - count + $0] }
    }

    @discardableResult
    func bind(_ index: Int32, _ value: Bytes) -> Statement {
        guard value.count > Self.wordBytes else { return bind(index, count: value.count) { value[$0] } }
        guard compile() else { return self }
        unsafe value.withUnsafeBufferPointer { bytes in
            unsafe check(sqlite3_bind_blob64(statement, index, bytes.baseAddress, UInt64(bytes.count), Self.transient))
        }
        return self
    }

    /// Binds a blob of at most `wordBytes`.
    private func bind(_ index: Int32, count: Int, byte: (Int) -> UInt8) -> Statement {
        guard compile(), let words = unsafe words else { return self }
        let word = unsafe words + Self.wordBytes * Int(index - 1)
        for position in 0..<count { unsafe word[position] = byte(position) }
        unsafe check(sqlite3_bind_blob(statement, index, word, Int32(count), nil))
        return self
    }

    @discardableResult
    func bind(_ index: Int32, _ value: String) -> Statement {
        if compile() { unsafe check(sqlite3_bind_text(statement, index, value, -1, Self.transient)) }
        return self
    }

    @discardableResult
    func bindNull(_ index: Int32) -> Statement {
        if compile() { unsafe check(sqlite3_bind_null(statement, index)) }
        return self
    }

    /// Binding fails only for a parameter the statement does not have or while it runs: our own mistakes.
    private func check(_ code: Int32) {
        precondition(code == SQLITE_OK, "a parameter does not fit its statement")
    }

    // MARK: Running

    /// Runs a statement that gives no rows.
    func run() throws(StorageError) {
        defer { reset() }
        while try step() {}
    }

    /// Runs an INSERT into a table with row ids, and returns the new one.
    func insertRow() throws(StorageError) -> Int64 {
        try run()
        return unsafe sqlite3_last_insert_rowid(connection.pointer)
    }

    /// Runs a statement that gives no rows, and returns whether it has changed any.
    func runAndCheckChange() throws(StorageError) -> Bool {
        try run()
        return unsafe sqlite3_changes(connection.pointer) > 0
    }

    /// What `read` makes of the first row, or nil where there is none.
    func first<Result>(_ read: (Statement) throws(StorageError) -> Result) throws(StorageError) -> Result? {
        defer { reset() }
        guard try step() else { return nil }
        return try read(self)
    }

    /// Hands every row to `read`, in order, until it answers false.
    func rows(_ read: (Statement) throws(StorageError) -> Bool) throws(StorageError) {
        defer { reset() }
        while try step() {
            guard try read(self) else { return }
        }
    }

    private func step() throws(StorageError) -> Bool {
        if !compile(), let failure = failure.take() { throw failure }
        switch unsafe sqlite3_step(statement) {
        case SQLITE_ROW: return true
        case SQLITE_DONE: return false
        case let code: throw connection.failure(code, during: sql)
        }
    }

    private func reset() {
        unsafe sqlite3_reset(statement)
    }

    // MARK: Columns

    func isNull(_ column: Int32) -> Bool {
        unsafe sqlite3_column_type(statement, column) == SQLITE_NULL
    }

    func int64(_ column: Int32) -> Int64 {
        unsafe sqlite3_column_int64(statement, column)
    }

    func uint64(_ column: Int32) -> UInt64 {
        UInt64(bitPattern: int64(column))
    }

    func text(_ column: Int32) -> String {
        guard let text = unsafe sqlite3_column_text(statement, column) else { return "" }
        return unsafe String(cString: text)
    }

    func bytes(_ column: Int32) -> Bytes {
        guard let start = unsafe sqlite3_column_blob(statement, column) else { return [] }
        let count = unsafe Int(sqlite3_column_bytes(statement, column))
        return unsafe Bytes(UnsafeRawBufferPointer(start: start, count: count))
    }

    /// The big-endian number in `column`; more than 32 bytes are a damaged row.
    func word(_ column: Int32) throws(StorageError) -> UInt256 {
        guard let start = unsafe sqlite3_column_blob(statement, column) else { return .zero }
        let count = unsafe Int(sqlite3_column_bytes(statement, column))
        guard count <= Self.wordBytes else { throw damaged(column, count.counted("byte")) }
        return unsafe UInt256(bigEndian: UnsafeRawBufferPointer(start: start, count: count))
    }

    /// The 32 bytes of `column`; anything else is a damaged row.
    func hash(_ column: Int32) throws(StorageError) -> Hash32 {
        do { return try Hash32(checking: bytes(column)) } catch { throw damaged(column, "\(error)") }
    }

    /// The 20 bytes of `column`; anything else is a damaged row.
    func address(_ column: Int32) throws(StorageError) -> Address {
        do { return try Address(checking: bytes(column)) } catch { throw damaged(column, "\(error)") }
    }

    func damaged(_ column: Int32, _ found: String) -> StorageError {
        let name = unsafe sqlite3_column_name(statement, column).map { unsafe String(cString: $0) } ?? "\(column)"
        return .corrupted(path: connection.path, what: "column \(name)", expected: "a valid value", found: found)
    }
}
