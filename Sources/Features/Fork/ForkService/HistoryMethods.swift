import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// What a method's arguments ask about, and so whether the origin must answer.
private enum Subject {
    /// The content of the block in argument 0. The pinned block is the origin's.
    case block
    /// The state after the block in this argument. That of the pinned block is ours, with the development accounts.
    case state(Int)
    /// A Merkle proof against the block in this argument.
    case proof(Int)
    /// The transaction in argument 0.
    case transaction
    /// The logs of a block that the filter names by hash. Ranges are split where logs are collected.
    case logs
    /// The fees of the blocks up to argument 1.
    case fees
    /// The block in argument 0, in a form that the origin does not have.
    case ownFormat
}

private let subjects: [(methods: [String], subject: Subject)] = [
    (
        [
            "eth_getBlockByNumber", "eth_getBlockByHash", "eth_getHeaderByNumber", "eth_getHeaderByHash",
            "eth_getBlockReceipts", "eth_getBlockTransactionCountByNumber", "eth_getBlockTransactionCountByHash",
            "eth_getTransactionByBlockNumberAndIndex", "eth_getTransactionByBlockHashAndIndex",
            "eth_getRawTransactionByBlockNumberAndIndex", "eth_getRawTransactionByBlockHashAndIndex",
            "eth_getUncleByBlockNumberAndIndex", "eth_getUncleByBlockHashAndIndex", "eth_getUncleCountByBlockNumber",
            "eth_getUncleCountByBlockHash", "debug_getRawBlock", "debug_getRawHeader", "debug_getRawReceipts",
            "debug_traceBlockByNumber", "debug_traceBlockByHash", "trace_block", "trace_replayBlockTransactions",
        ], .block
    ),
    (
        [
            "eth_getBalance", "eth_getTransactionCount", "eth_getCode", "eth_call", "eth_estimateGas",
            "eth_createAccessList", "eth_simulateV1", "debug_traceCall",
        ], .state(1)
    ),
    (["eth_getStorageAt", "trace_call"], .state(2)),
    (["eth_getAccount"], .proof(1)),
    (["eth_getProof"], .proof(2)),
    (
        [
            "eth_getTransactionByHash", "eth_getTransactionReceipt", "eth_getRawTransactionByHash",
            "debug_getRawTransaction", "debug_traceTransaction", "trace_transaction", "trace_replayTransaction",
        ], .transaction
    ),
    (["eth_getLogs"], .logs), (["eth_feeHistory"], .fees),
    (
        [
            "ots_getBlockDetails", "ots_getBlockDetailsByHash", "ots_getBlockTransactions", "debug_getRawTransactions",
            "eth_getBlockWithConsensusInfoByHash", "eth_getBlockWithConsensusInfoByNumber",
        ], .ownFormat
    ),
]

/// The table, with rows that pass questions about earlier blocks on to the history that `source` returns at the time.
func passingOnHistory(_ table: [RPCMethod], _ context: RPCContext, from source: @escaping HistoryLookup.Source)
    -> [RPCMethod]
{
    context.history.use(source)
    return table.map { method in
        // Klaytn's and Erigon's names get the origin's answer in Ethereum's form.
        let family: Substring = method.name.prefix { $0 != "_" }
        let name: String =
            ["klay", "kaia", "erigon"].contains(family) ? "eth" + method.name.dropFirst(family.count) : method.name
        guard let subject = subjects.first(where: { $0.methods.contains(name) })?.subject else { return method }
        @Sendable func route() throws(RPCError) -> HistoryRoute? {
            try source().map { HistoryRoute(method: name, subject: subject, context: context, history: $0) }
        }
        switch (method.body, subject) {
        case (.reading(let own), .transaction):
            return method.replacing(
                .asking { arguments, writer throws(RPCError) in
                    guard let result = try await route()?.result(arguments) else { return try own(arguments, &writer) }
                    try writer.large(result, in: context)
                })
        case (.reading(let own), _):
            return method.replacing(
                .reading { arguments, writer throws(RPCError) in
                    guard let result = try route()?.blockResult(arguments) else { return try own(arguments, &writer) }
                    try writer.large(result, in: context)
                })
        case (.asking(let own), _):
            return method.replacing(
                .asking { arguments, writer throws(RPCError) in
                    guard let result = try await route()?.result(arguments) else {
                        return try await own(arguments, &writer)
                    }
                    try writer.large(result, in: context)
                })
        default: return method
        }
    }
}

extension ChainHistory {
    /// The block in JSON, or null.
    func block(withHash hash: Hash32, isWhole: Bool = false) throws(RPCError) -> JSONValue {
        try result(of: EthAPI.blockByHash(hash, isWhole).raw, about: .blockHash(hash))
    }
}

extension JSONWriter {
    fileprivate mutating func large(_ result: JSONValue, in context: RPCContext) throws(RPCError) {
        mayGrow(context.largeAnswers, "ask the origin")
        value(result)
    }
}

/// Each function returns nil if the fork's own method must answer. That also reports invalid arguments.
private struct HistoryRoute: Sendable {
    let method: String
    let subject: Subject
    let context: RPCContext
    let history: any ChainHistory

    private var pin: Origin.Pin { history.lastBlock }

