import Chain
import Configuration
import JSON
import NodeAPI
import Primitives
import Validation

/// The origin's block that a fork continues from, and what the origin has said of itself.
struct PinnedBlock: Sendable {
    let chainID: UInt64
    /// Empty if the origin does not say.
    let clientVersion: String
    /// As the origin gave it. Its hash is not recomputed, because other chains have other headers.
    let fields: JSONValue
    let pin: Origin.Pin
    /// In Unix seconds.
    let timestamp: UInt64
    var development: DevelopmentOrigin = .init()
    /// The next block, if the fork replays it.
    var replayed: JSONValue?

    var isAnvil: Bool { clientVersion.hasPrefix("anvil") }
    var isDevelopmentNode: Bool {
        development.instance != nil
            || ["anvil", "hardhat", "ganache", "firetower"].contains { clientVersion.lowercased().contains($0) }
    }

    /// A cache has this record if the origin returns a number for an empty storage slot.
    static let zeroSlotRecord: String = "zero slot"

    private static let versionMethod: MethodDeclaration<Void, String> = .init(
        EthMethod.web3_clientVersion, "Returns the name and version of the origin's software.", result: "text", .string)

    private struct CacheRecord: JSONDocument {
        var chainID: UInt64 = 0
        var clientVersion: String = ""
        var block: JSONValue = .null
        var development: DevelopmentOrigin = .init()

        static let key: String = "pin"
        static let format: JSONFormat<Self> = .object("CachedPin", blank: .init()) { fields in
            fields.required("chainId", \.chainID, .quantity)
            fields.defaulted("client", \.clientVersion, .string)
            fields.required("block", \.block, .any)
            fields.optional("hardfork", \.development.hardfork, .keyword)
            fields.optional("unsupportedHardfork", \.development.unsupportedHardfork, .string)
            fields.optional("blobSchedule", \.development.blobSchedule, BlobSchedule.format)
            fields.optional("instance", \.development.instance, .hash)
        }
    }

    private init(chainID: UInt64, clientVersion: String, fields: JSONValue) throws(OriginUnavailable) {
        guard let number = fields["number"]?.word?.asUInt64, number <= Origin.numberMax,
            let hash = fields["hash"]?.word?.hash, let time = fields["timestamp"]?.word?.asUInt64
        else { throw OriginUnavailable("the origin's block has no valid number, hash or timestamp") }
        (self.chainID, self.clientVersion, self.fields) = (chainID, clientVersion, fields)
        pin = Origin.Pin(number: number, hash: hash)
        // GoQuorum's Raft counts nanoseconds.
        timestamp = time > Override.timestampMax ? time / 1_000_000_000 : time
    }

    /// Asks the origin, or finds the block in the cache.
    ///
    /// - Parameter settings: If the origin is a development node, they get the name of its cache.
    /// - Returns: Also a warning, if the origin should have been asked and could not be.
    static func find(_ settings: inout ForkSettings, network: String) async throws(OriginUnavailable) -> (
        block: PinnedBlock, fetcher: OriginFetcher, warning: String?
    ) {
        let client: OriginClient? = try OriginClient(settings)
        var place: OriginCache.Place = OriginCache.Place(settings, network: network)
        var cached: PinnedBlock?
        // Only a number always means the same block.
        if client == nil || settings.blockNumber ?? -1 >= 0,
            let found = try PinIndex(place, url: settings.url).find(settings.blockNumber)
        {
            cached = try read(from: place.open(chainID: found.chainID, block: found.block))
            // Caches that earlier releases have written may hold such entries.
            if place.isShared, cached?.isDevelopmentNode == true { cached = nil }
        }
        var (fetched, warning): (PinnedBlock?, String?) = (nil, nil)
        let mayBeStale: Bool = cached?.isDevelopmentNode == true && settings.developmentCache == nil
        if let client, cached == nil || mayBeStale || !settings.prefersCache {
            do throws(OriginUnavailable) {
                fetched = try await ask(client, for: settings.blockNumber, retries: cached == nil ? nil : 1)
            } catch {
                guard cached != nil else { throw error }
                warning = "\(error). The fork starts from its cache"
            }
        }
        guard let block = fetched ?? cached else {
            let which: String = settings.blockNumber.map { "block \($0)" } ?? "block"
            throw OriginUnavailable(
                "the fork is offline, and its cache has no \(which) of this origin: run it online once, "
                    + "with --fork-cache if the origin is a development node")
        }
        if let fetched {
            // A cheat code changes the node's state without a trace, so each fork starts with an empty cache.
            let name: Hash32 = UInt256(UInt64.random(in: 1 ... .max)).hash
            settings.developmentCache = fetched.isDevelopmentNode ? name : nil
            place = OriginCache.Place(settings, network: network)
        }
        let cache: OriginCache = try place.open(chainID: block.chainID, block: block.pin.hash)
        if client != nil {
            try block.write(to: cache)
            try PinIndex(place, url: settings.url).remember(
                chainID: block.chainID, block.pin, asked: settings.blockNumber)
        }
        if let client, !settings.readsAsEthereum, fetched != nil || (warning == nil && block.resemblesKaia) {
            try await block.detectAccountKeys(at: client.pinned(to: block.pin), recordingIn: cache)
        }
        if let client { try await fetched?.detectZeroSlots(at: client.pinned(to: block.pin), recordingIn: cache) }
        return (block, OriginFetcher(block.pin, cache: cache) { client }, warning)
    }

