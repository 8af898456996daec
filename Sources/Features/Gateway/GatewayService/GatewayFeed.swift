import Chain
import ChainAccess
import ChainClient
import EthRPC
import GatewayAgents
import JSON
import NIOCore
import NodeAPI
import Primitives
import RPCServer
import Waiting

/// Follows the chain for filters and subscriptions. They are the gateway's own, so they outlast any node, and the
/// upstream needs only HTTP. It lives in the gateway's actor.
final class GatewayFeed {
    private typealias Tracker = ChainTracker<JSONValue>
    /// The name that faults match. Without a topic, the upstream's notifications are passed on.
    typealias Subject = (name: String, topic: Topic?)

    let filters: Filters = Filters(limits: RPCLimits())
    let subscriptions: Subscriptions<Subject> = Subscriptions(limits: RPCLimits())
    /// Both are set once the gateway listens.
    var sink: NotificationSink?
    var notify: (Subscription<Subject>, JSONValue) -> Void = { _, _ in }
    /// If it is set, the chain ends at its head.
    var validated: ValidatedChain?
    /// Since when listeners have been waiting for blocks or logs, and why.
    private var delay: (since: ContinuousClock.Instant, reason: String)?
    private let upstreams: UpstreamPool
    private let loop: any EventLoop
    private var tracker: Tracker = Tracker()
    /// Kept so that a round without a new validated block needs no request.
    private var validatedHead: Tracker.Block?
    private var relays: [UInt256: (upstream: Int, stream: WebSocketStream)] = [:]
    /// The node's filter for pending transactions.
    private var pendingFilter: JSONValue?
    /// How many blocks from before the start one round fetches. It halves if the upstream refuses.
    private var ancestorBatch: Int = GatewayFeed.ancestorBatchMax
    private var isUpdating: Bool = false { didSet { updates.notify() } }
    private let updates: ChangeSignal = ChangeSignal()

    private static let methods: Set<String> = [
        "eth_newFilter", "eth_newBlockFilter", "eth_newPendingTransactionFilter", "eth_getFilterChanges",
        "eth_getFilterLogs", "eth_uninstallFilter",
    ]
    /// Within the batch limit of free plans.
    private static let ancestorBatchMax: Int = 8
    private static let delayMax: Duration = .seconds(5)
    private static let bodyFields: Set<String> = ["transactions", "uncles", "withdrawals", "size", "totalDifficulty"]

    init(_ upstreams: UpstreamPool, on loop: any EventLoop) { (self.upstreams, self.loop) = (upstreams, loop) }

    var problems: [String] {
        delay.map { .now - $0.since < Self.delayMax ? [] : ["filters and subscriptions are stalled: \($0.reason)"] }
            ?? []
    }

    static func serves(_ call: GatewayCall, in request: GatewayRequest) -> Bool {
        methods.contains(call.name)
            || (request.isOverWebSocket && (call.name.hasSuffix("_subscribe") || call.name.hasSuffix("_unsubscribe")))
    }

    /// Passes a subscription on over a WebSocket. It ends with that connection, and so does the client's.
    func relay(_ call: GatewayCall, as id: UInt256) async throws(RPCError) {
        let index: Int = try await upstreams.chosen()
        let response: JSONValue? = await withCheckedContinuation { continuation in
            var waiting: CheckedContinuation<JSONValue?, Never>? = continuation
            let stream = WebSocketStream(to: upstreams.upstreams[index].address, on: loop, sending: call.json.encoded) {
                [self] message in
                let json: JSONValue? = message.flatMap { try? JSONParser.parse($0) }
                if let first = waiting.take() { return first.resume(returning: json) }
                guard let subscription = subscriptions.all.first(where: { $0.id == id }) else { return }
                if let result = json?["params"]?["result"] {
                    notify(subscription, result)
                } else {
                    sink?.close(subscription.subscriber)
                }
            }
            relays[id] = (index, stream)
        }
        guard response?["result"] == nil else { return }
        throw response?.error ?? .server("this subscription needs a WebSocket, and the upstream has accepted none")
    }

    /// Catches up with the chain, and tells each listener. If the upstream throttles or lacks logs, it continues next time.
    ///
    /// - Parameter joining: A topic that somebody is about to listen to, for which it must reach the head.
    func update(joining: Topic? = nil) async throws(RPCError) {
        guard await updates.wait(until: { !isUpdating }) else { throw .timeout }
        isUpdating = true
        defer { isUpdating = false }
        for subscription in subscriptions.all where sink?.isSilent(subscription.subscriber) == nil {
            subscriptions.removeAll(of: subscription.subscriber)
        }
        for (id, relay) in relays
        where relay.upstream != upstreams.current || !subscriptions.all.contains(where: { $0.id == id }) {
            relays.removeValue(forKey: id)?.stream.close()
        }
        let listened: [Topic] = filters.topics + subscriptions.all.compactMap(\.topic.topic)
        if listened.isEmpty { (tracker, ancestorBatch, delay) = (Tracker(), Self.ancestorBatchMax, nil) }
        guard joining != nil || (!listened.isEmpty && upstreams.restTime == .zero) else { return }
        do throws(RPCError) {
            let wantsPending: Bool = (listened + [joining]).contains { if case .pending = $0 { true } else { false } }
            if wantsPending { publish(.pending(try await pendingHashes())) } else { pendingFilter = nil }
            try await followChain(wantsLogs: listened.contains { if case .logs = $0 { true } else { false } })
            delay = nil
        } catch {
            delay = (delay?.since ?? .now, error.message)
            guard joining == nil, error.code == RPCError.busy.code else { throw error }
        }
    }

