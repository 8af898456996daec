import ChainClient
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import RPCServer
import Waiting

/// What `--validated-by` does with a call.
enum ValidatedAccess: Equatable {
    /// It shows nothing of any block, or it is a control of the network's operator.
    case unchanged
    /// It is answered as of the validated head.
    case pinned
    /// It sends a transaction, and returns its receipt once that is validated.
    case awaitsReceipt
    /// It reports on a node and its newest blocks, or the catalog does not say what it shows.
    case refused

    /// The reads without a subject that are about the node's settings, the pool or the next transaction.
    private static let harmlessPrefixes: [String] = [
        "eth_", "klay_", "net_", "web3_", "txpool_", "personal_", "ots_", "rpc", "anvil_getAutomine",
        "anvil_getBlobByHash", "anvil_getGenesisTime", "anvil_getIntervalMining", "anvil_getMiningPaused",
    ]

    init(_ call: GatewayCall) {
        if call.method.isEmpty || (call.beacon != nil && call.traits.subject == nil) {
            self = .unchanged
        } else if call.beacon == nil, MethodCatalog[call.method] == nil {
            self = .refused
        } else if call.traits.effect != .read {
            self = call.traits.hasReceipts ? .awaitsReceipt : .unchanged
        } else if call.name == EthAPI.nonce.name, (call[1]?["blockNumber"] ?? call[1]) == .string("pending") {
            // The next nonce must count the transactions of later blocks, or the client would use one twice.
            self = .unchanged
        } else if call.traits.anchor != nil || call.name == "eth_syncing" {
            self = .pinned
        } else {
            let isHarmless: Bool =
                call.traits.subject != nil || Self.harmlessPrefixes.contains(where: call.name.hasPrefix)
            self = isHarmless ? .unchanged : .refused
        }
    }

    static func refusal(of name: String) -> RPCError {
        RPCError(
            code: RPCError.methodNotFound(name).code,
            message: "\(name.prefix(RPCError.echoedTextMax)) is not available with --validated-by, because it may show "
                + "blocks that are not validated; ask a node")
    }
}

// `--validated-by` lies below the faults: they see a chain that ends at the validated head.
extension Gateway {
    /// The latest block that clients may see, before any fault.
    func servedHeight() async throws(RPCError) -> Height {
        guard let validated else { return try await upstreams.height() }
        return try await validated.requireHead().height
    }

    func isRestricted(_ call: GatewayCall) -> Bool { validated != nil && ValidatedAccess(call) != .unchanged }

    /// Passes a request on, and hides all that follows the validated head, if there is one.
    func forward(_ request: GatewayRequest) async throws(RPCError) -> GatewayReply {
        guard let validated, let call = request.calls.first(where: isRestricted) else {
            return try await forwardUnchanged(request)
        }
        // Only a batch beyond the limit has not been split into its calls.
        guard !request.isBatch else { return request.reply(RPCError(code: -32600, message: "batch too large")) }
        switch ValidatedAccess(call) {
        case .unchanged, .refused: return GatewayReply(.failure(ValidatedAccess.refusal(of: call.method)), to: call)
        case .awaitsReceipt: return try await sendAndAwaitReceipt(call, on: validated)
        case .pinned:
            if call.name == "eth_syncing" { return GatewayReply(.success(.bool(false)), to: call) }
            if call.traits.anchor == .head {
                return GatewayReply(.success(.quantity(try await servedHeight())), to: call)
            }
            return try await validated.read { head, index throws(RPCError) in
                try await pinnedReply(to: call, at: head, from: index)
            }
        }
    }

    private func pinnedReply(to call: GatewayCall, at head: Height, from index: Int) async throws(RPCError)
        -> GatewayReply
    {
        var tags: [String: Height] = [:]
        for tag in LaggingView.finalityTags(of: call) {
            tags[tag] = try await height(RawRequest(EthAPI.blockByNumber.name, .string(tag), false), from: index)
        }
        let view: LaggingView = LaggingView(pinnedAt: head, tags: tags)
        let pinned: GatewayCall
        switch view.pin(call) {
        case .answer(let outcome): return GatewayReply(outcome, to: call)
        case .forward(let rewritten): pinned = rewritten
        }
        // These come first, because even an error, such as a revert, would show something of the block.
        for lookUp in LaggingView.lookUps(before: pinned) {
            guard let height = try await height(lookUp, from: index), height <= head else {
                return GatewayReply(LaggingView.hiding(.null, of: call), to: call)
            }
        }
        let reply: GatewayReply
        if let beacon = pinned.beacon {
            reply = try await forward(beacon, for: pinned, from: index)
        } else {
            reply = try await upstreams.post(GatewayRequest(pinned), to: index)
        }
        let anchor: MethodTraits.Anchor? = call.traits.anchor
        guard anchor == .result || anchor == .resultTransaction || anchor == .searchPage || call.beacon?.slot != nil,
            let result = reply.responses.first?["result"], !result.isNull
        else { return reply }
        if anchor == .searchPage { return GatewayReply(.success(view.trimming(page: result)), to: call) }
        var shown: Height? = call.beacon?.height(of: result) ?? result.height
        if anchor == .resultTransaction {
            shown = try await height(RawRequest(EthAPI.transaction.name, result["hash"] ?? result), from: index)
        }
        if let shown, shown <= head { return reply }
        return GatewayReply(LaggingView.hiding(result, of: call), to: call)
    }

    /// Nil if the upstream knows no such block or mined transaction, or if the client's hash is invalid.
    private func height(_ lookUp: RawRequest, from index: Int) async throws(RPCError) -> Height? {
        let reply: GatewayReply = try await upstreams.post(GatewayRequest(GatewayCall(lookUp)), to: index)
        guard !reply.isThrottled else { throw .busy }
        guard !reply.isNodesFailure else { throw .internalError("the upstream has failed to answer \(lookUp.method)") }
        return reply.responses.first?["result"]?.height
    }

    private func sendAndAwaitReceipt(_ call: GatewayCall, on validated: ValidatedChain) async throws(RPCError)
        -> GatewayReply
    {
        let end: ContinuousClock.Instant = .now + Self.receiptTimeout(of: call)
        let sent: GatewayReply = try await forwardUnchanged(GatewayRequest(call))
        guard let hash = sent.responses.first?["result"]?["transactionHash"]?.string else { return sent }
        // The receipt is read again, because the first one may be from a branch that is discarded.
        let method: String = "\(call.method.prefix { $0 != "_" })_getTransactionReceipt"
        let query: GatewayRequest = GatewayRequest(GatewayCall(RawRequest(method, .string(hash))))
        repeat {
            let seen: UInt64 = validated.changes.count
            if let receipt = try await forward(query).responses.first?["result"], !receipt.isNull {
                return GatewayReply(.success(receipt), to: call)
            }
            await validated.changes.wait(beyond: seen, atMost: max(.zero, end - .now))
        } while .now < end && !Task.isCancelled
        return GatewayReply(.failure(Self.notMinedInTime(hash)), to: call)
    }
}
