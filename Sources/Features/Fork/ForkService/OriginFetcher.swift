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
    private typealias Failure = (unit: [OriginField], error: ProviderError)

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
        let isStrict: Bool = (try? cache.value(PinnedBlock.zeroSlotRecord)) != nil
        self.client = { () throws(OriginUnavailable) in try client()?.pinned(to: pin, refusesBareSlots: isStrict) }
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
        for field in Self.units(of: key)[0] {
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

    /// The fields of a unit are fetched together, and cached all or not at all.
    private static func units(of key: OriginKey) -> [[OriginField]] {
        switch key {
        case .account(let address): [[.balance(address), .nonce(address), .code(address)]]
        case .slot(let address, let slot): [[.slot(address, slot)]]
        case .blockHash(let number): [[.blockHash(number)]]
        // The account shows whether null is a valid answer.
        case .keyWord(let address, _): units(of: .account(address)) + [[.accountKey(address)]]
        }
    }

    private func cachedCount(of unit: [OriginField]) throws(OriginUnavailable) -> Int {
        try unit.count { field throws(OriginUnavailable) in try cache.value(field.name) != nil }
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
        var (seen, units): (Set<OriginField>, [[OriginField]]) = ([], [])
        for unit in keys.flatMap(Self.units) where seen.insert(unit[0]).inserted {
            if try cachedCount(of: unit) < unit.count { units.append(unit) }
        }
        guard !units.isEmpty else { return }
        let known: Bool? = client.settings.readsByNumber ? false : takesHashes.withLock { $0 }
        let isTrial: Bool = known == nil && units.contains { $0[0].isState }
        var failures: [Failure] = try await download(
            units, from: client, byHash: known ?? true, retries: isTrial ? 0 : nil)
        if isTrial, failures.isEmpty {
            takesHashes.withLock { $0 = true }
        } else if isTrial {
            let isRefused: Bool = failures.count { [.unsupported, .unknown].contains($0.error.cause) } == units.count
            failures = try await download(failures.map(\.unit), from: client, byHash: false)
            if isRefused, failures.isEmpty { takesHashes.withLock { $0 = false } }
        }
        guard let (unit, error) = failures.first else { return }
        let advice: String =
            switch (unit[0], error.cause) {
            case (.accountKey, .unsupported): ". \(PinnedBlock.kaiaAdvice)"
            case (.blockHash, _): ""
            case (_, .unknown), (_, .lagging):
                ". If the origin has pruned this state, use an archive node, or fork a later block"
            default: ""
            }
        throw OriginUnavailable("\(client.failure(unit[0].text, error))\(advice)")
    }

    /// Caches the units that come whole, and returns the errors of the others.
    private func download(_ units: [[OriginField]], from client: OriginClient, byHash: Bool, retries: Int? = nil)
        async throws(OriginUnavailable) -> [Failure]
    {
        let requests: [RawRequest] = units.joined().map { $0.request(at: pin, byHash: byHash) }
        var outcomes: ArraySlice<OriginClient.Outcome> = ArraySlice(
            byHash && units.allSatisfy { $0[0].isState }
                ? await client.ask(requests, retries: retries) : try await askByNumber(requests, client))
        var (records, repairs): ([SharedRecords.Record], [SharedRecords.Record]) = ([], [])
        var (failures, keyless): ([Failure], [Address]) = ([], [])
        for unit in units {
            let own: [OriginClient.Outcome] = unit.map { _ in outcomes.removeFirst() }
            if case .accountKey(let address) = unit[0], case .success(.null) = own[0] {
                keyless.append(address)
                continue
            }
            switch Result(catching: { () throws(ProviderError) in try Self.records(of: unit, own) }) {
            case .failure(let error): failures.append((unit, error))
            // Earlier releases have cached parts of accounts, which may be wrong.
            case .success(let found):
                if try (1..<unit.count).contains(cachedCount(of: unit)) { repairs += found } else { records += found }
            }
        }
        try cache.add(records)
        try cache.add(repairs, replaces: true)
        for address in keyless {
            let field: OriginField = .accountKey(address)
            if let key = try impliedKey(of: address) {
                try cache.add([(field.name, key.encoding)])
            } else {
                failures.append(([field], ProviderError(.temporary, "the result is null, but the account exists")))
            }
        }
        return failures
    }

    private static func records(of unit: [OriginField], _ outcomes: [OriginClient.Outcome]) throws(ProviderError)
        -> [SharedRecords.Record]
    {
        var records: [SharedRecords.Record] = []
        for (field, outcome) in zip(unit, outcomes) {
            let result: JSONValue = try outcome.get()
            guard let value = field.value(in: result) else {
                throw ProviderError(
                    result.isNull ? .lagging : .temporary, "the result is no such value, but \(result.kind)")
            }
            guard case .code = field else {
                records.append((field.name, value))
                continue
            }
            let hash: Hash32 = keccak256(value)
            records += [(field.name, hash.bytes)] + (value.isEmpty ? [] : [(name(ofCode: hash), value)])
        }
        return records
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
    func askByNumber(_ requests: [RawRequest], _ client: OriginClient)
        async throws(OriginUnavailable) -> [OriginClient.Outcome]
    {
        var outcomes: [OriginClient.Outcome] = await client.ask(requests + [EthAPI.block(.height(pin.number)).raw])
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
