import Chain
import Configuration
import EthJSON
import EthRPC
import JSON
import NodeAPI
import Primitives
import Validation

/// The transaction of `--fork-transaction-hash`. The fork pins the parent of its block.
struct TransactionPin {
    let parent: Origin.Pin
    private let hash: Hash32
    let block: JSONValue
    /// The transaction's own, followed by those of the earlier ones. A cache of an earlier release has only the first.
    private let receipts: [JSONValue]
    private let isFetched: Bool
    /// The transactions that do not follow from the block's JSON, by their position.
    private var decoded: [Int: Transaction] = [:]

    /// The type of an OP Stack deposit.
    private static let depositType: UInt256 = 0x7e
    /// The type of the transaction with which ArbOS begins each block. It only updates the state of ArbOS.
    private static let arbitrumInternalType: UInt256 = 0x6a

    private static func cacheKey(_ hash: Hash32) -> String { "transaction \(hash.hex)" }

    /// Asks the origin, or the cache if the fork is offline.
    init(_ hash: Hash32, _ settings: ForkSettings, network: String) async throws(OriginUnavailable) {
        let place: OriginCache.Place = .init(settings, network: network)
        let key: String = Self.cacheKey(hash)
        (self.hash, isFetched) = (hash, !settings.isOffline)
        if let client = try OriginClient(settings) {
            let receipt: JSONValue = try await client.requiredResult(of: EthAPI.receipt(hash).raw)
            guard let blockHash = receipt["blockHash"]?.word?.hash else {
                throw OriginUnavailable("no block of the origin \(client.address) contains transaction \(hash)")
            }
            block = try await client.requiredResult(of: EthAPI.blockByHash(blockHash, true).raw)
            let earlier: [Hash32] = (Self.transactions(of: block, upTo: hash) ?? []).dropLast().compactMap {
                $0["hash"]?.word?.hash
            }
            receipts = try await [receipt] + client.receipts(of: earlier)
        } else {
            var record: Bytes? = try place.openIndex().value(key)
            if record == nil, let last = try PinIndex(place, url: settings.url).find(nil) {
                record = try place.open(chainID: last.chainID, block: last.block).value(key)
            }
            guard let cached = record.flatMap(JSONValue.init(encoded:))?.array, cached.count >= 2 else {
                throw OriginUnavailable(
                    "the fork is offline, and its cache lacks transaction \(hash): run it online once")
            }
            (block, receipts) = (cached[0], Array(cached.dropFirst()))
        }
        guard let number = block["number"]?.word?.asUInt64, (1...Origin.numberMax).contains(number),
            let parentHash = block["parentHash"]?.word?.hash
        else { throw OriginUnavailable("the origin has returned no valid block for transaction \(hash)") }
        parent = Origin.Pin(number: number - 1, hash: parentHash)
    }

    /// - Parameter caches: The index, and the values of the pinned block, because `fork export` copies only those.
    func remember(in caches: [OriginCache]) throws(OriginUnavailable) {
        guard isFetched else { return }
        let record: Bytes = JSONValue.array([block] + receipts).encoded
        for cache in caches { try cache.add([(Self.cacheKey(hash), record)], replaces: true) }
    }

    /// The block's transactions up to and including this one. Nil if the block lacks it.
    private static func transactions(of block: JSONValue, upTo hash: Hash32) -> [JSONValue]? {
        let all: [JSONValue] = block["transactions"]?.array ?? []
        return all.firstIndex { $0["hash"]?.word?.hash == hash }.map { Array(all[...$0]) }
    }

    /// The `eth_` methods show Klaytn's types as legacy transactions, so only their encodings have all fields.
    mutating func fetchKlaytnTransactions(by fetcher: OriginFetcher) async throws(OriginUnavailable) {
        for (index, json) in (Self.transactions(of: block, upTo: hash) ?? []).enumerated()
        where json["type"]?.word ?? 0 == 0 && (try? Transaction(json: json)) == nil {
            // `prefix` reports a transaction without a hash.
            if let hash = json["hash"]?.word?.hash { decoded[index] = try await fetcher.kaiaTransaction(hash) }
        }
    }

