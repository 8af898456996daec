import Chain
import ChainAccess
import Configuration
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import RPCServer
import Waiting

/// What the gateway remembers for the faults that change the chain itself.
struct ChainFaultState {
    /// The highest block that a client has been told is finalized.
    var finalized: Height = 0
    /// The head when it last decided on new blocks.
    fileprivate var decidedAt: Height?
    fileprivate var isDeciding: Bool = false
    var isReorganizing: Bool = false { didSet { turns.notify() } }
    /// Requests that a node is working on.
    var requestCount: Int = 0 { didSet { if isReorganizing { turns.notify() } } }
    /// Requests and reorganizations wait for each other.
    fileprivate let turns: ChangeSignal = ChangeSignal()
    /// The base fee before the spike, and when it returns. That is not known until the spike's block is mined.
    fileprivate var spike: (baseFee: UInt256, end: ContinuousClock.Instant?)?
    /// The base fee with which the last spike has ended, and a block that has it.
    fileprivate var restored: (baseFee: UInt256, height: Height)?
}

/// A signed transaction that a rollback is about to drop.
private struct SavedTransaction {
    let sender: String?
    let raw: JSONValue
}

// Reorganizations and fee spikes, by the cheat codes that Firetower shares with anvil.
extension Gateway {
    private static let waitInterval: Duration = .milliseconds(2)
    /// How long a reorganization waits for requests that have begun.
    private static let drainTimeout: Duration = .seconds(2)
    private static let blockTimeout: Duration = .milliseconds(500)
    /// Of the blocks that have appeared since the last look, only so many can be struck.
    private static let decidedBlocksMax: Height = 64
    private static let savedTransactionsMax: Int = 20_000
    /// So that a spike also works on a chain whose base fee has fallen to nothing.
    private static let spikeBaseFeeMin: UInt256 = 1_000_000_000

    func requireSupport(for rules: [GatewayRule]) async throws(RPCError) {
        guard let rule = rules.first(where: { $0.fault.occasion == .block }) else { return }
        do { _ = try await upstreams.call(RawRequest("anvil_getAutomine")) } catch {
            throw .server("\(rule.fault.rawValue) needs a chain with cheat codes: \(error.message)")
        }
        guard rules.contains(where: { $0.fault == .feeSpike }),
            try await upstreams.call(EthAPI.block(.latest).raw)["baseFeePerGas"]?.isNull ?? true
        else { return }
        throw .server("fee-spike needs the London hardfork or a later one: the chain has no base fee")
    }

    /// Nil if finality does not lag.
    func finalizedHeight(at head: Height) -> Height? {
        // Only a rollback from outside takes a finalized block back.
        chain.finalized = min(chain.finalized, head)
        let lag: Height = schedule.finalityLag(at: age)
        return lag == 0 ? nil : max(chain.finalized, head - min(lag, head))
    }

    /// Clients never see a reorganization half done.
    func betweenReorgs<Value>(_ body: () async throws(RPCError) -> Value) async throws(RPCError) -> Value {
        guard await chain.turns.wait(until: { !chain.isReorganizing }) else { throw .timeout }
        chain.requestCount += 1
        defer { chain.requestCount -= 1 }
        return try await body()
    }

    /// Decides on each new block, and carries out the faults that strike. A failure is logged.
    func disturbChain() async {
        if let end = chain.spike?.end, .now >= end { await endFeeSpike() }
        guard schedule.has(.reorg) || schedule.has(.feeSpike) else { return chain.decidedAt = nil }
        guard !chain.isDeciding else { return }
        chain.isDeciding = true
        defer { chain.isDeciding = false }
        do throws(RPCError) {
            let head: Height = try await betweenReorgs { () throws(RPCError) in try await upstreams.height() }
            let count: Height = min(head - min(chain.decidedAt ?? head, head), Self.decidedBlocksMax)
            chain.decidedAt = head
            let decisions: [FaultDecision] = (0..<count).flatMap { _ in
                schedule.decide(on: .block, FaultSchedule.blockMethod, at: age)
            }
            if var decision = strike(.reorg, in: decisions, if: { _ in head > finalizedHeight(at: head) ?? 0 }) {
                let depth: Height = decision.generator.pick(1...decision.rule.amount)
                let effect: String? = try await reorganize(1...depth, decision.rule.handling, &decision.generator)
                if let effect { record(decision, nil, effect) }
            }
            if chain.spike == nil, let decision = strike(.feeSpike, in: decisions) {
                record(decision, nil, try await raiseBaseFee(by: decision.rule.amount, for: decision.rule.delay))
            }
        } catch {
            if !Task.isCancelled { log("cannot disturb the chain: \(error.message)") }
        }
    }