    private func publish(_ event: FeedEvent) {
        filters.publish(event)
        for subscription in subscriptions.all {
            for result in subscription.topic.topic?.results(of: event, isSubscription: true) ?? [] {
                notify(subscription, result)
            }
        }
    }

    private func pendingHashes() async throws(RPCError) -> [JSONValue] {
        // After a failover the new node does not know the filter.
        if let id = pendingFilter,
            let hashes = try await upstreams.callUnlessRefused(RawRequest("eth_getFilterChanges", id))?.array
        {
            return hashes
        }
        pendingFilter = try await upstreams.call(RawRequest("eth_newPendingTransactionFilter"))
        return []
    }

    private func followChain(wantsLogs: Bool) async throws(RPCError) {
        let head: Tracker.Block = try await fetchHead()
        tracker.see(head: head, mayShrink: validated != nil || !upstreams.isHosted)
        while let step = tracker.next(wantsLogs: wantsLogs) {
            switch step {
            case .fetchBlock(let hash):
                guard tracker.add(try await fetchBlock(.hash(hash))) else {
                    throw .server("the upstream has returned another block than \(hash.hex)")
                }
            case .fetchLogs(let block): tracker.accept(try await logs(of: block))
            case .added(let block): publish(.added(Self.feedBlock(block)))
            case .removed(let blocks): for block in blocks { publish(.removed(Self.feedBlock(block))) }
            case .lost:
                filters.removeAll()
                for subscription in subscriptions.all { sink?.close(subscription.subscriber) }
            }
        }
        let heights: [Height] = tracker.missingAncestors(countMax: ancestorBatch)
        let found: [JSONValue] = await upstreams.results(ofOptional: heights.map { EthAPI.block(.height($0)).raw })
        if found.count(where: { (try? Self.block($0)).map { tracker.add(ancestor: $0) } == true }) < heights.count {
            ancestorBatch /= 2
        }
    }

    private func logs(of block: Tracker.Block) async throws(RPCError) -> [(log: Log, content: JSONValue)] {
        let found: [JSONValue]
        if let validated {
            let filter: JSONValue = ["blockHash": .string(block.hash.hex)]
            found = try await validated.result(of: RawRequest(EthAPI.logs.name, filter)).array ?? []
        } else {
            found = try await upstreams.logs(ofBlock: block.hash, transactions: block.transactions, bloom: block.bloom)
        }
        do { return try found.map { (try ChainLog(json: $0).log, $0) } } catch {
            throw await upstreams.lagging("block \(block.height) has an invalid log: \(error)")
        }
    }

    private func fetchHead() async throws(RPCError) -> Tracker.Block {
        guard let validated else { return try await fetchBlock(.latest) }
        let hash: Hash32 = try await validated.requireHead().hash
        if let validatedHead, validatedHead.hash == hash { return validatedHead }
        let block: Tracker.Block = try await fetchBlock(.hash(hash))
        validatedHead = block
        return block
    }

    /// Null comes from a server that lags, or follows a rollback. The next round starts from the head again.
    private func fetchBlock(_ block: BlockReference) async throws(RPCError) -> Tracker.Block {
        let request: RawRequest = EthAPI.block(block).raw
        let found: JSONValue =
            if let validated { try await validated.result(of: request) } else { try await upstreams.call(request) }
        guard !found.isNull else { throw RPCError(code: RPCError.busy.code, message: "a block is gone") }
        return try Self.block(found)
    }

    private static func block(_ json: JSONValue) throws(RPCError) -> Tracker.Block {
        guard case .object(let fields) = json, let height = json["number"]?.unsigned,
            let hash = try? Hash32(hex: json["hash"]?.string ?? ""),
            let parent = try? Hash32(hex: json["parentHash"]?.string ?? "")
        else { throw .server("the upstream has returned an invalid block") }
        return Tracker.Block(
            height: height, hash: hash, parent: parent, transactions: json.transactionHashes, bloom: json.bloom,
            content: .object(fields.dictionary.filter { !bodyFields.contains($0.key) }))
    }

    private static func feedBlock(_ block: Tracker.Block) -> FeedBlock {
        FeedBlock(height: block.height, hash: block.hash, header: block.content) { isWanted in
            (block.logs ?? []).filter { isWanted($0.log) }.map(\.content)
        }
    }
}
