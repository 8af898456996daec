import Chain
import ChainClient
package import Configuration
import Crypto
import Dispatch
import DropInService
import EthRPC
import Health
import JSON
package import Logging
package import NodeHost
import Platform
import Primitives
import RPCServer
import StateFiles
import Synchronization
package import Validation
import Waiting

/// Opens the origin of a node's fork.
package func connectOrigin(_ settings: NodeConfiguration, _ chain: ChainSpec, _ log: Logger) throws
    -> any OriginConnection
{
    guard let origin = chain.genesis.origin else { throw OriginUnavailable("the chain is no fork") }
    let archive: StateArchive? = try .open(for: chain.genesis, network: settings.networkDirectory)
    return try NodeOrigin(origin, under: archive.map(ArchivedValues.init), network: settings.networkDirectory, log: log)
}

/// The origin as one node reads it. Execution cannot wait asynchronously, so a read blocks its thread.
final class NodeOrigin: OriginConnection, Sendable {
    let pinned: Origin
    let pinnedRandao: Hash32?
    let fetcher: OriginFetcher
    fileprivate let signer: AccountKey
    private let loaded: ArchivedValues?
    private let clients: CurrentClient
    private let log: Logger
    private let values: Memo<OriginKey, OriginValue> = Memo(generationMax: 1 << 16)
    private let codes: Memo<Hash32, Bytes?> = Memo(generationMax: 1 << 10)
    private let state: Mutex<State> = Mutex(State())

    private struct State {
        var hasEnded: Bool = false
        var missCount: Int = 0
        /// The latest failure, until something is fetched again.
        var failure: (error: OriginUnavailable, at: ContinuousClock.Instant)?
        /// Why a block cannot be validated now.
        var blocked: OriginUnavailable?
        /// Until then, a proposer uses only what is cached.
        var proposerResumes: ContinuousClock.Instant = .now
        var progressDue: ContinuousClock.Instant = .now
    }

    /// Blocked threads may be those of Swift's shared pool, so fetching has its own.
    private static let executor: Workers = Workers(threads: 1)
    private static let proposerTimeout: Duration = .seconds(3)
    private static let proposerPause: Duration = .seconds(5)
    private static let validatorPause: Duration = .seconds(1)
    private static let progressInterval: Duration = .seconds(2)
    /// How long a failed fetch stays a health finding.
    private static let failureLifetime: Duration = .seconds(30)

    init(_ origin: Origin, under loaded: ArchivedValues?, network: String, log: Logger) throws {
        let file: String = "\(network)/\(ForkSettings.keyName)"
        let text: String = String(decoding: try SettingsFile.read(file), as: UTF8.self)
        signer = try AccountKey(try Hash32(hex: text.filter { !$0.isWhitespace }))
        guard signer.address == origin.signer else { throw OriginUnavailable("\(file) is the key of another fork") }
        let clients: CurrentClient = CurrentClient(network: network)
        (pinned, self.log, self.clients, self.loaded) = (origin, log, clients, loaded)
        fetcher = OriginFetcher(origin.pin, cache: try .open(of: origin, network: network), client: clients.client)
        pinnedRandao = try PinnedBlock.read(from: fetcher.cache).flatMap {
            randao(of: $0.fields, isKaia: origin.isKaia)
        }
    }

    var name: String { (try? clients.client())?.address.description ?? "offline" }

    // An unreadable cache is reported by the read that needs it.
    var fetchCount: UInt64 { (try? fetcher.cache.count()) ?? 0 }

    var missCount: Int { state.withLock { $0.missCount } }

    func source(for reader: OriginReader) -> any OriginSource { Source(origin: self, reader: reader) }

    func end() { state.withLock { $0.hasEnded = true } }

    func fetch(_ keys: [OriginKey]) throws(OriginUnavailable) {
        var missing: [OriginKey] = []
        for key in keys where try cached(key) == nil { missing.append(key) }
        try fetch(missing, as: .client)
    }

    func healthFinding(of node: String) -> HealthFinding? {
        let (blocked, failure) = state.withLock { ($0.blocked, $0.failure) }
        let advice: String =
            "Restore the origin, or set another URL with anvil_setRpcUrl or `firetower up --fork-url URL`."
        if let blocked {
            return HealthFinding(.forkBlocked, .critical, subject: node, "a block waits: \(blocked)", advice: advice)
        }
        guard let failure, .now < failure.at + Self.failureLifetime else { return nil }
        return HealthFinding(.originFailing, .warning, subject: node, failure.error.description, advice: advice)
    }

    // MARK: Reading

    private func cached(_ key: OriginKey) throws(OriginUnavailable) -> OriginValue? {
        if let known = values[key] { return known }
        if let found = try loaded?.value(of: key) { return values.value(for: key) { found } }
        guard let found = try fetcher.cached(key) else { return nil }
        return values.value(for: key) { found }
    }

    fileprivate func value(of key: OriginKey, as reader: OriginReader) throws(OriginUnavailable) -> OriginValue {
        try insisting(as: reader) { () throws(OriginUnavailable) in
            if let known = try cached(key) { return known }
            try fetch([key], as: reader)
            guard let found = try cached(key) else { throw OriginUnavailable("\(key) has vanished from the cache") }
            return found
        }
    }

