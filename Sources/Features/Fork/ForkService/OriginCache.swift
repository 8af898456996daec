package import Chain
import ChainClient
package import Configuration
import Crypto
import Platform
import Primitives
import Storage
import Synchronization
package import Validation

/// The origin's answers about one pinned block, in a file that all nodes and parallel runs share.
package final class OriginCache: Sendable {
    package let path: String
    let locks: String
    private let block: Hash32
    private let records: Mutex<SharedRecords>
    /// The user's file, which records a development node's values for offline runs. Cheat codes may have outdated it.
    private let recording: OriginCache?

    /// Where a fork keeps its cache.
    struct Place {
        private let file: String?
        private let directory: String
        /// The directory for a development node's values.
        private let own: String?
        /// Whether it is the cache that all forks use by default.
        let isShared: Bool

        /// - Parameter network: The network's directory.
        init(_ settings: ForkSettings, network: String) {
            let own: String? = settings.developmentCache.map {
                "\(network)/\(ForkSettings.developmentCachesName)/\($0.hex)"
            }
            let isLocal: Bool = settings.cacheDirectory == "" && own == nil
            file = settings.cacheFile ?? (isLocal ? "\(network)/\(ForkSettings.cacheName)" : nil)
            // Runs that share a named file do not share locks. They may fetch a value twice, and keep the first.
            directory = file != nil ? network : own ?? settings.cacheDirectory ?? OriginCache.usualDirectory
            (isShared, self.own) = (file == nil && own == nil, own)
        }

        /// Whether the user has chosen the file, so that it needs no URL to say which chain is meant.
        var isOneFile: Bool { file != nil }

        func open(chainID: UInt64, block: Hash32) throws(OriginUnavailable) -> OriginCache {
            let name: String = "\(chainID)-\(block.hex)"
            let cache: OriginCache = try open(named: name, block)
            guard let own, isOneFile else { return cache }
            return try OriginCache("\(own)/\(name).sqlite", of: block, in: own, isOneFile: false, recording: cache)
        }

        /// It says which block a URL and a number have meant.
        func openIndex() throws(OriginUnavailable) -> OriginCache { try open(named: "index", .zero) }

        private func open(named name: String, _ block: Hash32) throws(OriginUnavailable) -> OriginCache {
            try OriginCache(file ?? "\(directory)/\(name).sqlite", of: block, in: directory, isOneFile: isOneFile)
        }
    }

    /// `$FIRETOWER_CACHE`, or else firetower in the user's cache directory.
    package static var usualDirectory: String {
        func variable(_ name: String) -> String? {
            ProcessInfo.processInfo.environment[name].flatMap { $0.isEmpty ? nil : $0 }
        }
        let base: String = variable("XDG_CACHE_HOME") ?? "\(variable("HOME") ?? URL.homeDirectory.path)/.cache"
        return variable("FIRETOWER_CACHE") ?? "\(base)/firetower"
    }

    private init(_ path: String, of block: Hash32, in directory: String, isOneFile: Bool, recording: OriginCache? = nil)
        throws(OriginUnavailable)
    {
        (self.path, self.block, locks, self.recording) = (path, block, "\(directory)/.fork-locks", recording)
        do {
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            records = Mutex(try SharedRecords(path: path, locks: locks, isOneFile: isOneFile))
        } catch {
            throw Self.failure(error, path)
        }
    }

    /// The cache of the fork in the directory `network`, with the values that a restored snapshot has brought.
    package static func open(of origin: Origin, network: String) throws(OriginUnavailable) -> OriginCache {
        let cache: OriginCache = try Place(ForkSettings(network: network), network: network)
            .open(chainID: origin.chainID, block: origin.pin.hash)
        let restored: String = "\(network)/\(ForkSettings.cacheName)"
        if restored != cache.path, FileManager.default.fileExists(atPath: restored) {
            _ = try OriginCache(restored, of: origin.pin.hash, in: network, isOneFile: true).copy(to: cache)
        }
        return cache
    }

    private static func failure(_ error: any Error, _ path: String) -> OriginUnavailable {
        switch error as? StorageError {
        case .notAChain: OriginUnavailable("\(path) is not the cache of a fork; it was not changed")
        case .corrupted: OriginUnavailable("the cache \(path) is damaged: delete it, and its values are fetched again")
        default: OriginUnavailable("cannot use the cache \(path): \(error.readableDescription)")
        }
    }

    private func access<Value: Sendable>(_ body: (SharedRecords) throws(StorageError) -> Value)
        throws(OriginUnavailable) -> Value
    {
        do throws(StorageError) {
            return try records.withLock { records throws(StorageError) in try body(records) }
        } catch { throw Self.failure(error, path) }
    }

    func value(_ name: String) throws(OriginUnavailable) -> Bytes? {
        try access { records throws(StorageError) in try records.value(for: name, of: block) }
    }

    func add(_ values: [SharedRecords.Record], replaces: Bool = false) throws(OriginUnavailable) {
        guard !values.isEmpty else { return }
        try recording?.add(values, replaces: true)
        try access { records throws(StorageError) in try records.add(values, of: block, replaces: replaces) }
    }

    /// The number of entries, if the file has only this block.
    package func count() throws(OriginUnavailable) -> UInt64 {
        try access { records throws(StorageError) in try records.additions() }
    }

    /// Nil while another thread or process fetches a value with the same lock.
    func claim(_ lock: Int) throws(OriginUnavailable) -> SharedRecords.Claim? {
        do { return try SharedRecords.claim(lock, in: locks) } catch { throw Self.failure(error, path) }
    }

    /// The same in all processes, unlike `hashValue`.
    static func lock(for name: String) -> Int { Int(keccak256(Bytes(name.utf8)).bytes[0]) % SharedRecords.claimsMax }

    private func copy(to other: OriginCache) throws(OriginUnavailable) -> Int {
        try access { records throws(StorageError) in
            try records.copy(block, to: SharedRecords(path: other.path, locks: other.locks, isOneFile: true))
        }
    }

    /// Adds its values to the file, which `--fork-cache` can then use without a URL.
    ///
    /// - Returns: Their number.
    package func export(of origin: Origin, to file: String, network: String) throws(OriginUnavailable) -> Int {
        var settings: ForkSettings = ForkSettings()
        settings.cacheFile = file
        let place: Place = Place(settings, network: network)
        let target: OriginCache = try place.open(chainID: origin.chainID, block: block)
        let isSame: Bool = FileManager.default.contentsEqual(atPath: path, andPath: file)
        let count: Int = isSame ? Int(try self.count()) : try copy(to: target)
        try PinIndex(place, url: nil).remember(chainID: origin.chainID, origin.pin, asked: nil)
        return count
    }
}

