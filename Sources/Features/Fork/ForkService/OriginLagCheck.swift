import Chain
import ChainAccess
import ChainClient
import EthJSON
import EthRPC
import JSON
import NodeAPI
import Primitives
import Providers
import RPCServer
import Synchronization
import Validation

/// Compares an answer that a lagging server could have given with the origin's recent blocks.
///
/// Each call of a batch may reach another server, so no second call can show that the first one's server was up to
/// date. Only content can: the blocks that the pinned hash leads to, and the logs of a block that is named by hash.
struct OriginLagCheck {
    enum Verdict {
        case confirmed
        /// Nothing contradicts the answer, but it may change or could not be checked.
        case unconfirmed
        /// What the answer lacks.
        case lacks(String)
    }

    private struct RecentBlock {
        let height: Height
        let hash: Hash32
        let json: JSONValue

        var transactions: [JSONValue] { json["transactions"]?.array ?? [] }

        /// Nil unless it shows that there are logs. Some chains set all bits in every block.
        var bloom: LogsBloom? {
            guard let bytes = json["logsBloom"].flatMap({ try? dataArgument($0) }), bytes.count == LogsBloom.byteCount,
                bytes.contains(where: { $0 != 0 }), bytes.contains(where: { $0 != .max })
            else { return nil }
            return LogsBloom(bytes)
        }
    }

    let fetcher: OriginFetcher
    let client: OriginClient

    /// Every server is trusted to have the blocks that are this far below the origin's head.
    private static let lagMax: Height = 32
    /// They return something for every mined transaction, or for every block with transactions.
    private static let neverEmpty: Set<String> = [
        "eth_getTransactionByHash", "eth_getTransactionReceipt", "eth_getRawTransactionByHash",
        "debug_getRawTransaction", "eth_getBlockReceipts", "debug_getRawReceipts", "debug_getRawTransactions",
    ]
    /// Methods with these prefixes return null only if the server lacks the block.
    private static let neverNull: [String] = [
        "eth_getBlockBy", "eth_getBlockReceipts", "eth_getUncleCount", "debug_trace", "trace_block", "trace_replay",
        "trace_transaction",
    ]

    /// Whether a server that lacks a block could return this, without an error.
    static func isSuspect(_ result: JSONValue, of request: RawRequest) -> Bool {
        switch request.method {
        case EthAPI.logs.name: return true
        case EthAPI.transaction.name: return result["blockNumber"]?.word == nil
        case "eth_feeHistory":
            guard let first = result["oldestBlock"]?.word, let count = result["gasUsedRatio"]?.array?.count,
                let last = request.parameters.dropFirst().first?.word
            else { return true }
            return first &+ UInt256(UInt64(count)) <= last
        default:
            return result.isNull || result.array?.isEmpty == true
                || (result == "0x" && request.method.contains("_getRaw"))
        }
    }

    /// - Precondition: The result is suspect.
    func verdict(on result: JSONValue, of request: RawRequest, about subject: HistorySubject)
        async throws(OriginUnavailable) -> Verdict
    {
        let (blocks, isComplete): ([RecentBlock], Bool) = try await recentBlocks()
        if request.method == EthAPI.logs.name {
            let found: Verdict = try await verdict(onLogs: result, of: request, in: blocks)
            if case .confirmed = found, !isComplete { return .unconfirmed }
            return found
        }
        let block: RecentBlock? = blocks.first { block in
            switch subject {
            case .height(let height): block.height == height
            case .blockHash(let hash): block.hash == hash
            case .transaction(let hash): block.transactions.contains { $0.word?.hash == hash }
            }
        }
        guard let block else {
            // A transaction that is unknown or pending may still be mined.
            if case .transaction = subject { return .unconfirmed }
            return isComplete && result.array != nil ? .confirmed : .unconfirmed
        }
        if Self.contradicts(result, of: request, block) { return .lacks("block \(block.height)") }
        return result.array != nil && block.transactions.isEmpty ? .confirmed : .unconfirmed
    }

    private static func contradicts(_ result: JSONValue, of request: RawRequest, _ block: RecentBlock) -> Bool {
        let method: String = request.method
        if method.hasSuffix("AndIndex") {
            let items: [JSONValue] = method.contains("Uncle") ? block.json["uncles"]?.array ?? [] : block.transactions
            return request.parameters.last?.word?.asUInt64.map { $0 < items.count } ?? false
        }
        if method == "eth_feeHistory" || (neverEmpty.contains(method) && !block.transactions.isEmpty) { return true }
        return result.isNull && neverNull.contains(where: method.hasPrefix)
    }

