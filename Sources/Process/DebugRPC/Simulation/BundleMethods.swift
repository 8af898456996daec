import Calls
import Chain
import Crypto
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// eth_callMany and eth_callBundle, in anvil's formats.
func bundleMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_callMany, "Runs bundles of calls, each call on the state that the previous one left.",
            [
                .required("bundles", .bundles), .optional("state", .bundleState),
                .optional("stateOverrides", .stateOverrides),
            ],
            result: "for each bundle, an array of objects: value or error",
            .asking { arguments, writer throws(RPCError) in try await context.runCallBundles(arguments, &writer) }),
        RPCMethod(
            EthMethod.eth_callBundle,
            "Runs signed transactions without sending them, and reports what the coinbase earns.",
            [.required("bundle", .signedBundle)], result: "object: results, bundleHash, coinbaseDiff and other totals",
            .asking { arguments, writer throws(RPCError) in try await context.runSignedBundle(arguments, &writer) }),
    ]
}

private struct CallBundle {
    let calls: [CallRequest]
    let overrides: BlockOverrides

    init(_ value: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(value)
        calls = try object.items("transactions", CallRequest.init) ?? []
        overrides = try object.optional("blockOverride", with: BlockOverrides.init) ?? .none
    }
}

private struct SignedBundle {
    /// Seconds after the state's block, unless the bundle has a timestamp.
    static let delay: UInt64 = 12

    let envelopes: [Bytes]
    let state: BlockReference
    let overrides: BlockOverrides

    init(_ value: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(value)
        envelopes = try object.items("txs", dataArgument) ?? []
        guard try transactionIndex(in: value) == nil else {
            throw object.mismatch("transactionIndex", expected: "-1, because a bundle starts at the end of a block")
        }
        state = try object.optional("stateBlockNumber", with: looseBlockArgument) ?? .latest
        overrides = BlockOverrides(
            number: try object.optional("blockNumber", with: looseQuantity),
            difficulty: try object.optional("difficulty", with: looseWideQuantity),
            time: try object.optional("timestamp", with: looseQuantity),
            gasLimit: try object.optional("gasLimit", with: looseQuantity),
            feeRecipient: try object.optional("coinbase", .addressArgument),
            baseFeePerGas: try object.optional("baseFee", with: looseWideQuantity))
    }
}

/// Where the calls of eth_callMany start.
private struct BundleStart {
    var block: BlockReference = .latest
    /// How many of the block's transactions run first. Nil for the state after the block.
    var index: UInt64?
}

extension BundleStart {
    init(_ value: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(value)
        block = try object.optional("blockNumber", with: looseBlockArgument) ?? .latest
        index = try transactionIndex(in: value)
        guard index == nil || block != .pending else {
            throw object.mismatch("transactionIndex", expected: "-1 for the pending block")
        }
    }
}

/// Nil if the field is missing or -1, which both mean the end of the block.
private func transactionIndex(in value: JSONValue) throws(JSONMismatch) -> UInt64? {
    guard value["transactionIndex"] != .number("-1") else { return nil }
    return try JSONReader(value).optional("transactionIndex", with: looseQuantity)
}

/// What the coinbase gets from one transaction, or from a whole bundle.
private struct CoinbaseIncome {
    let total: UInt256
    let fees: UInt256

    init(from before: UInt256, to after: UInt256, fees: UInt256) {
        (total, self.fees) = (after - min(before, after), fees)
    }

    func write(to writer: inout JSONWriter) {
        writer.decimalField("coinbaseDiff", total)
        writer.decimalField("gasFees", fees)
        writer.decimalField("ethSentToCoinbase", total - min(fees, total))
    }
}

extension RPCContext {
    fileprivate func runCallBundles(_ arguments: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        let given: [JSONValue] = arguments[0]?.array ?? []
        try checkSimulatedCalls(given.reduce(0) { $0 + max($1["transactions"]?.array?.count ?? 0, 1) })
        let bundles: [CallBundle] = try arguments.read(0) { value throws(JSONMismatch) in
            guard let items = value.array else {
                throw JSONMismatch("expected an array of bundles, found \(value.kind)")
            }
            return try items.map(CallBundle.init)
        }
        guard !bundles.isEmpty else { throw .invalidParameters("bundles are empty.") }
        let start: BundleStart = try arguments.readOptional(1, BundleStart.init) ?? BundleStart()
        let overrides: StateOverrides = try arguments.readOptional(2, StateOverrides.init) ?? .none
        if let base = try EarlierBlock(start.block, in: self, includingLast: start.index != nil) {
            let state: JSONValue = try arguments.required(1).setting(["blockNumber": base.selector])
            return writer.value(
                try base.result(
                    of: EthMethod.eth_callMany.rawValue, [arguments.required(0), state] + arguments.values.dropFirst(2))
            )
        }
        let view: RPCContext = try await at(start.block)
        var run: BundleRun = try view.bundleRun(
            at: view.stateHeight(start.block), before: start.index, supposing: overrides)
        writer.beginArray()
        for bundle in bundles {
            run.apply(try bundle.overrides.checkedForCall())
            writer.beginArray()
            for call in bundle.calls {
                writer.bundledCall(try answering(limits) { () throws(CallError) in try run.run(call) })
                try writer.checkSize()
            }
            writer.endArray()
            run.advance(seconds: 1)
        }
        writer.endArray()
    }

