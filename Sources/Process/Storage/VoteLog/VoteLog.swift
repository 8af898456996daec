public import Journals
public import Primitives

/// What a validator has signed, on disk before it leaves the node (consensus.md 13 and 14).
///
/// An append-only file apart from the chain, so that a vote waits for one short sync and never for a block.
/// The log knows nothing of votes: a record is bytes and the height they belong to.
///
/// Belongs to one thread at a time.
public final class VoteLog {
    public static let recordBytesMax = VoteLogFormat.recordBytesMax
    /// The largest log. Reached only if nothing is finalised, or nothing is discarded, for very long.
    public static let fileBytesMax = 256 << 20
    /// Discarding rewrites the file only when at least this much of it goes: a rewrite costs three syncs.
    public static let rewriteBytesMin = 4 << 20

    /// A record of so many bytes is no vote: it holds a block.
    public static let bulkyBytesMin: Int = 8 << 10

    public typealias Record = VoteLogFormat.Record

    /// What was found where the log should be.
    public enum Presence: Hashable, Sendable {
        /// No log, and none is expected: a validator's first start.
        case fresh
        /// The log of earlier runs.
        case existing
        /// The chain remembers a log and it is gone: votes may have been sent that nobody remembers.
        case missingButExpected
    }

    /// A log ready for use, with what it told when it was opened.
    public struct Opening {
        public let log: VoteLog
        public let presence: Presence
        /// Every whole record, in the order of writing.
        public let records: [Record]
        /// The bytes of an unfinished record that were cut from the end; 0 after a clean stop.
        public let bytesCut: Int
    }

    /// Votes up to this height must not be made before `restart`: an earlier log may have held others. Nil where the log
    /// is whole, `unknownHeight` where nothing tells which height that is: a validator's data may have been deleted.
    ///
    /// It is in the file, so a validator that restarts while it is silent stays silent.
    public var silentThrough: Height? { header.silentThrough == 0 ? nil : header.silentThrough }

    public static let unknownHeight: Height = .max

    /// Whether this is known to be the file that the validator last wrote. A copy may lack later votes, and its
    /// `silentThrough` may be too low. It stays unverified, also over a restart of the node, until `restart` or `vouch`.
    public private(set) var isVerified: Bool

    /// How many times the log has waited for the medium; directory syncs included.
    public private(set) var syncCount = 0

    /// Where the file ends: bytes on disk.
    public private(set) var byteCount: Int

    /// False makes it an error if the disk refuses for now.
    public var waitsForDisk: Bool = true

    private let path: String
    private var header: VoteLogFormat.Header
    private let lock: File
    private let stamp: VoteLogStamp

    /// Lets this process open the file again while the log is still referenced. Nothing may be written afterwards.
    package func unlock() { lock.unlock() }

    private var file: File
    /// Whether a write, a sync or a rename has failed, so that what the medium holds behind `byteCount` is not known.
    private var isInDoubt = false
    private let diskPatience: DiskPatience<VoteLogError>?
    private var patience: DiskPatience<VoteLogError>? { waitsForDisk ? diskPatience : nil }
    /// Of each record: what discarding would free.
    private var sizes: [(height: Height, payloadBytes: Int)] = []

    private init(
        path: String, header: VoteLogFormat.Header, lock: File, file: File, contents: VoteLogFormat.Contents,
        stamp: VoteLogStamp, isVerified: Bool, patience: DiskPatience<VoteLogError>?
    ) {
        self.path = path
        self.stamp = stamp
        self.isVerified = isVerified
        diskPatience = patience
        self.header = header
        self.lock = lock
        self.file = file
        self.byteCount = contents.end
        for record in contents.records { count(record) }
    }

    private func count(_ record: Record) {
        sizes.append((record.height, record.payload.count))
    }

    // MARK: Opening