    /// A range may have been split between servers, so any block can be missing, and not only the last ones.
    private func verdict(onLogs result: JSONValue, of request: RawRequest, in blocks: [RecentBlock])
        async throws(OriginUnavailable) -> Verdict
    {
        guard let logs = result.array, let filter = request.parameters.first.flatMap({ try? LogFilter($0) }) else {
            return .unconfirmed
        }
        let shown: Set<Height> = Set(logs.compactMap { $0["blockNumber"]?.word?.asUInt64 })
        for block in blocks where !shown.contains(block.height) && block.bloom.map(filter.mayMatch) == true {
            switch filter.bounds {
            case (.height(let first), .height(let last)) where first <= block.height && block.height <= last: break
            case (.hash(block.hash), _): break
            default: continue
            }
            guard let all = try await self.logs(of: block) else { return .unconfirmed }
            if all.isEmpty || all.contains(where: filter.matches) { return .lacks("the logs of block \(block.height)") }
        }
        return .confirmed
    }

    /// All logs of a block that has some. Empty if the server lags, and nil if the origin does not serve this query.
    private func logs(of block: RecentBlock) async throws(OriginUnavailable) -> [Log]? {
        func read(_ result: JSONValue) -> [Log]? { try? result.array?.map { try ChainLog(json: $0).log } }
        let name: String = "logs \(block.hash.hex)"
        if let known = try fetcher.cache.value(name).flatMap(JSONValue.init(encoded:)) { return read(known) }
        let request: RawRequest = .init(EthAPI.logs.name, ["blockHash": .string(block.hash.hex)] as JSONValue)
        switch await client.ask([request], otherErrorsAreFinal: true)[0] {
        case .failure(let error):
            guard error.isAnswer || error.isLimit else {
                throw client.failure("the logs of block \(block.height)", error)
            }
            return nil
        case .success(let result):
            guard result.array?.allSatisfy({ $0["blockHash"]?.word?.hash == block.hash }) == true,
                let logs = read(result)
            else { return nil }
            if !logs.isEmpty { try fetcher.cache.add([(name, result.encoded)]) }
            return logs
        }
    }

    /// The blocks up to the pinned one that a server may lack, newest first, as far as the origin serves them.
    private func recentBlocks() async throws(OriginUnavailable) -> (blocks: [RecentBlock], isComplete: Bool) {
        let pin: Origin.Pin = fetcher.pin
        // A head that is unknown or too low only makes the check wider.
        let reported: OriginClient.Outcome = await client.askBriefly([EthAPI.blockNumber().raw])[0]
        let head: Height = max(pin.number, (try? reported.get())?.word?.asUInt64 ?? 0)
        let first: Height = head - min(head, Self.lagMax - 1)
        guard first <= pin.number else { return ([], true) }
        var (blocks, hash): ([RecentBlock], Hash32) = ([], pin.hash)
        var fetched: [JSONValue]?
        for height in (first...pin.number).reversed() where hash != .zero {
            let name: String = OriginHistory.name(of: EthAPI.block(.hash(hash)).raw)
            var json: JSONValue? = try fetcher.cache.value(name).flatMap(JSONValue.init(encoded:))
            if json == nil {
                if fetched == nil { fetched = await download(first...height) }
                json = fetched?.first { $0["hash"]?.word?.hash == hash }
                if let json { try fetcher.cache.add([(name, json.encoded)]) }
            }
            guard let json, let parent = json["parentHash"]?.word?.hash else { return (blocks, false) }
            blocks.append(RecentBlock(height: height, hash: hash, json: json))
            hash = parent
        }
        return (blocks, true)
    }

    private func download(_ heights: ClosedRange<Height>) async -> [JSONValue] {
        let outcomes: [OriginClient.Outcome] = await client.ask(
            heights.map { EthAPI.block(.height($0)).raw }, otherErrorsAreFinal: true,
            retries: fetcher.lacksRecentBlocks.withLock { $0 } ? 0 : nil)
        let blocks: [JSONValue] = outcomes.compactMap { try? $0.get() }.filter { !$0.isNull }
        fetcher.lacksRecentBlocks.withLock { $0 = blocks.count < outcomes.count }
        return blocks
    }
}
