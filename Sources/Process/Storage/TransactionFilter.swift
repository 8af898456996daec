internal import Synchronization

/// A Bloom filter over the file's index of transactions. Clients mostly ask for transactions that are pending or have just
/// been sealed, and the filter shows without a query that the file does not have them.
///
/// Nothing is ever removed. A rollback or a long chain only causes more queries.
final class TransactionFilter: Sendable {
    private static let bitCount: Int = 1 << 20
    /// A larger index is not loaded, and is queried for every transaction.
    static let loadedRowsMax: Int = 1 << 17

    private struct Content {
        var words: [UInt64] = []
        /// Whether it includes the rows of earlier processes. Nil until a reader has tried to load them.
        var isComplete: Bool?
    }

    private let content: Mutex<Content> = Mutex(Content())

    var needsLoading: Bool { content.withLock { $0.isComplete == nil } }

    /// - Parameter prefixes: Those in the file's index, or more than `loadedRowsMax` of them.
    func load(_ prefixes: [UInt64]) {
        insert(prefixes)
        content.withLock { $0.isComplete = prefixes.count <= Self.loadedRowsMax }
    }

    /// - Parameter prefixes: The first eight bytes of each hash.
    func insert(_ prefixes: [UInt64]) {
        guard !prefixes.isEmpty else { return }
        content.withLock { content in
            if content.words.isEmpty { content.words = Array(repeating: 0, count: Self.bitCount / 64) }
            for prefix in prefixes { content.words[Self.index(of: prefix)] |= Self.mask(of: prefix) }
        }
    }

    /// True only if the index certainly lacks the prefix.
    func excludes(_ prefix: UInt64) -> Bool {
        content.withLock {
            $0.isComplete == true
                && ($0.words.isEmpty || ~$0.words[Self.index(of: prefix)] & Self.mask(of: prefix) != 0)
        }
    }

    private static func index(of prefix: UInt64) -> Int { Int(prefix >> 12) % (bitCount / 64) }

    private static func mask(of prefix: UInt64) -> UInt64 {
        let (first, second): (UInt64, UInt64) = (prefix % 64, prefix / 64 % 64)
        return 1 << first | 1 << second
    }
}
