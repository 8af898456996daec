import JSON
import NodeAPI
import Primitives
import RPCServer

/// The chain as a provider shows it whose head or finalized block lags. It rewrites calls and their results.
struct LaggingView {
    enum Finality {
        /// A fault keeps `finalized` this many blocks behind the head, and at most at that height.
        case delayed(by: Height, atMost: Height)
        /// The upstream's own heights, by tag.
        case upstream([String: Height])
    }

    enum Rewrite {
        case forward(GatewayCall)
        case answer(Result<JSONValue, RPCError>)
    }

    /// The upstream's head.
    let actual: Height
    let finality: Finality
    var lag: Height = 0

    var head: Height { actual - min(lag, actual) }
    private var isBehind: Bool { head < actual }

    func behind(by lag: Height) -> LaggingView { LaggingView(actual: actual, finality: finality, lag: lag) }

    /// The parameters that name blocks. Nil is the default, the latest block.
    private static func blocks(of call: GatewayCall) -> [JSONValue?] {
        // Only the response tells which block a slot has.
        guard call.beacon?.slot == nil else { return [] }
        switch call.traits.anchor {
        case .parameter(let index, let field?): return [call[index]?[field]]
        case .parameter(let index, nil): return [call[index]]
        case .range:
            if let hash = call[0]?["blockHash"], !hash.isNull { return [hash] }
            return [call[0]?["fromBlock"], call[0]?["toBlock"]]
        default: return []
        }
    }

    /// Which of `safe` and `finalized` the call names.
    static func finalityTags(of call: GatewayCall) -> [String] {
        blocks(of: call).compactMap { ($0?["blockNumber"] ?? $0)?.string }.filter { $0 == "safe" || $0 == "finalized" }
    }

    static func asksForFinality(_ call: GatewayCall) -> Bool { !finalityTags(of: call).isEmpty }

    /// Nil unless the call names its block by hash.
    static func blockHash(of call: GatewayCall) -> JSONValue? {
        blocks(of: call).compactMap { $0?["blockHash"] ?? $0 }.first(where: isHash)
    }

    private static func isHash(_ value: JSONValue) -> Bool { value.string?.utf8.count == 66 }

    /// Nil for a hash, and for what only the node can judge.
    func height(of block: JSONValue?) -> Height? {
        guard let block = block?["blockNumber"] ?? block, !block.isNull else { return head }
        switch (block.string, finality) {
        case ("latest", _), ("pending", _): return head
        case ("earliest", _): return 0
        case ("finalized", .delayed(let distance, let limit)):
            return isBehind ? min(limit, head - min(distance, head)) : limit
        case ("safe", .delayed): return height(of: "finalized").map { head - (head - $0) / 2 }
        case (let tag?, .upstream(let heights)) where heights[tag] != nil: return heights[tag].map { min($0, head) }
        // Klaytn's and Otterscan's methods take plain numbers.
        case (nil, _): return block.unsigned
        default: return Self.isHash(block) ? nil : block.quantity
        }
    }

    /// Whether the lag moves a block that the call names by tag, or hides one that it names by number.
    func changes(_ call: GatewayCall) -> Bool {
        let current: LaggingView = behind(by: 0)
        return isBehind
            && (call.traits.anchor == .head
                || Self.blocks(of: call).contains { block in
                    height(of: block).map { $0 > head || $0 != current.height(of: block) } ?? false
                })
    }

    func rewrite(_ call: GatewayCall) -> Rewrite {
        guard changes(call) || Self.asksForFinality(call) else { return .forward(call) }
        switch call.traits.anchor {
        case .head: return .answer(.success(.quantity(head)))
        case .range: return rewriteRange(call)
        case .parameter(let index, let field) where index <= call.parameters.count:
            guard let height = height(of: Self.blocks(of: call)[0]) else { return .forward(call) }
            guard height <= head else { return .answer(Self.hiding(.null, of: call)) }
            guard let field else { return .forward(call.replacing(index, with: .quantity(height))) }
            let fields: JSONValue = .object(call[index]?.object ?? JSONObject())
            return .forward(call.replacing(index, with: fields.setting([field: .quantity(height)])))
        default: return .forward(call)
        }
    }