    func result(_ arguments: Arguments) async throws(RPCError) -> JSONValue? {
        guard case .transaction = subject else { return try blockResult(arguments) }
        guard let hash = try? arguments.hash(0), try await context.envelope(of: hash) == nil,
            try history.hasTransaction(hash)
        else { return nil }
        return try ask([.string(hash.hex)] + arguments.values.dropFirst(), about: .transaction(hash))
    }

    func blockResult(_ arguments: Arguments) throws(RPCError) -> JSONValue? {
        switch subject {
        case .block: return try forward(arguments, blockAt: 0, includingPin: true)
        case .state(let index): return try forward(arguments, blockAt: index, includingPin: false)
        case .proof(let index):
            // Cheat codes may have changed the state that "latest" means.
            guard (try? arguments.blockOrHash(index)) != .latest else { return nil }
            return try forward(arguments, blockAt: index, includingPin: true)
        case .logs:
            guard let hash = arguments[0]?["blockHash"]?.word?.hash, try height(of: .hash(hash)) != nil else {
                return nil
            }
            return try ask(arguments.values, about: .blockHash(hash))
        case .fees: return try feeHistory(arguments)
        case .ownFormat:
            guard let reference = try? arguments.looseBlock(0), let height = try height(of: reference) else {
                return nil
            }
            throw .server("block \(height) is the origin's: use eth_getBlockByNumber")
        case .transaction: return nil
        }
    }

    /// Clients ask at the pinned block for the next base fee. That one is ours, and must be known offline.
    private func feeHistory(_ arguments: Arguments) throws(RPCError) -> JSONValue? {
        let reference: BlockReference? = try? arguments.looseBlock(1)
        guard let reference, try height(of: reference == .pending ? .latest : reference) == pin.number else {
            return try forward(arguments, blockAt: 1, includingPin: false)
        }
        guard let header = try context.blocks.block(at: pin.number)?.header else { throw .headerNotFound }
        let next: JSONValue = .string(try context.nextBaseFee(after: header).quantity)
        if let percentiles = arguments[2], percentiles.array?.isEmpty == false {
            let parameters: [JSONValue] = [try arguments.required(0), .string(pin.number.quantity), percentiles]
            let history: JSONValue = try ask(parameters, about: .height(pin.number))
            guard let fees = history["baseFeePerGas"] else { return .object(history.object ?? JSONObject()) }
            return history.setting(["baseFeePerGas": .array((fees.array ?? []).dropLast() + [next])])
        }
        let block: JSONValue = try history.block(withHash: pin.hash)
        let (used, limit): (UInt64?, UInt64?) = (block["gasUsed"]?.word?.asUInt64, block["gasLimit"]?.word?.asUInt64)
        return [
            "oldestBlock": .string(pin.number.quantity), "baseFeePerGas": [block["baseFeePerGas"] ?? "0x0", next],
            "gasUsedRatio": [.number(String(Double(used ?? 0) / Double(max(limit ?? 1, 1))))],
        ]
    }

    private func forward(_ arguments: Arguments, blockAt index: Int, includingPin: Bool) throws(RPCError) -> JSONValue?
    {
        guard let reference = try? arguments.looseBlock(index), let height = try height(of: reference),
            includingPin || height < pin.number
        else { return nil }
        func block(isWhole: Bool) throws(RPCError) -> JSONValue {
            if case .hash(let hash) = reference { return try history.block(withHash: hash, isWhole: isWhole) }
            if height == pin.number { return try history.block(withHash: pin.hash, isWhole: isWhole) }
            return try history.result(of: EthAPI.blockByNumber(.height(height), isWhole).raw, about: .height(height))
        }
        if method.hasPrefix("eth_getBlockBy") { return try block(isWhole: arguments.flag(1) ?? false) }
        // These follow from the block, and many providers lack them.
        if method.hasPrefix("eth_getHeaderBy") {
            let fields: [JSONObject.Member]? = try block(isWhole: false).object?.members
            return fields.map { .object(JSONObject($0.filter { $0.name != "transactions" })) } ?? .null
        }
        if method.hasPrefix("eth_getBlockTransactionCountBy") {
            return try block(isWhole: false)["transactions"]?.array.map { .string(UInt64($0.count).quantity) } ?? .null
        }
        if case .hash(let hash) = reference { return try ask(arguments.values, about: .blockHash(hash)) }
        var values: [JSONValue] = arguments.values
        values += [JSONValue](repeating: .null, count: max(0, index + 1 - values.count))
        values[index] = .string(height.quantity)
        return try ask(values, about: .height(height))
    }

    private func ask(_ parameters: [JSONValue], about subject: HistorySubject) throws(RPCError) -> JSONValue {
        try history.result(of: RawRequest(method, parameters: parameters), about: subject)
    }

    /// Nil unless it is the pinned block or an earlier one.
    private func height(of reference: BlockReference) throws(RPCError) -> Height? {
        switch reference {
        case .pending: return nil
        case .latest: return context.chain.headHeight == pin.number ? pin.number : nil
        case .height(let height): return height <= pin.number ? height : nil
        case .hash(let hash):
            if let own = try context.height(of: reference), own > pin.number { return nil }
            return try history.height(ofBlock: hash)
        }
    }
}
