import Calls
import Chain
import EthRPC
import JSON
import NIOCore
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// What a method's arguments ask about, and so whether the origin must answer.
private enum Subject {
    /// The content of the block in argument 0. The pinned block is the origin's.
    case block
    /// The state after the block in this argument. That of the pinned block is ours, with the development accounts.
    case state(Int)
    /// The state after the block in argument 1, or within it if argument 2 has `txIndex`.
    case tracedCall
    /// A Merkle proof against the block in this argument.
    case proof(Int)
    /// The transaction in argument 0.
    case transaction
    /// The transaction whose sender transaction hash is argument 0.
    case senderHash(method: String)
    /// The transaction with the sender and the nonce in arguments 0 and 1.
    case senderAndNonce
    /// The logs of a block that the filter names by hash. Ranges are split where logs are collected.
    case logs
    /// The fees of the blocks up to argument 1.
    case fees
    /// The block in argument 0, in a form that the origin does not have.
    case ownFormat

    /// Nil if the method's own body answers for all blocks.
    ///
    /// - Parameter isNative: Whether the method is Kaia's own, and the origin has it too.
    init?(_ method: MethodIdentity, isNative: Bool) {
        guard let subject = method.traits.subject else { return nil }
        if method.traits.has(.notForwarded) {
            // The pinned block already has the fork's council and parameters.
            switch (isNative, subject) {
            case (true, .block(0)): self = .state(0)
            case (true, .state(let index, nil)): self = .state(index)
            default: return nil
            }
            return
        }
        switch (method.originalName, subject) {
        // Klaytn's accounts have a form of their own.
        case (EthMethod.eth_getAccount.rawValue, _):
            self = method.name == method.originalName || isNative ? .state(1) : .proof(1)
        case (EthMethod.eth_getProof.rawValue, .state(let index, _)): self = .proof(index)
        case (EthMethod.eth_getTransactionBySenderAndNonce.rawValue, _): self = .senderAndNonce
        case (EthMethod.eth_feeHistory.rawValue, _): self = .fees
        case (DebugMethod.debug_traceCall.rawValue, _): self = .tracedCall
        case (KaiaMethod.klay_getTransactionBySenderTxHash.rawValue, _),
            (KaiaMethod.klay_getTransactionReceiptBySenderTxHash.rawValue, _):
            self = .senderHash(method: method.originalName)
        case (_, .block(0)), (_, .blockHash): self = method.traits.has(.ownFormat) && !isNative ? .ownFormat : .block
        case (_, .state(let index, nil)): self = .state(index)
        case (_, .transaction): self = .transaction
        case (_, .range): self = .logs
        case (_, .block), (_, .state), (_, .head), (_, .search), (_, .stream): return nil
        }
    }
}

extension MethodIdentity {
    /// Whether it has one of Kaia's names, and no `eth_` method gives the same result.
    fileprivate var hasKaiaForm: Bool {
        guard name.hasPrefix("klay_") || name.hasPrefix("kaia_") else { return false }
        return originalName.hasPrefix("klay_") || originalName == EthMethod.eth_getAccount.rawValue
            || traits.has(.encoded) || [.block, .blockReceipts, .transaction, .receipt].contains(traits.content)
    }
}

