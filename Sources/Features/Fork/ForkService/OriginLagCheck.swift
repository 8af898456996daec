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

/// Compares an answer that a lagging server could have given with the blocks that it is about.
///
/// Each call of a batch may reach another server, so no second call can show that the first one's server was up to
/// date. Only content can: the blocks, and the logs of a block that is named by hash. A server may lag by any distance,
/// so an answer is confirmed only if it was compared with every block that it covers.
struct OriginLagCheck {
    enum Verdict {
        case confirmed
        /// Nothing contradicts the answer, but it may change or could not be checked.
        case unconfirmed
        /// What the answer lacks.
        case lacks(String)
        /// The final answer, with the logs that the origin had left out.
        case completed([JSONValue])
    }

    private struct CheckedBlock {
        let height: Height
        let hash: Hash32
        let json: JSONValue

        var transactions: [JSONValue] { json["transactions"]?.array ?? [] }
    }

    let fetcher: OriginFetcher
    let client: OriginClient

    /// One answer is compared with at most this many blocks. An answer that covers more stays unconfirmed.
    private static let blocksMax: Height = 32
    /// The limit for logs, if most blocks are empty or logs have turned out to be missing.
    private static let logBlocksMax: Height = 256

    /// Whether a server that lacks a block could return this, without an error.
    static func isSuspect(_ result: JSONValue, of request: RawRequest) -> Bool {
        switch request.method {
        case EthAPI.logs.name: return true
        // Earlier releases have cached it without asking for the balance.
        case _ where request.asksForNonce && result.word == 0: return true
        case EthAPI.transaction.name: return result["blockNumber"]?.word == nil
        // Kaia shows a pending transaction in block 0.
        case "klay_getTransactionByHash", KaiaMethod.klay_getTransactionBySenderTxHash.rawValue:
            return result["blockNumber"]?.word?.isZero ?? true
        case EthAPI.feeHistory.name:
            guard let first = result["oldestBlock"]?.word, let count = result["gasUsedRatio"]?.array?.count,
                let last = request.parameters.dropFirst().first?.word
            else { return true }
            return first &+ UInt256(UInt64(count)) <= last
        default:
            return result.isNull || result.array?.isEmpty == true
                || (result == "0x" && MethodCatalog.identity(of: request.method).traits.has(.encoded))
        }
    }

    /// - Precondition: The result is suspect.
    func verdict(on result: JSONValue, of request: RawRequest, about subject: HistorySubject)
        async throws(OriginUnavailable) -> Verdict
    {
        if request.method == EthAPI.logs.name { return try await verdict(onLogs: result, of: request) }
        if request.asksForNonce, !result.isNull { return .confirmed }
        // What the origin does not know at all is most likely in its newest blocks.
        let heights: ClosedRange<Height> = try height(of: subject).map { $0...$0 } ?? 0...fetcher.pin.number
        let block: CheckedBlock? = try await newestBlocks(in: heights).first { block in
            switch subject {
            case .height(let height): block.height == height
            case .blockHash(let hash): block.hash == hash
            case .transaction(let hash): block.transactions.contains { $0.word?.hash == hash }
            }
        }
        guard let block else { return .unconfirmed }
        if Self.contradicts(result, of: request, block) { return .lacks("block \(block.height)") }
        return result.array != nil && block.transactions.isEmpty ? .confirmed : .unconfirmed
    }

    /// Nil unless it is known to be that of a block up to the pinned one.
    private func height(of subject: HistorySubject) throws(OriginUnavailable) -> Height? {
        let height: Height? =
            switch subject {
            case .height(let height): height
            case .blockHash(fetcher.pin.hash): fetcher.pin.number
            case .blockHash(let hash): try cached(EthAPI.block(.hash(hash)).raw)?["number"]?.word?.asUInt64
            case .transaction(let hash): try cached(EthAPI.transaction(hash).raw)?["blockNumber"]?.word?.asUInt64
            }
        return height.flatMap { $0 <= fetcher.pin.number ? $0 : nil }
    }

    private func cached(_ request: RawRequest) throws(OriginUnavailable) -> JSONValue? {
        try fetcher.cache.value(OriginHistory.name(of: request)).flatMap(JSONValue.init(encoded:))
    }

    private static func contradicts(_ result: JSONValue, of request: RawRequest, _ block: CheckedBlock) -> Bool {
        let traits: MethodTraits = MethodCatalog.identity(of: request.method).traits
        if traits.has(.indexesTransactions) || traits.has(.indexesUncles) {
            let items: [JSONValue] = traits.has(.indexesUncles) ? block.json["uncles"]?.array ?? [] : block.transactions
            return request.parameters.last?.word?.asUInt64.map { $0 < items.count } ?? false
        }
        if request.method == EthAPI.feeHistory.name || (traits.has(.neverEmpty) && !block.transactions.isEmpty) {
            return true
        }
        return result.isNull && (traits.has(.neverNull) || traits.content == .traces)
    }

    /// A range may have been split between servers, so any block can be missing, and not only the last ones.
    private func verdict(onLogs result: JSONValue, of request: RawRequest)
        async throws(OriginUnavailable) -> Verdict
    {
        guard let logs = result.array, let filter = request.parameters.first.flatMap({ try? LogFilter($0) }) else {
            return .unconfirmed
        }
        let heights: ClosedRange<Height>
        switch filter.bounds {
        case (.height(let first), .height(let last)) where first <= last: heights = first...last
        case (.hash(let hash), _):
            guard let height = try height(of: .blockHash(hash)) else { return .unconfirmed }
            heights = height...height
        default: return .unconfirmed
        }
        let newest: [CheckedBlock] = try await newestBlocks(in: heights)
        if case .hash(let hash) = filter.bounds.0, newest.first?.hash != hash { return .unconfirmed }
        return try await verdict(onLogs: logs, matching: filter, in: heights, newest)
    }

