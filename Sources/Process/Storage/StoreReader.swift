public import Chain
public import Primitives
internal import Synchronization

/// Reads the chain from other threads than the one that writes it. Has a connection of its own.
///
/// Callers take turns; make one reader for each thread that should not wait for another.
public final class StoreReader: Sendable {
    private let connection: Mutex<Connection>
    let recent: RecentBlocks

    private final class Connection {
        let database: Database
        let tables: Tables
        private(set) var open: OpenView?

        init(path: String) throws(StorageError) {
            database = try Database(path: path, mode: .reader)
            try database.execute(Schema.readerPragmas)
            tables = Tables(database)
            // Commands also read the files of earlier releases.
            if try tables.meta.version() < 6 { try tables.state.useEarlierTables(of: database) }
        }

        /// - Parameter fresh: Whether a view that is still open must not be used.
        func read<Answer>(_ recent: RecentBlocks, fresh: Bool, _ body: (OpenView) throws(StorageError) -> Answer)
            throws(StorageError) -> Answer
        {
            do throws(StorageError) {
                guard !fresh, let open, open.readsLeft > 0, open.rollbackCount == recent.rollbackCount else {
                    return try body(reopen(recent))
                }
                open.readsLeft -= 1
                return try body(open)
            } catch {
                // SQLite may have ended the transaction, or may repeat the error for as long as it lasts.
                close()
                throw error
            }
        }

        private func reopen(_ recent: RecentBlocks) throws(StorageError) -> OpenView {
            while true {
                try database.letGo()
                // First the list, then the file: the file then has at least what had left the list.
                let (rollbackCount, head, blocks) = (recent.rollbackCount, recent.stateHeight, recent.shown)
                let heights = try database.reading { () throws(StorageError) in try tables.meta.stateHeights() }
                guard recent.rollbackCount == rollbackCount else { continue }
                let view: StoreView = .init(
                    tables: tables, recent: blocks, flushedHeight: heights.flushed, historyHeight: heights.history,
                    undoCache: recent.undoCache)
                let opened: OpenView = .init(view, rollbackCount: rollbackCount, headHeight: head)
                open = opened
                return opened
            }
        }

        func close() {
            open = nil
            // The next read tries again, and reports the error.
            try? database.letGo()
        }
    }

    init(path: String, recent: RecentBlocks) throws(StorageError) {
        connection = Mutex(try Connection(path: path))
        self.recent = recent
    }

    /// Reads a file that a node may be writing. Faults and eras are current. Blocks and state end at the last flush,
    /// so commands read those through `LocalNetwork.currentDatabase`.
    public convenience init(path: String) throws(StorageError) {
        try self.init(path: path, recent: RecentBlocks(above: 0))
    }

    /// The last block whose state is known. Answered from memory, without waiting for anybody.
    public var headHeight: Height { recent.stateHeight }

    /// The past states that the node offers. Answered from memory.
    public var history: HistoryWindow {
        // Blocks that are held back have moved the window already.
        var window = recent.window
        window.oldest = min(window.oldest, headHeight)
        return window
    }

    /// Runs `body` on the chain as it is now; it stays so until `body` returns, whatever is appended meanwhile.
    ///
    /// Keep it short: while a view is open the write-ahead log cannot be folded into the file.
    public func read<Answer: Sendable>(
        _ body: @Sendable (StoreView) throws(StorageError) -> Answer
    ) throws(StorageError) -> Answer {
        try connection.withLock { (connection) throws(StorageError) in
            defer { connection.close() }
            return try connection.read(recent, fresh: true) { open throws(StorageError) in try body(open.view) }
        }
    }

    /// Runs `body` on a view that has the block at `height`, and leaves it open for further reads until `closeView`.
    func readInOpenView<Answer: Sendable>(
        at height: Height, _ body: @Sendable (OpenView) throws(StorageError) -> Answer
    )
        throws(StorageError) -> Answer
    {
        try connection.withLock { (connection) throws(StorageError) in
            try connection.read(recent, fresh: height > connection.open?.headHeight ?? 0, body)
        }
    }

    func closeView() { connection.withLock { $0.close() } }

    /// As `StoreView.transaction`, but mostly without a query if the transaction is in no block, or in one of `atHand`.
    package func transaction(_ hash: Hash32, atHand: [Block]) throws(StorageError)
        -> (transaction: Transaction, place: TransactionPlace)?
    {
        let filter: TransactionFilter = recent.flushedTransactions
        if filter.needsLoading {
            filter.load(
                try read { view throws(StorageError) in
                    try view.tables.state.transactionPrefixes(countMax: TransactionFilter.loadedRowsMax + 1)
                })
        }
        // First the list, then the filter: the filter then has at least what had left the list.
        let blocks: [RecentBlock] = recent.shown
        if filter.excludes(hash.word0) {
            guard let block = blocks.first(where: { !$0.positions(of: hash).isEmpty }) else { return nil }
            let position: Int = block.positions(of: hash)[0]
            let known: Block? = atHand.first { $0.number == block.height }
            if let found = known?.transactions.dropFirst(position).first, found.hash == hash {
                return (found, TransactionPlace(height: block.height, position: position))
            }
        }
        return try read { view throws(StorageError) in try view.transaction(hash, atHand: atHand) }
    }
}
