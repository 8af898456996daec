internal import CSQLite
public import Primitives
public import Validation

/// Why the chain on disk could not be read or written. Every text names the file and what to do.
public enum StorageError: LedgerFailure, DiskFailure, Hashable {
    /// The file is a database, but not one of ours, or not a database at all.
    case notAChain(path: String, reason: String)
    /// The file belongs to a chain with another genesis block or chain id.
    case otherChain(path: String, expected: String, found: String)
    /// The file was written by a newer program, whose tables this one does not know. Nothing in it was changed.
    case newerVersion(path: String, newest: Int, found: Int)
    /// The file names no version that a release has had since the oldest that can be converted.
    case unknownVersion(path: String, oldest: Int, found: String)
    /// Another process has the chain open.
    case inUse(path: String)
    /// A row does not hash or check to what was written: the disk lost it. Nothing of it is served.
    case corrupted(path: String, what: String, expected: String, found: String)
    /// No space is left. Reads still answer; nothing of the failed write is kept.
    case diskFull(path: String)
    /// Another program holds the file: somebody looks at it with a database browser, say.
    case busy(path: String)
    /// SQLite refused, with its result code and message.
    case refused(path: String, sql: String, code: Int32, message: String)
    /// A file operation beside SQLite failed.
    case file(FileError)
    /// The block does not follow the one the store stands at.
    case outOfOrder(expectedHeight: Height, expectedParent: Hash32, foundHeight: Height, foundParent: Hash32)
    /// The block executed again is not the block that is stored at its height.
    case otherBlock(height: Height, expected: Hash32, found: Hash32)
    /// The state lags the blocks: execute those above `stateHeight` again before appending (see `reapply`).
    case behind(stateHeight: Height, headHeight: Height)
    /// A ledger was read after the chain had moved on from the block it was made for.
    case staleLedger(height: Height, head: Height)
    /// There is no such block, or its state is not known yet.
    case unknownHeight(Height, head: Height)
    /// This node has accepted a block whose state root is not that of its state.
    case noState(Height, signedRoot: Hash32)
    /// The state of this block is older than the history that is kept.
    case pruned(Height, oldest: Height, limit: Height?)
    /// The trie lacks this node, or holds something else in its place.
    case malformedNode(Hash32)
    /// No code with this hash is stored.
    case unknownCode(Hash32)
    /// More of this than the limit allows.
    case tooMany(String, countMax: Int)
    /// A value of a fork's origin is not known.
    case origin(OriginUnavailable)

    public var isOfOrigin: Bool { if case .origin = self { true } else { false } }

    public var description: String {
        switch self {
        case .notAChain(let path, let reason):
            "\(path) is not a chain database: \(reason). Choose another data directory, or move the file away."
        case .otherChain(let path, let expected, let found):
            "\(path) contains a different chain: expected \(expected), found \(found). "
                + "Use the genesis file it was created with, or another data directory."
        case .newerVersion(let path, let newest, let found):
            "\(path) was written by a newer version of this program: its schema version is \(found), and this "
                + "program supports versions up to \(newest). The file was not changed. Use the newer program, or "
                + "choose another data directory."
        case .unknownVersion(let path, let oldest, let found):
            "\(path) has schema version \(found), but the oldest that can be migrated is \(oldest). "
                + "Choose another data directory, or move the file away and sync again."
        case .inUse(let path):
            "\(path) is open in another process: stop that one first"
        case .corrupted(let path, let what, let expected, let found):
            "\(path) is damaged: \(what): expected \(expected), found \(found). "
                + "Check the disk, then move the file away and sync again."
        case .diskFull(let path):
            "the disk is full: \(path) cannot grow. Free some space."
        case .busy(let path):
            "another program, such as a database browser, has locked \(path). Wait for it, or close it."
        case .refused(let path, let sql, let code, let message):
            "\(path): SQLite error \(code) (\(message)) in: \(sql.prefix(200)). Check the disk; "
                + "if it is healthy, restart the node."
        case .file(let error):
            error.description
        case .outOfOrder(let expectedHeight, let expectedParent, let foundHeight, let foundParent):
            "expected block \(expectedHeight) on parent \(expectedParent.short), "
                + "found block \(foundHeight) on parent \(foundParent.short)"
        case .otherBlock(let height, let expected, let found):
            "block \(height): expected \(expected.short), found \(found.short)"
        case .behind(let stateHeight, let headHeight):
            "the state is at block \(stateHeight) of \(headHeight): the later blocks must be re-executed first"
        case .staleLedger(let height, let head):
            "the state of block \(height) was read after the chain had moved to block \(head)"
        case .unknownHeight(let height, let head):
            "block \(height) is not known, the head is \(head)"
        case .pruned(let height, let oldest, let limit):
            "the state of block \(height) was pruned: pruneHistory (--prune-history) limits the history"
                + (limit.map { " to \($0) blocks" } ?? "") + ", and the oldest available block is \(oldest)"
        case .noState(let height, let root):
            "this node has no state with the root \(root.hex) that block \(height) names: it has accepted an invalid block"
        case .malformedNode(let hash):
            "the trie is damaged at node \(hash.hex): move the chain database away and sync again"
        case .unknownCode(let hash):
            "no code with hash \(hash.hex)"
        case .tooMany(let what, let countMax):
            "more than \(countMax.grouped) \(what)"
        case .origin(let failure):
            failure.description
        }
    }

    public var mayPass: Bool {
        switch self {
        case .diskFull, .busy, .file: true
        case .refused(_, _, let code, _): Self.passing.contains(code & 0xff)
        default: false
        }
    }

    /// Result codes that speak of the moment, not of the file.
    private static let passing: Set<Int32> = [
        SQLITE_LOCKED, SQLITE_NOMEM, SQLITE_INTERRUPT, SQLITE_IOERR, SQLITE_CANTOPEN, SQLITE_PROTOCOL,
    ]

    /// Sorts SQLite's result codes into what the node must do about them.
    init(code: Int32, message: String, during sql: String, path: String) {
        switch code & 0xff {
        case SQLITE_FULL:
            self = .diskFull(path: path)
        // SQLITE_IOERR_SHMSIZE: the index of the write-ahead log cannot grow.
        case SQLITE_IOERR where code >> 8 == 19:
            self = .diskFull(path: path)
        case SQLITE_BUSY:
            self = .busy(path: path)
        case SQLITE_NOTADB:
            self = .notAChain(path: path, reason: "it is not an SQLite file")
        case SQLITE_CORRUPT:
            self = .corrupted(
                path: path, what: "in: \(sql.prefix(80))", expected: "an intact database page", found: message)
        default:
            self = .refused(path: path, sql: sql, code: code, message: message)
        }
    }
}