    /// Walks back from the newest blocks, and compares the logs of each with those in the answer.
    private func verdict(
        onLogs logs: [JSONValue], matching filter: LogFilter, in heights: ClosedRange<Height>, _ newest: [CheckedBlock]
    ) async throws(OriginUnavailable) -> Verdict {
        func height(of log: JSONValue) -> Height { log["blockNumber"]?.word?.asUInt64 ?? .max }
        let shown: [Height: [JSONValue]] = Dictionary(grouping: logs, by: height)
        let fits: Bool = heights.upperBound - heights.lowerBound < Self.logBlocksMax
        var blocks: ArraySlice<CheckedBlock> = newest[...]
        // All matching logs of each block of which the answer lacks some.
        var omitted: [JSONValue] = []
        var (busyCount, isSure, isComplete): (Int, Bool, Bool) = (0, true, false)
        walk: while let block = blocks.popFirst() {
            if !block.transactions.isEmpty || block.json.bloom != .empty {
                busyCount += 1
                switch try await self.logs(of: block) {
                case .failure(let error):
                    if error.cause == .lagging { return .lacks("the logs of block \(block.height)") }
                    guard error.isAnswer || error.cause == .unknown else {
                        throw client.failure("the logs of block \(block.height)", error)
                    }
                    break walk
                case .success(let (all, isConfirmed)):
                    let read: [Log?] = all.map { try? ChainLog(json: $0).log }
                    let matching: [JSONValue] = zip(all, read).filter { $1.map(filter.matches) ?? false }.map(\.0)
                    if matching.count > shown[block.height]?.count ?? 0 { omitted += matching }
                    isSure = isSure && isConfirmed && read.allSatisfy { $0 != nil }
                }
            }
            isComplete = isSure && block.height == heights.lowerBound
            guard block.height > heights.lowerBound, heights.upperBound - block.height + 1 < Self.logBlocksMax,
                omitted.isEmpty ? busyCount < Self.blocksMax : fits
            else { break }
            if blocks.isEmpty, let parent = block.json["parentHash"]?.word?.hash {
                blocks = try await newestBlocks(in: heights.lowerBound...block.height - 1, endingWith: parent)[...]
            }
        }
        guard let first = omitted.first else { return isComplete ? .confirmed : .unconfirmed }
        guard isComplete else { return .lacks("the logs of block \(height(of: first))") }
        let replaced: Set<Height> = Set(omitted.map(height))
        // The sort is stable, so each block's logs keep their order.
        return .completed(
            (logs.filter { !replaced.contains(height(of: $0)) } + omitted).sorted { height(of: $0) < height(of: $1) })
    }

    private func logs(of block: CheckedBlock) async throws(OriginUnavailable) -> Result<
        UpstreamClient.BlockLogs, ProviderError
    > {
        let name: String = "logs \(block.hash.hex)"
        if let known = try fetcher.cache.value(name).flatMap(JSONValue.init(encoded:))?.array {
            return .success((known, true))
        }
        let found: UpstreamClient.BlockLogs
        do { found = try await client.logs(ofBlock: block.hash, block.json) } catch { return .failure(error) }
        if found.isConfirmed { try fetcher.cache.add([(name, JSONValue.array(found.logs).encoded)]) }
        return .success(found)
    }

    /// The last `blocksMax` of these blocks, newest first, as far as the origin serves them.
    ///
    /// - Parameter known: The hash of the last one.
    private func newestBlocks(in heights: ClosedRange<Height>, endingWith known: Hash32? = nil)
        async throws(OriginUnavailable) -> [CheckedBlock]
    {
        let (pin, last): (Origin.Pin, Height) = (fetcher.pin, heights.upperBound)
        guard last <= pin.number else { return [] }
        let first: Height = max(heights.lowerBound, last - min(last, Self.blocksMax - 1))
        // Near the pinned block, a server may be on another branch, so parent hashes must lead to the blocks.
        let top: Height = known == nil && pin.number - last < Self.blocksMax ? pin.number : last
        let topHash: Hash32? = top == pin.number ? pin.hash : known
        let anchor: JSONValue? = topHash != nil ? Optional.none : await download(top...top).first
        guard var hash = topHash ?? anchor?["hash"]?.word?.hash else { return [] }
        var (blocks, fetched): ([CheckedBlock], [JSONValue]?) = ([], first == top ? anchor.map { [$0] } : nil)
        for height in (first...top).reversed() where hash != .zero {
            let request: RawRequest = EthAPI.block(.hash(hash)).raw
            var json: JSONValue? = try cached(request)
            if json == nil {
                if fetched == nil { fetched = await download(first...height) }
                json = fetched?.first { $0["hash"]?.word?.hash == hash }
                if let json { try fetcher.cache.add([(OriginHistory.name(of: request), json.encoded)]) }
            }
            guard let json, let parent = json["parentHash"]?.word?.hash else { break }
            if height <= last { blocks.append(CheckedBlock(height: height, hash: hash, json: json)) }
            hash = parent
        }
        return blocks
    }

    private func download(_ heights: ClosedRange<Height>) async -> [JSONValue] {
        let outcomes: [OriginClient.Outcome] = await client.ask(
            heights.map { EthAPI.block(.height($0)).raw },
            retries: fetcher.lacksRecentBlocks.withLock { $0 } ? 0 : nil)
        let blocks: [JSONValue] = outcomes.compactMap { try? $0.get() }.filter { !$0.isNull }
        fetcher.lacksRecentBlocks.withLock { $0 = blocks.count < outcomes.count }
        return blocks
    }
}
