extension Database {
    /// 64 MiB, which the write-ahead log reaches only if readers keep it from being reused.
    static let logPagesMax: Int64 = 16_384
    /// Calls renew their transactions much sooner. Blocks must not wait for another program that never does.
    static let readerWaitMillisecondsMax: Int = 200

    /// Empties the write-ahead log if it is too long. Call it after `checkpoint`.
    ///
    /// SQLite reuses the log only at a moment when no reader needs it. While calls overlap, that moment comes only if the
    /// writer waits for it. If a reader outlasts the wait, the log stays as it is.
    func limitLog(toPages pagesMax: Int64 = logPagesMax, waiting milliseconds: Int = readerWaitMillisecondsMax)
        throws(StorageError)
    {
        try patience.insist { () throws(StorageError) in
            let pages: Int64 = try prepare("PRAGMA wal_checkpoint(PASSIVE)").first { $0.int64(1) } ?? 0
            guard pages > pagesMax, let usual = try text("PRAGMA busy_timeout") else { return }
            let outcome: Result<Void, StorageError> = Result { () throws(StorageError) in
                try execute("PRAGMA busy_timeout = \(milliseconds); PRAGMA wal_checkpoint(TRUNCATE)")
            }
            try execute("PRAGMA busy_timeout = \(usual)")
            try outcome.get()
        }
    }
}