    /// Opens or makes the log of `validator` on the chain of `genesis`.
    ///
    /// - Parameter expectedAtHead: The height of the chain's head if the chain remembers that a log was made
    ///   (`ChainStore.hasVoteLog`), nil otherwise. If the log is gone then, the new one stays silent through the
    ///   height after it, where the lost votes may be.
    /// - Parameter wasRolledBack: Whether the chain has gone on from a block of its past. A log of another era is then one
    ///   that the chain has left, and nothing was signed in this one yet: the log begins anew.
    /// - Parameter fitsChain: Whether the chain is as recent as a log of this era whose records begin at this height. If it
    ///   is not, the database is an earlier copy, and the log counts as unverified too.
    /// - Parameter patience: Waits, once the log is open, where the disk refuses for now; without it that is an error.
    public static func open(
        path: String, genesis: Hash32, validator: Address, expectedAtHead: Height?, wasRolledBack: Bool = false,
        fitsChain: (_ era: Hash32, _ firstHeight: Height?) -> Bool = { _, _ in true },
        patience: DiskPatience<VoteLogError>? = nil
    ) throws(VoteLogError) -> Opening {
        do {
            let lock = try File(path + ".lock", .any)
            guard try lock.lock() else { throw VoteLogError.inUse(path: path) }
            let stamp: VoteLogStamp = try .init(ofLog: path, lock: lock)
            guard File.exists(path) else {
                let silentThrough = expectedAtHead.map { $0 &+ 1 } ?? Self.unknownHeight
                let header = VoteLogFormat.Header(
                    genesis: genesis, validator: validator, silentThrough: silentThrough)
                let contents = VoteLogFormat.Contents(end: VoteLogFormat.headerBytes)
                let file = try write(header.bytes, beside: path)
                try File.rename(file.path, to: path)
                try File.syncDirectory(of: path)
                let log = VoteLog(
                    path: path, header: header, lock: lock, file: file, contents: contents, stamp: stamp,
                    isVerified: true, patience: patience)
                try log.renewStamp()
                log.syncCount = Self.syncsOfReplacing
                return Opening(
                    log: log, presence: expectedAtHead == nil ? .fresh : .missingButExpected, records: [],
                    bytesCut: 0)
            }
            return try openExisting(
                path: path, genesis: genesis, validator: validator, wasRolledBack: wasRolledBack, lock: lock,
                stamp: stamp, fitsChain: fitsChain, patience: patience)
        } catch {
            throw VoteLogError(any: error)
        }
    }

    private static func openExisting(
        path: String, genesis: Hash32, validator: Address, wasRolledBack: Bool, lock: File, stamp: VoteLogStamp,
        fitsChain: (Hash32, Height?) -> Bool, patience: DiskPatience<VoteLogError>?
    ) throws -> Opening {
        let file = try File(path, .existing)
        let found = try file.byteCount()
        guard found <= fileBytesMax + recordBytesMax else {
            throw VoteLogError.full(path: path, bytesMax: fileBytesMax)
        }
        let bytes = try file.read(count: found, at: 0)
        guard bytes.starts(with: VoteLogFormat.mark.bytes) else {
            throw VoteLogFormat.mark.isOutdated(by: bytes)
                ? VoteLogError.newerVersion(path: path) : VoteLogError.notAVoteLog(path: path)
        }
        guard let header = VoteLogFormat.Header(Bytes(bytes.prefix(VoteLogFormat.headerBytes))) else {
            throw VoteLogError.damaged(path: path, offset: 0, reason: "the header has a wrong checksum")
        }
        guard header.genesis == genesis || wasRolledBack, header.validator == validator else {
            throw VoteLogError.otherOwner(
                path: path, expected: "chain \(genesis.short) validator \(validator)",
                found: "chain \(header.genesis.short) validator \(header.validator)")
        }
        let contents = try read(bytes, path: path)
        let isVerified: Bool = try stamp.matches(file) && fitsChain(header.genesis, contents.records.first?.height)
        if !isVerified { try stamp.erase() }
        let log = VoteLog(
            path: path, header: header, lock: lock, file: file, contents: contents, stamp: stamp,
            isVerified: isVerified, patience: patience)
        guard header.genesis == genesis else {
            try log.begin(era: genesis)
            return Opening(log: log, presence: .existing, records: [], bytesCut: 0)
        }
        if found > contents.end {
            try file.truncate(to: contents.end)
            try file.sync()
            log.syncCount += 1
        }
        try log.renewStamp()
        return Opening(
            log: log, presence: .existing, records: contents.records, bytesCut: found - contents.end)
    }