    /// Many nodes cut a range off at their head without saying so.
    private func rewriteRange(_ call: GatewayCall) -> Rewrite {
        guard var filter = call[0], let (first, last) = range(of: call) else { return .forward(call) }
        guard first <= last else {
            let isValid: Bool = behind(by: 0).range(of: call).map { $0.first <= $0.last } ?? false
            return isValid ? .answer(.success(.array([]))) : .forward(call)
        }
        guard first <= head else { return .answer(.success(.array([]))) }
        // Nodes differ in where a search for traces starts by default.
        if call.traits.content == .logs || filter["fromBlock"] != nil {
            filter = filter.setting(["fromBlock": .quantity(first)])
        }
        return .forward(call.replacing(0, with: filter.setting(["toBlock": .quantity(min(last, head))])))
    }

    /// Nil if the filter names a block by its hash, or is invalid.
    func range(of call: GatewayCall) -> (first: Height, last: Height)? {
        guard let filter = call[0], filter.object != nil, filter["blockHash"]?.isNull ?? true,
            let first = height(of: filter["fromBlock"]), let last = height(of: filter["toBlock"])
        else { return nil }
        return (first, last)
    }

    /// What the provider returns in place of a result from a block that it lacks.
    static func hiding(_ result: JSONValue, of call: GatewayCall) -> Result<JSONValue, RPCError> {
        switch (call.traits.absence, call.traits.anchor) {
        case (.null, _): .success(.null)
        case (.pendingTransaction, _):
            .success(
                result.setting(["blockHash": .null, "blockNumber": .null, "transactionIndex": .null])
                    .setting(result["blockTimestamp"] == nil ? [:] : ["blockTimestamp": .null]))
        case (.error, .range): .failure(.server("unknown block"))
        case (.error, .transaction): .failure(.server("transaction not found"))
        case (.error, _): .failure(.headerNotFound)
        }
    }

    /// A page of Otterscan's search without the blocks that the provider lacks.
    func trimming(page: JSONValue) -> JSONValue {
        func known(_ field: String) -> JSONValue { .array(page[field]?.array?.filter { $0.height ?? 0 <= head } ?? []) }
        return page.setting(["txs": known("txs"), "receipts": known("receipts")])
    }
}

// The view of `--validated-by`. A fault may leave to the node what it does not understand, but this view must not.
extension LaggingView {
    /// The methods whose second parameter is a later block than their first.
    private static let comparisons: Set<String> = [
        "debug_getModifiedAccountsByNumber", "debug_getModifiedAccountsByHash",
    ]

    /// The upstream may get further blocks at any time, so the view is always behind.
    init(pinnedAt head: Height, tags: [String: Height]) {
        self.init(actual: .max, finality: .upstream(tags), lag: .max - head)
    }

    /// Like `rewrite`, but a call that is forwarded names each block by a number up to the head, or by hash.
    func pin(_ given: GatewayCall) -> Rewrite {
        var call: GatewayCall = given
        if case .parameter(let index, _) = call.traits.anchor {
            while call.parameters.count < index { call = call.replacing(call.parameters.count, with: .null) }
        }
        let isRange: Bool = call.traits.anchor == .range
        let isUnderstood: Bool =
            isRange
            ? range(of: call) != nil || (call.traits.content == .logs && call[0]?["blockHash"].map(Self.isHash) == true)
            : Self.blockHash(of: call) != nil || Self.blocks(of: call).allSatisfy { height(of: $0) != nil }
        guard isUnderstood else { return .answer(.failure(.invalidParameters("invalid block or block range"))) }
        if let last = Self.comparedBlock(of: call), !Self.isHash(last) {
            guard let height = height(of: last), height <= head else { return .answer(Self.hiding(.null, of: call)) }
            if last.unsigned == nil { call = call.replacing(1, with: .quantity(height)) }
        }
        return rewrite(call)
    }

    private static func comparedBlock(of call: GatewayCall) -> JSONValue? {
        comparisons.contains(call.name) && call[1]?.isNull == false ? call[1] : nil
    }

    /// The calls that find the heights of the blocks and transactions that this one names by hash.
    static func lookUps(before call: GatewayCall) -> [RawRequest] {
        guard call.traits.anchor != .transaction else { return [RawRequest(EthAPI.transaction.name, call[0] ?? .null)] }
        let hashes: [JSONValue] = [blockHash(of: call), comparedBlock(of: call)].compactMap { $0 }.filter(isHash)
        return hashes.map { RawRequest(EthAPI.blockByHash.name, $0, false) }
    }
}