    /// The block up to and including the transaction, and a warning for each one that is replayed as a copy.
    ///
    /// - Parameter manifest: That of the fork, with the pinned block's values. It gets the block's excess blob gas, and
    ///   the blob transactions that need no sidecar.
    func prefix(after origin: Origin, for manifest: inout TestnetManifest) throws(OriginUnavailable) -> (
        prefix: BlockPrefix, warnings: [String]
    ) {
        guard origin.pin == parent, let all = Self.transactions(of: block, upTo: hash)
        else { throw OriginUnavailable("the origin has reorganized the block of transaction \(hash): try again") }
        var (prefix, warnings): (BlockPrefix, [String]) = (.init(), [])
        if let excess = block["excessBlobGas"]?.word?.asUInt64 { manifest.continuation.originBlobs?.excess = excess }
        let blobs: BlobRules? = manifest.continuation.originBlobs == nil ? nil : manifest.blobRules
        for (index, json) in all.enumerated() {
            guard let original = json["hash"]?.word?.hash else {
                throw OriginUnavailable("transaction \(index) of the origin's block has no hash")
            }
            let (name, isDeposit): (String, Bool) = ("transaction \(original)", json["type"]?.word == Self.depositType)
            if json["type"]?.word == Self.arbitrumInternalType, original != hash {
                warnings.append("\(name) is not replayed, because it is internal to Arbitrum")
                continue
            }
            var transaction: Transaction
            do {
                transaction =
                    try isDeposit
                    ? copy(ofDeposit: json, onChain: manifest.chainID)
                    : decoded[index] ?? Transaction(json: json)
            } catch { throw OriginUnavailable("cannot replay \(name): \(error)") }
            var (content, change): (Transaction.Content, String) = (transaction.content, "with the fork's chain id")
            if isDeposit { change = "an unsigned copy of the deposit" }
            if content.kind == .blob, blobs?.accepts(transaction, after: prefix.transactions) != true {
                (content.kind, content.blobVersionedHashes, content.maxFeePerBlobGas) = (.dynamicFee, [], 0)
                change = "without its blobs"
            }
            content.chainID = content.chainID.map { _ in manifest.chainID }
            if content != transaction.content {
                guard let sender = json["from"]?.word else { throw OriginUnavailable("\(name) has no sender") }
                transaction =
                    try transaction.klaytn?.fields.claimed(onChain: manifest.chainID, name)
                    ?? .claimed(content, from: Address(truncating: sender))
            } else if content.kind == .blob {
                manifest.continuation.originBlobs?.replayed.append(transaction.hash)
            }
            if transaction.hash != original { warnings.append("\(name) is replayed as \(transaction.hash), \(change)") }
            var entry: BlockPrefix.Entry = .init(transaction, original: original)
            let receipt: JSONValue? = receipts.first { $0["transactionHash"]?.word?.hash == original }
            entry.succeeded = receipt?["status"]?.word.map { !$0.isZero }
            // Arbitrum also counts its L1 fee as gas.
            let feeGas: Gas = receipt?["gasUsedForL1"]?.word?.asUInt64 ?? 0
            entry.gasUsed = receipt?["gasUsed"]?.word?.asUInt64.map { $0 - min($0, feeGas) }
            prefix.entries.append(entry)
        }
        prefix.changes = headerChanges(for: manifest, replaying: prefix.transactions, isKaia: origin.isKaia)
        prefix.allowsGasDifference = manifest.fork?.allowsGasDifference == true
        return (prefix, warnings)
    }

    private func copy(ofDeposit json: JSONValue, onChain chainID: UInt64) throws(JSONMismatch) -> Transaction {
        let reader: JSONReader = try .init(json)
        let content: Transaction.Content = .init(
            chainID: chainID, nonce: try reader.required("nonce", .quantity), maxFeePerGas: 0,
            gasLimit: try reader.required("gas", .quantity), to: try reader.optional("to", .addressArgument),
            value: try reader.required("value", .quantity), data: try reader.required("input", .dataArgument))
        return .deposit(
            content, from: try reader.required("from", .addressArgument),
            mint: try reader.optional("mint", .quantity) ?? 0, sourceHash: try reader.required("sourceHash", .hash))
    }

    private func headerChanges(for manifest: TestnetManifest, replaying transactions: [Transaction], isKaia: Bool)
        -> [Override.Change]
    {
        var gasLimit: Gas? = block["gasLimit"]?.word?.asUInt64
        if isKaia, let limit = gasLimit, transactions.count > 1 {
            // Kaia reports a block gas limit but has none, so any transaction may ask for all of it.
            let used: Gas = block["gasUsed"]?.word?.asUInt64 ?? limit
            let (needed, overflow) = used.addingReportingOverflow(transactions.map(\.gasLimit).max() ?? 0)
            if !overflow { gasLimit = max(limit, needed) }
        }
        // Before the merge, the opcode of PREVRANDAO returned this.
        let changes: [Override.Change?] = [
            block["timestamp"]?.word?.asUInt64.flatMap {
                $0 >= manifest.timestamp ?? 0 ? .timestamp(seconds: $0) : nil
            },
            block["baseFeePerGas"]?.word.map(Override.Change.baseFee),
            gasLimit.flatMap { TestnetManifest.gasLimits.contains($0) ? .gasLimit($0) : nil },
            block["miner"]?.word.map { .coinbase(Address(truncating: $0)) },
            block["parentBeaconBlockRoot"]?.word.map { .beaconRoot($0.hash) },
            randao(of: block, isKaia: isKaia).map { .prevRandao($0) },
        ]
        return changes.compactMap(\.self)
    }
}