    private static func read(_ bytes: Bytes, path: String) throws(VoteLogError) -> VoteLogFormat.Contents {
        do throws(VoteLogFormat.Damage) {
            return try VoteLogFormat.read(bytes)
        } catch {
            throw .damaged(path: path, offset: error.offset, reason: error.reason)
        }
    }

    // MARK: Writing

    /// Adds `records` and returns when they are on the medium: one write and one sync, however many they are.
    ///
    /// After an error none of them may be sent, and they may be added again.
    public func append(_ records: [Record]) throws(VoteLogError) {
        guard !records.isEmpty else { return }
        var bytes = Bytes()
        for record in records {
            guard record.payload.count <= Self.recordBytesMax else {
                throw .recordTooLarge(bytes: record.payload.count, bytesMax: Self.recordBytesMax)
            }
            VoteLogFormat.encode(record, into: &bytes)
        }
        try patience.insist { () throws(VoteLogError) in
            if isInDoubt { try rewrite { _, _ in false } }
            guard byteCount + bytes.count <= Self.fileBytesMax else {
                throw .full(path: path, bytesMax: Self.fileBytesMax)
            }
            do throws(FileError) { try write(bytes) } catch { throw VoteLogError(error) }
        }
        byteCount += bytes.count
        for record in records { count(record) }
    }

    private func write(_ bytes: Bytes) throws(FileError) {
        do throws(FileError) {
            try file.write(bytes, at: byteCount)
        } catch {
            // Whatever part was written goes; if even that fails, the tail is unknown.
            do { try file.truncate(to: byteCount) } catch { isInDoubt = true }
            throw error
        }
        syncCount += 1
        // After a failed sync the system may have dropped the bytes and forgotten that they were dirty: another sync
        // of the same file would succeed and mean nothing.
        do throws(FileError) { try file.sync() } catch { throw doubted(error) }
        // After the sync, so that no loss of power leaves the stamp ahead of the log.
        do throws(FileError) { try renewStamp() } catch { throw doubted(error) }
    }

    private func renewStamp() throws(FileError) {
        if isVerified { try stamp.record(file) }
    }

    /// Notes that this file is not to be trusted behind `byteCount`: the next record goes into a new one.
    func doubted(_ error: FileError) -> FileError {
        isInDoubt = true
        return error
    }

    /// Lets go of records up to and with `height`, which must be finalised. Records above it stay.
    ///
    /// The file is rewritten only when enough of it can go (`rewriteBytesMin`). After an error all are still there, and
    /// it may be tried again.
    ///
    /// - Parameters:
    ///   - bulkyThrough: Records of `bulkyBytesMin` go up to this height too, whose block must be on the medium.
    ///   - anyway: Rewrites even if little is freed.
    public func discard(through height: Height, bulkyThrough: Height = 0, anyway: Bool = false) throws(VoteLogError) {
        guard byteCount >= Self.rewriteBytesMin || anyway else { return }
        func goes(_ own: Height, _ bytes: Int) -> Bool {
            own <= height || (own <= bulkyThrough && bytes >= Self.bulkyBytesMin)
        }
        let freed = sizes.lazy.filter(goes).reduce(0) { $0 + VoteLogFormat.recordHeaderBytes + $1.payloadBytes }
        guard freed >= Self.rewriteBytesMin || (anyway && freed > 0) else { return }
        try rewrite(without: goes)
    }

    /// Goes on in a new file that has all records but those that go.
    private func rewrite(without goes: (Height, _ payloadBytes: Int) -> Bool) throws(VoteLogError) {
        try replace(header, storedRecords().filter { !goes($0.height, $0.payload.count) })
        // Under load this happens every few seconds, so a loss of power would mostly find the stamp of an earlier file.
        do throws(FileError) { try stamp.sync() } catch { throw VoteLogError(error) }
    }