extension ForkSettings {
    /// Those of the fork in this directory. A snapshot has none, so that a copy of it is offline with its own cache.
    package init(network: String) throws(OriginUnavailable) {
        let file: String = "\(network)/\(Self.fileName)"
        guard FileManager.default.fileExists(atPath: file) else {
            self.init()
            (isOffline, cacheDirectory) = (true, "")
            return
        }
        do { try self.init(file: file) } catch { throw OriginUnavailable(error.readableDescription) }
    }
}

/// Finds a pinned block without asking the origin. It knows a URL only by its hash.
struct PinIndex {
    private let cache: OriginCache
    private let prefixes: [String]

    init(_ place: OriginCache.Place, url: String?) throws(OriginUnavailable) {
        cache = try place.openIndex()
        prefixes = (url.map { [keccak256(Bytes($0.utf8)).hex] } ?? []) + (place.isOneFile ? ["any"] : [])
    }

    private func keys(_ asked: Int64?) -> [String] { prefixes.map { "\($0) \(asked.map(String.init) ?? "latest")" } }

    /// - Parameter asked: The block number as the user gave it.
    func remember(chainID: UInt64, _ pin: Origin.Pin, asked: Int64?) throws(OriginUnavailable) {
        let value: Bytes = UInt256(chainID).hash.bytes + pin.hash.bytes
        try cache.add((keys(asked) + keys(Int64(pin.number)) + keys(nil)).map { ($0, value) }, replaces: true)
    }

    /// Without a number, the block that was pinned last.
    func find(_ asked: Int64?) throws(OriginUnavailable) -> (chainID: UInt64, block: Hash32)? {
        for key in keys(asked) {
            guard let value = try cache.value(key), value.count == 64,
                let chainID = UInt256(bigEndian: value[..<32]).asUInt64
            else { continue }
            return (chainID, Hash32(value[32...]))
        }
        return nil
    }
}