extension OriginClient {
    /// Only the fields that a replay compares.
    fileprivate func receipts(of hashes: [Hash32]) async throws(OriginUnavailable) -> [JSONValue] {
        var receipts: [JSONValue] = []
        for (hash, outcome) in zip(hashes, hashes.isEmpty ? [] : await ask(hashes.map { EthAPI.receipt($0).raw })) {
            let receipt: JSONValue
            do { receipt = try outcome.get() } catch { throw failure("the receipt of transaction \(hash)", error) }
            guard !receipt.isNull else {
                throw OriginUnavailable("the origin \(address) has no receipt of transaction \(hash)")
            }
            receipts.append([
                "transactionHash": .string(hash.hex), "status": receipt["status"] ?? .null,
                "gasUsed": receipt["gasUsed"] ?? .null, "gasUsedForL1": receipt["gasUsedForL1"] ?? .null,
            ])
        }
        return receipts
    }
}

extension OriginFetcher {
    /// Only an encoding that has this hash is cached.
    fileprivate func kaiaTransaction(_ hash: Hash32) async throws(OriginUnavailable) -> Transaction {
        func decode(_ envelope: Bytes) throws(OriginUnavailable) -> Transaction {
            let transaction: Transaction
            do { transaction = try .init(envelope: envelope.withoutKaiaPrefix) } catch {
                throw OriginUnavailable("cannot replay transaction \(hash): \(error)")
            }
            guard transaction.hash == hash else {
                throw OriginUnavailable("the origin has returned transaction \(transaction.hash) instead of \(hash)")
            }
            return transaction
        }
        let name: String = "envelope \(hash.hex)"
        if let known = try cache.value(name) { return try decode(known) }
        guard let client = try client() else { throw offline("the encoding of transaction \(hash)") }
        let method: String = EthMethod.eth_getRawTransactionByHash.inNamespace("klay").name
        let result: JSONValue = try await client.requiredResult(of: RawRequest(method, .string(hash.hex)))
        guard let envelope = result.string.flatMap(Bytes.init(hexText:)), !envelope.isEmpty else {
            throw OriginUnavailable("the origin \(client.address) has returned no encoding of transaction \(hash)")
        }
        let transaction: Transaction = try decode(envelope)
        try cache.add([(name, envelope)])
        return transaction
    }
}

extension KlaytnTransaction {
    /// A copy for another chain id, which impersonates the sender and the fee payer.
    fileprivate func claimed(onChain chainID: UInt64, _ name: String) throws(OriginUnavailable) -> Transaction {
        var copy: KlaytnTransaction = self
        (copy.chainID, copy.signatures) = (chainID, [.claim(of: from)])
        copy.feePayerSignatures = feePayer.map { [.claim(of: $0)] } ?? []
        do { return try Transaction(copy) } catch { throw OriginUnavailable("cannot replay \(name): \(error)") }
    }
}

extension BlobRules {
    /// Whether the first block can have the transaction's blobs. The user may have chosen other rules than the origin's.
    fileprivate func accepts(_ transaction: Transaction, after earlier: [Transaction]) -> Bool {
        (1...transactionBlobsMax).contains(transaction.blobVersionedHashes.count)
            && Block.blobGas(of: earlier) + transaction.blobGas <= gasMax
            && transaction.maxFeePerBlobGas >= baseFee(excess: initialExcess)
    }
}

/// The result of the opcode DIFFICULTY or PREVRANDAO in a block of the origin (EIP-4399).
func randao(of block: JSONValue, isKaia: Bool) -> Hash32? {
    // Kaia's difficulty is always 1. From Kore until its blocks had a mix hash, the opcode returned the parent's hash.
    if isKaia { return ["mixHash", "parentHash"].compactMap { block[$0]?.word }.first { !$0.isZero }?.hash }
    let difficulty: UInt256 = block["difficulty"]?.word ?? 0
    return (difficulty.isZero ? block["mixHash"]?.word : difficulty)?.hash
}