    // MARK: Reorganizations

    /// Replaces as many of the latest blocks as `depths` and the finalized block allow, by one more.
    ///
    /// - Returns: What it has done. Nil if the finalized block is too near.
    func reorganize(
        _ depths: ClosedRange<Height>, _ handling: ReorgHandling, _ generator: inout SeededGenerator
    ) async throws(RPCError) -> String? {
        guard await chain.turns.wait(until: { !chain.isReorganizing }) else { throw .timeout }
        chain.isReorganizing = true
        defer { chain.isReorganizing = false }
        // A request that takes longer waits for a block, and must not prevent the fault.
        _ = await chain.turns.wait(atMost: Self.drainTimeout) { chain.requestCount == 0 }
        guard await !upstreams.hasProvenFault() else {
            throw .server("a node has stopped at a proven fault, which a reorganization would erase: run `recover`")
        }
        // The pool first: a block that comes in between then has only transactions that are saved.
        let pending: [SavedTransaction] = try await save(pooledTransactions())
        let head: Height = try await upstreams.height()
        let depth: Height = min(depths.upperBound, head - (finalizedHeight(at: head) ?? chain.finalized))
        guard depths.contains(depth) else { return nil }
        var blocks: [[SavedTransaction]] = []
        for height in head - depth + 1...head {
            let block: JSONValue = try await upstreams.call(EthAPI.fullBlock(.height(height)).raw)
            blocks.append(try await save(block["transactions"]?.array ?? []))
        }
        let mined: [SavedTransaction] = Array(blocks.joined())
        let handling: ReorgHandling =
            handling == .random ? generator.oneOf([.keep, .reorder, .delay, .drop]) : handling
        var refused: Int = 0
        if handling == .keep, try await rollBackKeepingTransactions(to: head - depth) {
            _ = try await rebuild(blocks.map { _ in [] }, cheatCodes: [:], after: head - depth)
        } else {
            if handling == .reorder { blocks = Self.reordered(blocks, &generator) }
            if handling == .delay || handling == .drop { blocks = blocks.map { _ in [] } }
            let cheatCodes: [Height: [Override.Change]] = try await cheatCodes(after: head - depth + 1...head)
            // anvil's rollback keeps the pool, whose transactions would get into the rebuilt blocks.
            if !pending.isEmpty { _ = try await upstreams.call(RawRequest("anvil_dropAllTransactions")) }
            do { _ = try await upstreams.call(RawRequest("anvil_rollback", .integer(Int(depth)))) } catch {
                _ = try await resend(pending)
                throw error
            }
            refused = try await rebuild(blocks, cheatCodes: cheatCodes, after: head - depth)
            let unmined: [SavedTransaction] = pending.filter { entry in !mined.contains { $0.raw == entry.raw } }
            refused += try await resend((handling == .delay ? mined : []) + unmined)
        }
        chain.decidedAt = try await upstreams.height()
        let verb: String = [.keep: "kept", .reorder: "reordered", .delay: "delayed"][handling] ?? "dropped"
        return "replaced \(depth.counted("block")) after block \(head - depth), and \(verb) "
            + mined.count.counted("transaction")
            + (refused == 0 ? "" : "; the node has refused \(refused) of those sent again")
    }

    /// Only the nodes can also keep what clients send to them directly in the meantime.
    ///
    /// - Returns: False if the upstream has refused, as any but a Firetower node does.
    private func rollBackKeepingTransactions(to height: Height) async throws(RPCError) -> Bool {
        let order: RollbackOrder = .init(to: .height(height), keepsTransactions: true)
        return try await upstreams.callUnlessRefused(RollbackAPI.rollBack(order).raw) != nil
    }

    /// By block: the cheat codes that were used after it. Only a Firetower node can tell.
    private func cheatCodes(after heights: ClosedRange<Height>) async throws(RPCError) -> [Height: [Override.Change]] {
        var found: [Height: [Override.Change]] = [:]
        for height in heights {
            let request: RPCRequest<[Override.Change]> = CheatCodeAPI.cheatCodes(height)
            guard let result = try await upstreams.callUnlessRefused(request.raw) else { break }
            if result.array?.isEmpty == false { found[height] = try UpstreamPool.read(result, as: request) }
        }
        return found
    }