    fileprivate func runSignedBundle(_ arguments: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        let bundle: SignedBundle = try arguments.read(0, SignedBundle.init)
        guard !bundle.envelopes.isEmpty else { throw .invalidParameters("bundle missing txs") }
        guard bundle.overrides.number ?? 0 > 0 else { throw .invalidParameters("bundle missing blockNumber") }
        try checkSimulatedCalls(bundle.envelopes.count)
        if let base = try EarlierBlock(bundle.state, in: self) {
            let pinned: JSONValue = try arguments.required(0).setting(["stateBlockNumber": base.selector])
            return writer.value(try base.result(of: EthMethod.eth_callBundle.rawValue, [pinned]))
        }
        let view: RPCContext = try await at(bundle.state)
        let height: Height = try view.stateHeight(bundle.state)
        var run: BundleRun = try view.bundleRun(at: height, supposing: .none)
        run.advance(seconds: SignedBundle.delay)
        run.apply(bundle.overrides)
        func balance() throws(RPCError) -> UInt256 {
            try answering(limits) { () throws(CallError) in try run.coinbaseBalance() }
        }
        let start: UInt256 = try balance()
        var (hashes, gasUsed, fees): (Bytes, Gas, UInt256) = ([], 0, 0)
        writer.beginObject()
        writer.name("results")
        writer.beginArray()
        for envelope in bundle.envelopes {
            let (transaction, sender): (Transaction, Address) = try view.bundledTransaction(envelope, above: height)
            let before: UInt256 = try balance()
            let step: BundleStep = try answering(limits) { () throws(CallError) in
                try run.run(transaction, from: sender)
            }
            let income = CoinbaseIncome(from: before, to: try balance(), fees: step.tip &* UInt256(step.gasUsed))
            writer.bundledTransaction(transaction, from: sender, step, income)
            try writer.checkSize()
            hashes += transaction.hash.bytes
            (gasUsed, fees) = (gasUsed + step.gasUsed, fees &+ income.fees)
        }
        writer.endArray()
        let income = CoinbaseIncome(from: start, to: try balance(), fees: fees)
        income.write(to: &writer)
        writer.decimalField("bundleGasPrice", income.total / UInt256(gasUsed))
        writer.name("bundleHash")
        writer.hex(keccak256(hashes))
        writer.name("stateBlockNumber")
        writer.number(height)
        writer.name("totalGasUsed")
        writer.number(gasUsed)
        writer.endObject()
    }

    func checkSimulatedCalls(_ count: Int) throws(RPCError) {
        guard count > limits.simulatedCallsMax else { return }
        throw CallError.simulation(.tooManyCalls(limit: limits.simulatedCallsMax, found: count)).inRPCTerms(limits)
    }

    /// The state before the transaction at `index` of a block. Nil if the block has no such transaction.
    private func state(at height: Height, before index: UInt64) throws(RPCError) -> CallState? {
        guard let block = try blocks.block(at: height), index < block.block.transactions.count else { return nil }
        var replay: BlockReplay = try replay(block)
        try answering(limits) { () throws(CallError) in _ = try replay.run(first: Int(index)) }
        return replay.stage.commit()
    }

    private func bundleRun(at height: Height, before index: UInt64? = nil, supposing overrides: StateOverrides)
        throws(RPCError) -> BundleRun
    {
        let inside: CallState? = if let index { try state(at: height, before: index) } else { nil }
        let profile: ChainProfile = try index == nil ? profile(above: height) : profile(at: height)
        let gasMax: Gas = try gasCap(above: height)
        return try answering(limits) { () throws(CallError) in
            try BundleRun(
                at: height, supposing: overrides, on: chain, under: profile, within: .after(limits.callTimeout),
                gasMax: gasMax, continuing: inside)
        }
    }

    private func bundledTransaction(_ envelope: Bytes, above height: Height) throws(RPCError) -> (Transaction, Address)
    {
        let (profile, head): (ChainProfile, LoadedBlock) = try (profile(above: height), head())
        do throws(TransactionError) {
            let transaction: Transaction = try profile.pooledTransaction(envelope)
            try profile.check(transaction, after: head.header)
            return (transaction, try transaction.recoverSender())
        } catch {
            throw error.inRPCTerms
        }
    }
}

extension JSONWriter {
    fileprivate mutating func decimalField(_ field: StaticString, _ amount: UInt256) {
        name(field)
        string("\(amount)")
    }

    /// The error is only the reason of a revert, without the usual prefix.
    fileprivate mutating func bundledCall(_ step: BundleStep) {
        guard let failure = step.failure else { return value(["value": .string(step.output.hex)]) }
        let (message, prefix): (String, String) = (
            RPCError.simulated(failure, as: .anvil).message, "execution reverted: "
        )
        value([
            "error": .string(message.hasPrefix(prefix) ? String(message.dropFirst(prefix.count)) : "execution failed")
        ])
    }

    fileprivate mutating func bundledTransaction(
        _ transaction: Transaction, from sender: Address, _ step: BundleStep, _ income: CoinbaseIncome
    ) {
        beginObject()
        name("txHash")
        hex(transaction.hash)
        name("fromAddress")
        hex(sender)
        name("toAddress")
        if let recipient = transaction.to { hex(recipient) } else { null() }
        name("gasUsed")
        number(step.gasUsed)
        decimalField("gasPrice", step.tip)
        income.write(to: &self)
        if step.failure == nil { name("value") } else { name("revert") }
        hex(step.output)
        endObject()
    }
}
