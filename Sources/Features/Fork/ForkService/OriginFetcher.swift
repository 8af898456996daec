import Chain
import ChainClient
import Configuration
import Crypto
import EVM
import JSON
import NodeAPI
import Primitives
import Providers
import Storage
import Synchronization
import Validation
import Waiting

/// Fills the cache of one pinned block. Of all processes that need a value, one fetches it and the others wait.
final class OriginFetcher: Sendable {
    let pin: Origin.Pin
    let cache: OriginCache
    /// Nil while the fork is offline.
    let client: @Sendable () throws(OriginUnavailable) -> OriginClient?
    /// Whether retries have not brought the blocks before the pinned one, so that `OriginLagCheck` stops waiting for them.
    let lacksRecentBlocks: Mutex<Bool> = Mutex(false)
    /// Until then, unconfirmed results come from the cache, because the origin has failed to repeat one.
    let refreshResumes: Mutex<ContinuousClock.Instant> = Mutex(.now)
    /// Nil until the origin has answered in one way or the other.
    private let takesHashes: Mutex<Bool?> = Mutex(nil)

    /// After this long, a value is fetched although another process has claimed it. That one may be paused.
    private static let claimTimeout: Duration = .seconds(10)
    private static let claimInterval: Duration = .milliseconds(2)

    init(
        _ pin: Origin.Pin, cache: OriginCache, client: @escaping @Sendable () throws(OriginUnavailable) -> OriginClient?
    ) {
        (self.pin, self.cache) = (pin, cache)
        self.client = { () throws(OriginUnavailable) in try client()?.pinned(to: pin) }
    }

    // MARK: The cache

    /// Nil unless all of it is cached.
    func cached(_ key: OriginKey) throws(OriginUnavailable) -> OriginValue? {
        if case .keyWord(let address, let index) = key {
            guard let encoding = try cache.value(OriginField.accountKey(address).name) else { return nil }
            guard let found = try? KlaytnKey(encoding: encoding) else { throw damage }
            return OriginValue(word: StoredKey(found)[Int(index)])
        }
        var words: [UInt256] = []
        for field in Self.fields(of: key) {
            guard let bytes = try cache.value(field.name) else { return nil }
            guard bytes.count == 32 else { throw damage }
            words.append(UInt256(bigEndian: bytes))
        }
        guard case .account = key else { return OriginValue(word: words[0]) }
        return OriginValue(Account(nonce: words[1].truncatedToUInt64, balance: words[0], codeHash: words[2].hash))
    }

    func cachedCode(_ hash: Hash32) throws(OriginUnavailable) -> Bytes? {
        guard let code = try cache.value(Self.name(ofCode: hash)) else { return nil }
        guard keccak256(code) == hash else { throw damage }
        return code
    }

    private var damage: OriginUnavailable { OriginUnavailable("the cache \(cache.path) is damaged: delete it") }

    private static func name(ofCode hash: Hash32) -> String { "bytecode \(hash.hex)" }

    private static func fields(of key: OriginKey) -> [OriginField] {
        switch key {
        case .account(let address): [.balance(address), .nonce(address), .code(address)]
        case .slot(let address, let slot): [.slot(address, slot)]
        case .blockHash(let number): [.blockHash(number)]
        // The account shows whether null is a valid answer.
        case .keyWord(let address, _): fields(of: .account(address)) + [.accountKey(address)]
        }
    }

    private func missing(_ keys: [OriginKey]) throws(OriginUnavailable) -> [OriginKey] {
        var found: [OriginKey] = []
        for key in keys where try cached(key) == nil { found.append(key) }
        return found
    }

    // MARK: Fetching

    /// Returns when all of them are cached.
    func fetch(_ keys: [OriginKey]) async throws(OriginUnavailable) {
        let poll: Poll = Poll(every: Self.claimInterval, atMost: Self.claimTimeout)
        var (wanted, ignoresClaims): ([OriginKey], Bool) = (try missing(keys), false)
        while let first = wanted.first {
            guard let client = try client() else { throw offline("\(first)") }
            var claims: [Int: SharedRecords.Claim] = [:]
            for lock in Set(wanted.map { OriginCache.lock(for: $0.description) }) {
                claims[lock] = try cache.claim(lock)
            }
            let own: [OriginKey] = wanted.filter {
                ignoresClaims || claims[OriginCache.lock(for: $0.description)] != nil
            }
            // The process that held a claim may have just fetched its value.
            try await download(try missing(own), from: client)
            claims.removeAll()
            if own.isEmpty { ignoresClaims = await !poll.next() }
            guard !Task.isCancelled else { throw OriginUnavailable("fetching \(first) was cancelled") }
            wanted = try missing(wanted)
        }
    }