/// The table, with rows that pass questions about earlier blocks on to `history`.
func passingOnHistory(_ table: [RPCMethod], _ context: RPCContext, _ history: any ChainHistory) -> [RPCMethod] {
    table.map { method in
        let isNative: Bool = context.origin?.pinned.hasAccountKeys == true && method.identity.hasKaiaForm
        guard let subject = Subject(method.identity, isNative: isNative) else { return method }
        // Other aliases get the origin's answer in Ethereum's form.
        var name: String = method.identity.originalName
        if case .senderHash = subject {
            // Few origins have these methods. Without a fee payer, both hashes of a transaction are the same.
            name = method.identity.traits.content == .receipt ? EthAPI.receipt.name : EthAPI.transaction.name
        }
        if isNative { name = "klay" + name.drop { $0 != "_" } }
        let route: HistoryRoute = .init(method: name, subject: subject, context: context, history: history)
        switch (method.body, subject) {
        case (.reading(let own), .transaction), (.reading(let own), .senderHash):
            return method.replacing(
                .asking { arguments, writer throws(RPCError) in
                    guard let result = try await route.result(arguments) else { return try own(arguments, &writer) }
                    try writer.large(result, in: context)
                })
        case (.asking(let own), .senderAndNonce):
            return method.replacing(
                .asking { arguments, writer throws(RPCError) in
                    // The fork's own search fails where it reaches the origin's blocks.
                    do throws(RPCError) { try await own(arguments, &writer) } catch {
                        let sender: Address = try arguments.address(0)
                        let nonce: UInt64 = try arguments.read(1, looseQuantity)
                        guard let found = try history.transaction(from: sender, nonce: nonce) else { throw error }
                        try writer.large(found, in: context)
                    }
                })
        case (.reading(let own), .fees):
            return method.replacing(
                .reading { arguments, writer throws(RPCError) in
                    guard let fees = HistoryFees(arguments, context, history) else {
                        return try own(arguments, &writer)
                    }
                    // This also checks the arguments.
                    var part: JSONWriter = .init()
                    try own(arguments, &part)
                    guard let later = JSONValue(encoded: Bytes(part.finish().readableBytesView)) else {
                        throw .internalError("the fee history is not valid JSON")
                    }
                    try writer.large(fees.result(joining: later), in: context)
                })
        case (.reading(let own), _):
            return method.replacing(
                .reading { arguments, writer throws(RPCError) in
                    guard let result = try route.blockResult(arguments) else { return try own(arguments, &writer) }
                    try writer.large(result, in: context)
                })
        case (.asking(let own), _):
            return method.replacing(
                .asking { arguments, writer throws(RPCError) in
                    guard let result = try await route.result(arguments) else {
                        return try await own(arguments, &writer)
                    }
                    try writer.large(result, in: context)
                })
        default: return method
        }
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
        switch subject {
        case .senderHash: if try context.sealed(arguments.hash(0), as: \.senderHash) != nil { return nil }
        case .transaction: break
        default: return try blockResult(arguments)
        }
        guard let hash = try? arguments.hash(0), try await context.envelope(of: hash) == nil else { return nil }
        guard try isOfHistory(hash, as: context.tool(arguments)) else { return try feeDelegated(senderHash: hash) }
        return try ask([.string(hash.hex)] + arguments.values.dropFirst(), about: .transaction(hash))
    }

    /// Only the origin's own index leads from a sender transaction hash to a transaction with a fee payer.
    private func feeDelegated(senderHash hash: Hash32) throws(RPCError) -> JSONValue? {
        guard case .senderHash(let lookup) = subject else { return nil }
        let found: JSONValue
        do { found = try history.result(of: RawRequest(lookup, .string(hash.hex)), about: .transaction(hash)) } catch {
            // Chains without fee payers refuse the method in many ways.
            guard context.origin?.pinned.hasAccountKeys == true, !error.isUnknownMethod else { return nil }
            throw error
        }
        guard let height = found["blockNumber"]?.word?.asUInt64, height > 0, height <= pin.number else { return nil }
        return found
    }

    /// Whether the origin answers for this transaction.
    private func isOfHistory(_ hash: Hash32, as tool: ToolProfile) throws(RPCError) -> Bool {
        if tool.tracesLaterOriginTransactions, method == "trace_transaction" { return true }
        return try history.hasTransaction(hash)
    }

    func blockResult(_ arguments: Arguments) throws(RPCError) -> JSONValue? {
        switch subject {
        case .block: return try forward(arguments, blockAt: 0, includingPin: true)
        case .state(let index): return try forward(arguments, blockAt: index, includingPin: false)
        case .tracedCall:
            return try forward(arguments, blockAt: 1, includingPin: arguments[2]?["txIndex"]?.isNull == false)
        case .proof(let index):
            // Cheat codes may have changed the state that "latest" means.
            if (try? arguments.blockOrHash(index)) != .latest,
                let earlier = try forward(arguments, blockAt: index, includingPin: true)
            {
                return earlier
            }
            guard method == EthAPI.proof.name, context.tool(arguments).provesUnchangedAccountsAtOrigin else {
                return nil
            }
            return try history.proofOfUnchangedAccount(arguments, in: context)
        case .logs:
            guard let hash = arguments[0]?["blockHash"]?.word?.hash, try height(of: .hash(hash)) != nil else {
                return nil
            }
            return try ask(arguments.values, about: .blockHash(hash))
        case .ownFormat:
            guard let reference = try? arguments.looseBlock(0), let height = try height(of: reference) else {
                return nil
            }
            throw .server("block \(height) is the origin's: use eth_getBlockByNumber")
        case .transaction, .senderHash, .senderAndNonce, .fees: return nil
        }
    }

    private func forward(_ arguments: Arguments, blockAt index: Int, includingPin: Bool) throws(RPCError) -> JSONValue?
    {
        guard let reference = try? arguments.looseBlock(index), let height = try height(of: reference),
            includingPin || height < pin.number
        else { return nil }
        let named: HistorySubject = if case .hash(let hash) = reference { .blockHash(hash) } else { .height(height) }
        func block(isWhole: Bool) throws(RPCError) -> JSONValue { try history.block(named: named, isWhole: isWhole) }
        if method.hasPrefix("eth_getBlockBy") { return try block(isWhole: arguments.flag(1) ?? false) }
        if method.hasPrefix("klay_getBlockBy") {
            let name: String = if case .hash(let hash) = reference { hash.hex } else { height.quantity }
            return try ask([.string(name), .bool(arguments.flag(1) ?? false)], about: named)
        }
        // These follow from the block, and many providers lack them.
        if method.hasPrefix("eth_getHeaderBy") {
            let fields: [JSONObject.Member]? = try block(isWhole: false).object?.members
            return fields.map { .object(JSONObject($0.filter { $0.name != "transactions" })) } ?? .null
        }
        if method.hasPrefix("eth_getBlockTransactionCountBy") {
            return try block(isWhole: false)["transactions"]?.array.map { .string(UInt64($0.count).quantity) } ?? .null
        }
        if case .hash = reference { return try ask(arguments.values, about: named) }
        var values: [JSONValue] = arguments.values
        values += [JSONValue](repeating: .null, count: max(0, index + 1 - values.count))
        values[index] = .string(height.quantity)
        return try ask(values, about: named)
    }

    private func ask(_ parameters: [JSONValue], about subject: HistorySubject) throws(RPCError) -> JSONValue {
        try history.resultOrDerived(of: RawRequest(method, parameters: parameters), about: subject)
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