    private func storedRecords() throws(VoteLogError) -> [Record] {
        let bytes: Bytes
        do { bytes = try file.read(count: byteCount, at: 0) } catch { throw VoteLogError(error) }
        let contents = try Self.read(bytes, path: path)
        guard contents.end == byteCount else {
            throw .damaged(path: path, offset: contents.end, reason: "records that had been synced to disk are missing")
        }
        return contents.records
    }

    /// Goes on in a new file with `header` and `kept`.
    ///
    /// It is synced, renamed over the old one, and the directory synced, before anything is appended to it. A crash at
    /// any moment leaves the old file or the new one.
    private func replace(_ header: VoteLogFormat.Header, _ kept: [Record]) throws(VoteLogError) {
        var bytes = header.bytes
        for record in kept { VoteLogFormat.encode(record, into: &bytes) }
        do throws(FileError) {
            let next = try Self.write(bytes, beside: path)
            try File.rename(next.path, to: path)
            // Until the directory is synced, which of the two files comes back after a crash is not known.
            isInDoubt = true
            if isVerified { try stamp.record(next) }
            try File.syncDirectory(of: path)
            isInDoubt = false
            (self.header, file) = (header, next)
            syncCount += Self.syncsOfReplacing
            byteCount = bytes.count
            sizes = []
            for record in kept { count(record) }
        } catch {
            throw VoteLogError(error)
        }
    }

    /// Adds what is known again of lost votes to the records: from here on the log is whole.
    ///
    /// A crash at any moment leaves a log that is silent or unverified, or the whole one.
    public func restart(with records: [Record]) throws(VoteLogError) {
        var whole = header
        whole.silentThrough = 0
        try patience.insist { () throws(VoteLogError) in try replace(whole, storedRecords() + records) }
        try vouch()
    }

    /// Declares that the validator has signed nothing since this file was written.
    public func vouch() throws(VoteLogError) {
        guard !isVerified else { return }
        isVerified = true
        try patience.insist { () throws(VoteLogError) in
            do throws(FileError) { try renewStamp() } catch { throw VoteLogError(error) }
        }
    }

    /// The chain goes on in another era, in which nothing was signed yet: unless votes are lost, for then this may not be
    /// the first time that this validator hears of it.
    ///
    /// - Parameter identity: What votes are signed for from here on.
    public func begin(era identity: Hash32) throws(VoteLogError) {
        let header = VoteLogFormat.Header(
            genesis: identity, validator: header.validator,
            silentThrough: silentThrough == nil ? 0 : Self.unknownHeight)
        try patience.insist { () throws(VoteLogError) in
            guard file.isTemporary, !isInDoubt else { return try replace(header, []) }
            do throws(FileError) { try overwrite(with: header) } catch { throw VoteLogError(doubted(error)) }
        }
    }

    /// Costs a tenth of `replace`, but a loss of power may tear the header. A crash between the two steps leaves an empty log
    /// of the old era, which the chain has left already.
    private func overwrite(with header: VoteLogFormat.Header) throws(FileError) {
        try file.truncate(to: VoteLogFormat.headerBytes)
        (byteCount, sizes) = (VoteLogFormat.headerBytes, [])
        try file.write(header.bytes, at: 0)
        self.header = header
        try renewStamp()
    }

    /// Remembers that lost records may be as high as `height`.
    ///
    /// A crash at any moment leaves the log as it was or as it shall be.
    public func keepSilent(through height: Height) throws(VoteLogError) {
        // An unverified log asks again at each start.
        guard isVerified else { return }
        var silent = header
        silent.silentThrough = height
        try patience.insist { () throws(VoteLogError) in try replace(silent, storedRecords()) }
    }

    private static let syncsOfReplacing = 2

    /// A synced file with `bytes` next to `path`, to be renamed over it.
    private static func write(_ bytes: Bytes, beside path: String) throws(FileError) -> File {
        let file = try File(path + ".new", .empty)
        try file.write(bytes, at: 0)
        try file.sync()
        return file
    }
}