    func offline(_ subject: String) -> OriginUnavailable {
        OriginUnavailable("the fork is offline, and its cache lacks \(subject) as of block \(pin.number)")
    }

    private func download(_ keys: [OriginKey], from client: OriginClient) async throws(OriginUnavailable) {
        var seen: Set<OriginField> = []
        var fields: [OriginField] = []
        for field in keys.flatMap(Self.fields) where seen.insert(field).inserted {
            if try cache.value(field.name) == nil { fields.append(field) }
        }
        guard !fields.isEmpty else { return }
        let known: Bool? = client.settings.readsByNumber ? false : takesHashes.withLock { $0 }
        var failures: [(field: OriginField, error: ProviderError)] = try await download(
            fields, from: client, byHash: known ?? true)
        if known == nil, fields.contains(where: \.isState) {
            let isRefused: Bool = failures.allSatisfy { [.unsupported, .other].contains($0.error.cause) }
            if failures.count == fields.count, isRefused {
                failures = try await download(fields, from: client, byHash: false)
                if failures.isEmpty { takesHashes.withLock { $0 = false } }
            } else if failures.isEmpty {
                takesHashes.withLock { $0 = true }
            }
        }
        guard let (field, error) = failures.first else { return }
        let failure: OriginUnavailable = client.failure(field.text, error)
        guard case .accountKey = field, error.cause == .unsupported else { throw failure }
        throw OriginUnavailable("\(failure). \(PinnedBlock.kaiaAdvice)")
    }

    /// Caches the values that come, and returns the errors of the others.
    private func download(_ fields: [OriginField], from client: OriginClient, byHash: Bool)
        async throws(OriginUnavailable) -> [(field: OriginField, error: ProviderError)]
    {
        let requests: [RawRequest] = fields.map { $0.request(at: pin, byHash: byHash) }
        let outcomes: [OriginClient.Outcome] =
            byHash && fields.allSatisfy(\.isState)
            ? await client.ask(requests) : try await askByNumber(requests, client)
        var (records, failures): ([SharedRecords.Record], [(field: OriginField, error: ProviderError)]) = ([], [])
        var keyless: [Address] = []
        for (field, outcome) in zip(fields, outcomes) {
            if case .accountKey(let address) = field, case .success(.null) = outcome {
                keyless.append(address)
                continue
            }
            switch outcome.map({ ($0, field.value(in: $0)) }) {
            case .failure(let error): failures.append((field, error))
            case .success((let result, nil)):
                failures.append((field, ProviderError(.temporary, "the result is no such value, but \(result.kind)")))
            case .success((_, let value?)):
                guard case .code = field else {
                    records.append((field.name, value))
                    continue
                }
                let hash: Hash32 = keccak256(value)
                records += [(field.name, hash.bytes)] + (value.isEmpty ? [] : [(Self.name(ofCode: hash), value)])
            }
        }
        try cache.add(records)
        for address in keyless {
            let field: OriginField = .accountKey(address)
            if let key = try impliedKey(of: address) {
                try cache.add([(field.name, key.encoding)])
            } else {
                failures.append((field, ProviderError(.temporary, "the result is null, but the account exists")))
            }
        }
        return failures
    }

    /// The key of an account for which the origin names none. Nil unless the account does not exist or is a contract,
    /// because any other may have replaced its key.
    private func impliedKey(of address: Address) throws(OriginUnavailable) -> KlaytnKey? {
        guard let account = try cached(.account(address))?.account else { return nil }
        if account.isEmpty { return .legacy }
        guard let code = try cachedCode(account.codeHash), !isDelegation(code) else { return nil }
        return .fail
    }

    /// A number means another block after a reorganization. So the answers count only if the origin still has the pin.
    func askByNumber(_ requests: [RawRequest], _ client: OriginClient, otherErrorsAreFinal: Bool = false)
        async throws(OriginUnavailable) -> [OriginClient.Outcome]
    {
        var outcomes: [OriginClient.Outcome] = await client.ask(
            requests + [EthAPI.block(.height(pin.number)).raw], otherErrorsAreFinal: otherErrorsAreFinal)
        switch outcomes.removeLast() {
        case .failure(let error): throw client.failure("block \(pin.number)", error)
        case .success(let block): try requirePin(block, at: client)
        }
        return outcomes
    }

    func requirePin(_ block: JSONValue, at client: OriginClient) throws(OriginUnavailable) {
        guard block["hash"]?.word?.hash != pin.hash else { return }
        let cause: String =
            block.isNull
            ? "behind that block. Wait until it has caught up, or use another URL. If it was reset, fork it again"
            : "another chain, or has reorganized. Fork it again"
        throw OriginUnavailable(
            "the origin \(client.address) does not have the pinned block \(pin.number) (\(pin.hash.short)): it is "
                + cause)
    }
}
