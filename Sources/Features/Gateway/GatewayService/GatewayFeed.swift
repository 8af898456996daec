import Chain
import ChainAccess
import ChainClient
import JSON
import Primitives
import RPCServer
import ServiceHost
import Waiting

/// Follows the chain for filters and subscriptions. They are the gateway's own, so they outlast any node, and the
/// upstream needs only HTTP. It lives in the gateway's actor.
final class GatewayFeed {
    struct Subscription {
        let id: String
        let topic: FeedTopic
        let socket: GatewaySocket
    }

    let filters = PollingFilters()
    private(set) var subscriptions: [Subscription] = []
    private let upstreams: UpstreamPool
    /// Oldest first. Empty while nobody listens.
    private var recent: [FeedBlock] = []
    private var recentLogCounts: [Int] = []
    /// The node's filter for pending transactions.
    private var pendingFilter: JSONValue?
    private var isUpdating: Bool = false { didSet { updates.notify() } }
    private let updates: ChangeSignal = ChangeSignal()

    private static let methods: Set<String> = [
        "eth_newFilter", "eth_newBlockFilter", "eth_newPendingTransactionFilter", "eth_getFilterChanges",
        "eth_getFilterLogs", "eth_uninstallFilter",
    ]
    /// A reorganization that is deeper than what is kept, or a longer gap, ends all filters and subscriptions.
    private static let (blocksMax, logsMax, gapMax): (Int, Int, Int) = (128, 100_000, 1_024)
    private static let bodyFields: Set<String> = ["transactions", "uncles", "withdrawals", "size", "totalDifficulty"]

    init(_ upstreams: UpstreamPool) { self.upstreams = upstreams }

    static func serves(_ call: GatewayCall, over socket: GatewaySocket?) -> Bool {
        methods.contains(call.name) || (socket != nil && ["eth_subscribe", "eth_unsubscribe"].contains(call.name))
    }

    func subscribe(to topic: FeedTopic, on socket: GatewaySocket) throws(RPCError) -> String {
        let limits = RPCLimits()
        guard subscriptions.count < limits.subscriptionsMax,
            subscriptions.count(where: { $0.socket === socket }) < limits.subscriptionsPerConnectionMax
        else { throw .server("too many subscriptions") }
        let id: String = PollingFilters.randomID().quantity
        subscriptions.append(Subscription(id: id, topic: topic, socket: socket))
        return id
    }

    func unsubscribe(_ id: String, on socket: GatewaySocket) -> Bool {
        guard let index = subscriptions.firstIndex(where: { $0.id == id && $0.socket === socket }) else { return false }
        subscriptions.remove(at: index)
        return true
    }

    /// Catches up with the chain, and tells `notify` what each subscriber gets.
    ///
    /// - Parameter joining: A topic that somebody is about to listen to.
    func update(joining: FeedTopic? = nil, notify: (Subscription, JSONTree) -> Void) async throws(RPCError) {
        guard await updates.wait(until: { !isUpdating }) else { throw .timeout }
        isUpdating = true
        defer { isUpdating = false }
        subscriptions.removeAll { !$0.socket.isOpen }
        let topics: [FeedTopic] = filters.topics + subscriptions.map(\.topic) + (joining.map { [$0] } ?? [])
        guard !topics.isEmpty else { return (recent, recentLogCounts, pendingFilter) = ([], [], nil) }
        var events: [FeedEvent] = []
        if topics.contains(where: \.isAboutPool) {
            events.append(.pending(try await pendingHashes()))
        } else {
            pendingFilter = nil
        }
        events += try await chainEvents()
        for event in events {
            filters.publish(event)
            for subscription in subscriptions {
                for result in subscription.topic.results(of: event, isSubscription: true) {
                    notify(subscription, result)
                }
            }
        }
    }

    private func pendingHashes() async throws(RPCError) -> [JSONTree] {
        // After a failover the new node does not know the filter.
        if let id = pendingFilter, let hashes = try await upstreams.callUnlessRefused("eth_getFilterChanges", id)?.array
        {
            return hashes.map(JSONTree.init)
        }
        pendingFilter = try await upstreams.call("eth_newPendingTransactionFilter")
        return []
    }

    private func chainEvents() async throws(RPCError) -> [FeedEvent] {
        var (header, added): (Header, [Header]) = (try await self.header("eth_getBlockByNumber", .string("latest")), [])
        guard let oldest = recent.first else {
            try await start(at: header)
            return []
        }
        while !recent.contains(where: { $0.hash == header.hash }) {
            guard header.height > oldest.height, added.count < Self.gapMax else {
                // Their owners must learn that they have missed something.
                filters.removeAll()
                for subscription in subscriptions { subscription.socket.close() }
                recent = []
                return try await chainEvents()
            }
            added.append(header)
            if header.parent == recent.last?.hash { break }
            header = try await self.header("eth_getBlockByHash", .string(header.parent.hex))
        }
        var new: [(block: FeedBlock, logCount: Int)] = []
        for header in added.reversed() { new.append(try await block(of: header)) }
        let kept: Int = recent.count { $0.height < added.last?.height ?? header.height + 1 }
        let events: [FeedEvent] = recent[kept...].map(FeedEvent.removed) + new.map { .added($0.block) }
        (recent, recentLogCounts) = (recent[..<kept] + new.map(\.block), recentLogCounts[..<kept] + new.map(\.logCount))
        while recent.count > Self.blocksMax || (recent.count > 1 && recentLogCounts.reduce(0, +) > Self.logsMax) {
            recent.removeFirst()
            recentLogCounts.removeFirst()
        }
        return events
    }

    /// Nobody has seen the logs of these blocks, but a reorganization may begin at any of them.
    private func start(at head: Header) async throws(RPCError) {
        var headers: [Header] = [head]
        while let last = headers.last, last.height > 0, headers.count <= GatewayRule.depthMax {
            headers.append(try await header("eth_getBlockByHash", .string(last.parent.hex)))
        }
        recent = headers.reversed().map { FeedBlock(height: $0.height, hash: $0.hash, header: nil) { _ in [] } }
        recentLogCounts = recent.map { _ in 0 }
    }

    private typealias Header = (height: Height, hash: Hash32, parent: Hash32, fields: [String: JSONTree])

    private func header(_ method: String, _ block: JSONValue) async throws(RPCError) -> Header {
        let json = JSONTree(try await upstreams.call(method, block, .bool(false)))
        guard case .object(let fields) = json, let height = json["number"]?.unsigned,
            let hash = try? Hash32(hex: json["hash"]?.text ?? ""),
            let parent = try? Hash32(hex: json["parentHash"]?.text ?? "")
        else { throw .server("\(method): the block is gone") }
        upstreams.note(height)
        return (height, hash, parent, fields.filter { !Self.bodyFields.contains($0.key) })
    }

    private func block(of header: Header) async throws(RPCError) -> (block: FeedBlock, logCount: Int) {
        var logs: [(log: Log, json: JSONTree)] = []
        if header.fields["logsBloom"]?.text?.dropFirst(2).allSatisfy({ $0 == "0" }) != true {
            let found: JSONValue = try await upstreams.call(
                "eth_getLogs", .fields(["blockHash": .string(header.hash.hex)]))
            for json in (found.array ?? []).map(JSONTree.init) {
                do { logs.append((try json.chainLog().log, json)) } catch { throw .server(error.description) }
            }
        }
        let block = FeedBlock(height: header.height, hash: header.hash, header: .object(header.fields)) {
            [logs] isWanted in
            logs.filter { isWanted($0.log) }.map(\.json)
        }
        return (block, logs.count)
    }
}