    /// Older versions of Ganache and Nethermind return "0x" for an empty slot. From other origins, that is a failure.
    private func detectZeroSlots(at client: OriginClient, recordingIn cache: OriginCache)
        async throws(OriginUnavailable)
    {
        guard try cache.value(Self.zeroSlotRecord) == nil else { return }
        let unused: OriginField = .slot(Address(lastBytesOf: pin.hash), 0)
        guard case .success(let result) = await client.askUnlessRefused(unused.request(at: pin, byHash: false)),
            result.word != nil
        else { return }
        try cache.add([(Self.zeroSlotRecord, [1])])
    }

    private static func ask(_ client: OriginClient, for asked: Int64?, retries: Int?) async throws(OriginUnavailable)
        -> PinnedBlock
    {
        var number: Height? = asked.flatMap { Height(exactly: $0) }
        async let version: OriginClient.Outcome = client.askUnlessRefused(Self.versionMethod().raw, retries: retries)
        let outcomes: [OriginClient.Outcome] = await client.ask(
            [EthAPI.chainID().raw, EthAPI.block(number.map(BlockReference.height) ?? .latest).raw], retries: retries)
        var (chain, fields): (JSONValue, JSONValue)
        do { (chain, fields) = (try outcomes[0].get(), try outcomes[1].get()) } catch {
            throw client.failure(number.map { "block \($0)" } ?? "the latest block", error)
        }
        if let asked, asked < 0, let latest = fields["number"]?.word?.asUInt64 {
            guard asked.magnitude <= latest else {
                throw OriginUnavailable(
                    "cannot go \(asked.magnitude) blocks back: the origin's latest block is \(latest)")
            }
            number = latest - asked.magnitude
            fields = try await client.block(.height(latest - asked.magnitude), retries: retries)
        }
        guard !fields.isNull else {
            let latest: UInt64? = try await client.block(.latest, retries: retries)["number"]?.word?.asUInt64
            throw OriginUnavailable(
                "Failed to get block: the origin \(client.address) has no block \(number ?? 0)"
                    + (latest.map { ": its latest is \($0)" } ?? ""))
        }
        guard let chainID = chain.word?.asUInt64, TestnetManifest.chainIDs.contains(chainID) else {
            throw OriginUnavailable("the origin \(client.address) has no valid chain id")
        }
        // It only serves to say what differs from the origin's rules, and many providers refuse it.
        let name: String? = if case .success(let text) = await version { text.string } else { nil }
        var block: PinnedBlock = try .init(chainID: chainID, clientVersion: name ?? "", fields: fields)
        guard number ?? block.pin.number == block.pin.number else {
            throw OriginUnavailable("the origin returned block \(block.pin.number) instead of \(number ?? 0)")
        }
        block.development = await .ask(client, isAnvil: block.isAnvil)
        return block
    }

    /// The block as it was when the cache was created.
    static func read(from cache: OriginCache) throws(OriginUnavailable) -> PinnedBlock? {
        // A damaged record counts as missing, so the origin is asked again.
        guard let json = try cache.value(CacheRecord.key).flatMap(JSONValue.init(encoded:)),
            let stored = try? CacheRecord(json: json)
        else { return nil }
        var block: PinnedBlock = try .init(
            chainID: stored.chainID, clientVersion: stored.clientVersion, fields: stored.block)
        block.development = stored.development
        return block
    }

    private func write(to cache: OriginCache) throws(OriginUnavailable) {
        let stored: CacheRecord = .init(
            chainID: chainID, clientVersion: clientVersion, block: fields, development: development)
        var records: [(key: String, value: Bytes)] = [
            (CacheRecord.key, stored.json.encoded),
            (OriginHistory.name(of: EthAPI.block(.hash(pin.hash)).raw), fields.encoded),
        ]
        if pin.number > 0, let parent = fields["parentHash"]?.word {
            records.append((OriginField.blockHash(pin.number - 1).name, parent.hash.bytes))
        }
        try cache.add(records)
    }
}
