internal import CSQLite

/// One connection to one SQLite file. Not thread-safe: whoever makes it uses it, from one thread at a time.
///
/// The connection is opened without SQLite's own mutexes; the class being non-Sendable is the lock.
@safe
final class Database {
    enum Mode {
        /// Reads and writes; makes the file if it is absent.
        case owner
        /// Reads only, and never makes a file.
        case reader
    }

    let path: String
    private let connection: SQLiteHandle
    private var handle: OpaquePointer { unsafe connection.pointer }
    /// What begins and ends transactions: compiling it takes as long as reading a row.
    private var frequent: [String: Statement] = [:]
    /// The value of `PRAGMA synchronous` that the next synced transaction restores.
    private var suspendedSyncLevel: String?
    /// Tries again what the disk refuses for now; without it that fails at once.
    var patience: DiskPatience<StorageError>? {
        didSet { unsafe sqlite3_busy_timeout(handle, Self.busyMillisecondsMaxOfPatient) }
    }

    /// Called after every few thousand steps of SQLite's virtual machine, also within one long statement.
    var onProgress: (() -> Void)? {
        didSet {
            unsafe sqlite3_progress_handler(
                handle, onProgress == nil ? 0 : Self.progressSteps,
                { context in
                    if let context = unsafe context {
                        unsafe Unmanaged<Database>.fromOpaque(context).takeUnretainedValue().onProgress?()
                    }
                    return 0
                }, Unmanaged.passUnretained(self).toOpaque())
        }
    }
    private static let progressSteps: Int32 = 10_000

    /// How long a statement waits for a lock that another process (somebody's `sqlite3`) holds.
    static let busyMillisecondsMax: Int32 = 5_000
    /// The same where it is tried again: people are told soon, and the end does not wait long.
    static let busyMillisecondsMaxOfPatient: Int32 = 1_000

    /// Runs before the first connection. SQLite's memory statistics take a global lock for every allocation.
    private static let configuration: Void = disable_sqlite_memory_statistics()

    init(path: String, mode: Mode) throws(StorageError) {
        Self.configuration
        let flags =
            switch mode {
            case .owner: SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX
            case .reader: SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX
            }
        var opened: OpaquePointer?
        let code = unsafe sqlite3_open_v2(path, &opened, flags, nil)
        guard code == SQLITE_OK, let opened = unsafe opened else {
            let message = unsafe opened.map { unsafe String(cString: sqlite3_errmsg($0)) } ?? "out of memory"
            unsafe sqlite3_close_v2(opened)
            throw StorageError(code: code, message: message, during: "open", path: path)
        }
        self.path = path
        connection = unsafe SQLiteHandle(opened, path: path)
        unsafe sqlite3_extended_result_codes(opened, 1)
        unsafe sqlite3_busy_timeout(opened, Self.busyMillisecondsMax)
    }

    /// Runs `sql`, which may hold several statements and gives no rows.
    func execute(_ sql: String) throws(StorageError) {
        let code = unsafe sqlite3_exec(handle, sql, nil, nil, nil)
        guard code == SQLITE_OK else { throw failure(code, during: sql) }
    }

    private func run(often sql: String) throws(StorageError) {
        if frequent[sql] == nil { frequent[sql] = prepare(sql) }
        try frequent[sql]?.run()
    }

    /// A statement to be run many times. It is compiled on first use, because most connections need only a few.
    func prepare(_ sql: String) -> Statement { Statement(sql, on: connection) }

    /// The first column of the first row of `sql`, as text; nil where there is none.
    func text(_ sql: String) throws(StorageError) -> String? {
        let statement = prepare(sql)
        return try statement.first { (row) throws(StorageError) in row.text(0) }
    }

    // MARK: Transactions

    /// Reads in a transaction that stays open until the next `transaction` or `checkpoint`, for a connection that is the
    /// only one that writes: without it every read takes and gives back two file locks, which costs more than the read.
    func reading<Result>(_ body: () throws(StorageError) -> Result) throws(StorageError) -> Result {
        try patience.insist { () throws(StorageError) in
            if !isInTransaction { try run(often: "BEGIN") }
            do throws(StorageError) {
                return try body()
            } catch {
                // SQLite may repeat an error for as long as the transaction lasts.
                try? letGo()
                throw error
            }
        }
    }

    /// Runs `body` in a transaction: all of it is kept, or none. It may run several times.
    ///
    /// - Parameter isSynced: If not, a loss of power before the next synced transaction or checkpoint may undo it.
    func transaction<Result>(isSynced: Bool = true, _ body: () throws(StorageError) -> Result) throws(StorageError)
        -> Result
    {
        try patience.insist { () throws(StorageError) in
            try letGo()
            try setSyncing(isSynced)
            try run(often: "BEGIN IMMEDIATE")
            do throws(StorageError) {
                let result = try body()
                try run(often: "COMMIT")
                return result
            } catch {
                // Where this fails too, the next transaction begins with it.
                try? letGo()
                throw error
            }
        }
    }

    private func setSyncing(_ isSynced: Bool) throws(StorageError) {
        if isSynced, let level = suspendedSyncLevel {
            try execute("PRAGMA synchronous = \(level)")
            suspendedSyncLevel = nil
        } else if !isSynced, suspendedSyncLevel == nil, let level = try text("PRAGMA synchronous") {
            suspendedSyncLevel = level
            // 0 is OFF, which syncs even less.
            if level != "0" { try execute("PRAGMA synchronous = NORMAL") }
        }
    }

    /// Copies everything, as it is at one moment, into `other`. Whoever writes here meanwhile is not held up.
    func copy(into other: Database) throws(StorageError) {
        guard let backup = unsafe sqlite3_backup_init(other.handle, "main", handle, "main") else {
            throw other.failure(unsafe sqlite3_errcode(other.handle), during: "backup")
        }
        let (code, end) = (unsafe sqlite3_backup_step(backup, -1), unsafe sqlite3_backup_finish(backup))
        guard code == SQLITE_DONE, end == SQLITE_OK else {
            throw other.failure(code == SQLITE_DONE ? end : code, during: "backup")
        }
    }

    /// Copies what the write-ahead log holds into the file, as far as no reader stands in the way.
    func checkpoint() throws(StorageError) {
        try patience.insist { () throws(StorageError) in
            try letGo()
            let code = unsafe sqlite3_wal_checkpoint_v2(handle, nil, SQLITE_CHECKPOINT_PASSIVE, nil, nil)
            guard code == SQLITE_OK || code == SQLITE_BUSY else { throw failure(code, during: "checkpoint") }
        }
    }

    /// SQLite is asked, because it ends a transaction by itself after some errors.
    private var isInTransaction: Bool { unsafe sqlite3_get_autocommit(handle) == 0 }

    /// Ends the transaction that is open, if one is. Nothing in it was promised to anybody.
    func letGo() throws(StorageError) {
        if isInTransaction { try run(often: "ROLLBACK") }
    }

    private func failure(_ code: Int32, during sql: String) -> StorageError { connection.failure(code, during: sql) }
}

/// An open SQLite connection. It closes when its `Database` and all its statements are gone.
@safe
final class SQLiteHandle {
    let pointer: OpaquePointer
    let path: String

    init(_ pointer: OpaquePointer, path: String) {
        unsafe self.pointer = pointer
        self.path = path
    }

    deinit {
        unsafe sqlite3_close_v2(pointer)
    }

    func failure(_ code: Int32, during sql: String) -> StorageError {
        unsafe StorageError(code: code, message: String(cString: sqlite3_errmsg(pointer)), during: sql, path: path)
    }
}