    /// Mines these blocks and an empty one, and returns how many transactions the node has refused.
    private func rebuild(_ blocks: [[SavedTransaction]], cheatCodes: [Height: [Override.Change]], after base: Height)
        async throws(RPCError) -> Int
    {
        // Otherwise a spike would return with the rollback, and the next one would multiply it.
        if let (baseFee, height) = chain.restored, base < height, chain.spike == nil {
            try await upstreams.call(CheatCodeAPI.setNextBaseFee(baseFee))
            chain.restored = (baseFee, try await upstreams.height() + 1)
        }
        var refused: Int = 0
        for (height, block) in zip((base + 1)..., blocks + [[]]) {
            if let codes = cheatCodes[height - 1] { try await upstreams.call(CheatCodeAPI.repeatCheatCodes(codes)) }
            let count: Int = try await resend(block)
            refused += count
            // An order for a block would race with the one that the transactions cause.
            let minesAtOnce: Bool =
                count < block.count ? try await upstreams.call(RawRequest("anvil_getAutomine")) == .bool(true) : false
            let poll: Poll = Poll(every: Self.waitInterval, atMost: minesAtOnce ? Self.blockTimeout : .zero)
            if try await !poll.until({ () throws(RPCError) in try await upstreams.height() >= height }) {
                _ = try await upstreams.call(CheatCodeAPI.mine(nil).raw)
            }
        }
        return refused
    }

    private func pooledTransactions() async throws(RPCError) -> [JSONValue] {
        // By state, sender and nonce.
        func values(_ object: JSONValue) -> [JSONValue] { object.object?.members.map(\.value) ?? [] }
        func nonce(_ transaction: JSONValue) -> UInt64 { transaction["nonce"]?.quantity ?? 0 }
        return values(try await upstreams.call(RawRequest("txpool_content"))).flatMap(values).flatMap(values).sorted {
            nonce($0) < nonce($1)
        }
    }

    private func save(_ transactions: [JSONValue]) async throws(RPCError) -> [SavedTransaction] {
        guard transactions.count <= Self.savedTransactionsMax else {
            throw .server(
                "a reorganization can send \(Self.savedTransactionsMax.grouped) transactions of a block again")
        }
        var saved: [SavedTransaction] = []
        for transaction in transactions {
            let raw: JSONValue = try await upstreams.call(
                RawRequest("eth_getRawTransactionByHash", transaction["hash"] ?? .null))
            if !raw.isNull { saved.append(SavedTransaction(sender: transaction["from"]?.string, raw: raw)) }
        }
        return saved
    }

    /// Shuffles the senders' turns. Each sender's transactions keep their order, and each block its size.
    private static func reordered(_ blocks: [[SavedTransaction]], _ generator: inout SeededGenerator)
        -> [[SavedTransaction]]
    {
        var queues: [String?: ArraySlice<SavedTransaction>] = Dictionary(grouping: blocks.joined(), by: \.sender)
            .mapValues { $0[...] }
        let before: [String?] = blocks.joined().map(\.sender)
        let shuffled: [String?] = generator.shuffled(before)
        var turns: ArraySlice<String?> = (shuffled == before ? before.reversed() : shuffled)[...]
        return blocks.map { block in block.compactMap { _ in queues[turns.removeFirst()]?.popFirst() } }
    }

    /// - Returns: How many the node has refused, for example because what they depend on comes later now.
    private func resend(_ transactions: [SavedTransaction]) async throws(RPCError) -> Int {
        var refused: Int = 0
        for transaction in transactions
        where try await upstreams.callUnlessRefused(RawRequest(EthAPI.sendRawTransaction.name, transaction.raw)) == nil
        {
            refused += 1
        }
        return refused
    }

    // MARK: Fee spikes

    func raiseBaseFee(by factor: UInt64, for duration: Duration) async throws(RPCError) -> String {
        let block: JSONValue = try await upstreams.call(EthAPI.block(.latest).raw)
        guard let fee = chain.spike?.baseFee ?? (try? block["baseFeePerGas"].map(wideQuantityArgument))
        else { throw .server("the chain has no base fee") }
        let raised: UInt256 = max(fee, Self.spikeBaseFeeMin) &* UInt256(factor)
        chain.spike = (fee, nil)
        defer { chain.spike?.end = .now + duration }
        _ = try await setBaseFee(raised)
        return "raised the base fee from \(fee) to \(raised) peb for \(duration.text)"
    }

    func endFeeSpike() async {
        guard let spike = chain.spike.take() else { return }
        do { chain.restored = (spike.baseFee, try await setBaseFee(spike.baseFee)) } catch {
            log("cannot restore the base fee: \(error.message)")
        }
    }

    /// - Returns: The height afterwards.
    private func setBaseFee(_ fee: UInt256) async throws(RPCError) -> Height {
        try await betweenReorgs { () throws(RPCError) in
            try await upstreams.call(CheatCodeAPI.setNextBaseFee(fee))
            _ = try await upstreams.call(CheatCodeAPI.mine(nil).raw)
            let height: Height = try await upstreams.height()
            chain.decidedAt = height
            return height
        }
    }
}