    fileprivate func code(_ hash: Hash32, as reader: OriginReader) throws(OriginUnavailable) -> Bytes? {
        if case let known?? = codes[hash] { return known }
        let found: Bytes? = try insisting(as: reader) { () throws(OriginUnavailable) -> Bytes? in
            if let code = try loaded?.code(hash) { return code }
            return try fetcher.cachedCode(hash)
        }
        // An account with this code may be fetched later.
        return found == nil ? nil : codes.value(for: hash) { found }
    }

    /// A validator tries again until it succeeds or the node stops.
    private func insisting<Value>(as reader: OriginReader, _ read: () throws(OriginUnavailable) -> Value)
        throws(OriginUnavailable) -> Value
    {
        guard reader == .validator else { return try read() }
        var hasFailed: Bool = false
        defer { if hasFailed { state.withLock { $0.blocked = nil } } }
        while true {
            do { return try read() } catch {
                guard !isEnding else { throw error }
                if !hasFailed { log.error("a block waits for the origin: \(error)") }
                hasFailed = true
                state.withLock { $0.blocked = error }
                _ = try wait { await Poll(every: Self.validatorPause).next() }
            }
        }
    }

    private func fetch(_ keys: [OriginKey], as reader: OriginReader) throws(OriginUnavailable) {
        guard let first = keys.first else { return }
        try MissingValues.interrupt(lacking: keys)
        state.withLock { $0.missCount += 1 }
        if reader == .proposer, state.withLock({ .now < $0.proposerResumes }) {
            throw OriginUnavailable("\(first) is not cached, and the origin has just failed")
        }
        do throws(OriginUnavailable) {
            try wait(atMost: reader == .proposer ? Self.proposerTimeout : nil) {
                [fetcher] () throws(OriginUnavailable) in
                try await fetcher.fetch(keys)
            }
        } catch {
            guard !isEnding else { throw error }
            let isNew: Bool = state.withLock { state in
                defer { state.failure = (error, .now) }
                if reader == .proposer { state.proposerResumes = .now + Self.proposerPause }
                return state.failure?.error != error
            }
            if isNew { log.warning("\(error)") }
            throw error
        }
        let isDue: Bool = state.withLock { state in
            state.failure = nil
            guard .now >= state.progressDue else { return false }
            state.progressDue = .now + Self.progressInterval
            return true
        }
        if isDue { log.info("fetching from the origin \(name): \(fetchCount.grouped) values are cached") }
    }

    private var isEnding: Bool { Task.isCancelled || state.withLock { $0.hasEnded } }

    /// Blocks this thread for `work`, which continues after a timeout. Time limits of calls and blocks are paused.
    func wait<Value: Sendable>(
        atMost timeout: Duration? = nil, for work: @escaping @Sendable () async throws(OriginUnavailable) -> Value
    ) throws(OriginUnavailable) -> Value {
        let (outcome, start): (Outcome<Value>, ContinuousClock.Instant) = (Outcome(), .now)
        Task.detached(executorPreference: Self.executor) {
            let result: Result<Value, OriginUnavailable>
            do throws(OriginUnavailable) { result = .success(try await work()) } catch { result = .failure(error) }
            outcome.result.withLock { $0 = result }
            outcome.done.signal()
        }
        return try WorkClock.stopped { () throws(OriginUnavailable) in
            while true {
                _ = outcome.done.wait(timeout: .now() + .milliseconds(50))
                if let result = outcome.result.withLock({ $0 }) { return try result.get() }
                guard !isEnding else { throw OriginUnavailable("the wait for the origin was cancelled") }
                if let timeout, .now - start > timeout {
                    throw OriginUnavailable("the origin \(name) has not answered within \(timeout.text)")
                }
            }
        }
    }

    private final class Outcome<Value: Sendable>: Sendable {
        let result: Mutex<Result<Value, OriginUnavailable>?> = Mutex(nil)
        let done: DispatchSemaphore = DispatchSemaphore(value: 0)
    }
}

private struct Source: OriginSource {
    let origin: NodeOrigin
    let reader: OriginReader

    var signer: AccountKey { origin.signer }
    func value(of key: OriginKey) throws(OriginUnavailable) -> OriginValue { try origin.value(of: key, as: reader) }
    func code(_ hash: Hash32) throws(OriginUnavailable) -> Bytes? { try origin.code(hash, as: reader) }
}

/// A client for the URL that the network's file has now. Another node or a command may change it.
private final class CurrentClient: Sendable {
    private let network: String
    private let latest: Mutex<OriginClient?> = Mutex(nil)

    init(network: String) { self.network = network }

    @Sendable func client() throws(OriginUnavailable) -> OriginClient? {
        let settings: ForkSettings = try ForkSettings(network: network)
        if let known = latest.withLock({ $0 }), known.settings == settings { return known }
        let client: OriginClient? = try OriginClient(settings)
        latest.withLock { $0 = client }
        return client
    }
}

extension HealthFinding.Code {
    fileprivate static let forkBlocked: Self = Self("fork.blocked")
    fileprivate static let originFailing: Self = Self("fork.originFailing")
}
