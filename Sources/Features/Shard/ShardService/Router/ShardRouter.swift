import ABI
package import Chain
import ChainAccess
package import ChainClient
package import Crypto
import EthRPC
import JSON
package import Primitives
import RPCServer
import ShardAgents
import Synchronization
import Waiting

/// One JSON-RPC endpoint for all shards. It shows only what is final, and keeps nothing that the chains could not tell it
/// again, except the transactions that it has accepted.
package final class ShardRouter: Sendable {
    package struct Settings: Sendable {
        package let rules: ShardRules
        package let listen: Endpoint
        package let hostNames: [String]
        package let origins: [String]
        let token: Secret<String>?
        /// The accounts that it signs for.
        package let keys: [AccountKey]
        /// The file of the accepted transactions.
        package let poolPath: String

        package init(
            rules: ShardRules, listen: Endpoint, hostNames: [String], origins: [String], token: Secret<String>?,
            keys: [AccountKey],
            poolPath: String
        ) {
            (self.rules, self.listen, self.hostNames, self.origins) = (rules, listen, hostNames, origins)
            (self.token, self.keys, self.poolPath) = (token, keys, poolPath)
        }
    }

    struct State {
        /// Nil while it is rebuilt.
        var index: RouterIndex?
        /// The root's era that the index is of.
        var era: UInt64 = 0
        /// By shard: the ranger that was last seen to have rolled back, and with which era of the root.
        var followed: [UInt8: (ranger: RPCAddress, era: UInt64)] = [:]
        var rootHead: Height = 0
        /// Whether the shards have the `isolatedMessages` amendment. Nil until the root's genesis was read.
        var hasIsolatedMessages: Bool?
        /// The root's time after its latest jump, and the shards that may not have followed yet.
        var clockJump: (time: UInt64, shards: Set<UInt8>) = (0, [])
        /// Why the index does not advance, and why the operator's work fails.
        var problems: (index: String?, operator: String?) = (nil, nil)
    }

    package let settings: Settings
    let root: ChainClient
    let pool: RouterPool
    let feed: RouterFeed
    let accounts: DevelopmentAccounts
    let state = Mutex(State())
    let follower: ChainFollower = ChainFollower(spacing: .milliseconds(25))
    /// Signals each change of the index, and the end of each signing.
    let (indexChanges, signings): (ChangeSignal, ChangeSignal) = (ChangeSignal(), ChangeSignal())
    let log: @Sendable (String) -> Void
    private let shards: Mutex<[ChainClient]>

    /// Below the time after which the server gives up on a request.
    static let waitTimeout: Duration = .seconds(25)
    static let requestTimeout: Duration = .seconds(10)

    /// - Parameter rangers: The rangers of each shard. A committee may lie, so its nodes are never asked.
    package init(
        _ settings: Settings, root: [RPCAddress], rootID: UInt64, rangers: [[RPCAddress]],
        log: @escaping @Sendable (String) -> Void
    ) throws {
        let root: [RPCAddress] = root.map { $0.authorized(by: settings.token) }
        (self.settings, self.log, self.root) = (settings, log, Self.client(root, rootID))
        (pool, feed) = (try RouterPool(path: settings.poolPath), RouterFeed())
        accounts = DevelopmentAccounts(settings.keys)
        shards = Mutex(
            zip(rangers, settings.rules.numbers).map { Self.client($0, settings.rules.chainID(ofShard: $1)) })
    }

    static func client(_ addresses: [RPCAddress], _ id: UInt64, timeout: Duration = requestTimeout) -> ChainClient {
        var options = ChainClient.Options()
        options.timeout = timeout
        return ChainClient(addresses, chainID: id, options)
    }

    var rules: ShardRules { settings.rules }

    func shard(_ number: UInt8) -> ChainClient { shards.withLock { $0[Int(number) - 1] } }

    /// For rangers that have come, gone or moved.
    package func setRangers(_ addresses: [RPCAddress], of number: UInt8) {
        guard !addresses.isEmpty, addresses != shard(number).addresses else { return }
        shards.withLock { $0[Int(number) - 1] = Self.client(addresses, rules.chainID(ofShard: number)) }
    }

    package func report(operatorProblem problem: String?) {
        let isNew: Bool = state.withLock { state in
            defer { state.problems.operator = problem }
            return state.problems.operator != problem
        }
        if isNew, let problem { log(problem) }
    }

    /// Serves until the task is cancelled.
    package func run() async throws {
        let options = ServerOptions(
            http: (settings.listen.host, settings.listen.port), webSocket: nil, hostNames: settings.hostNames,
            origins: settings.origins, policy: AccessPolicy(token: settings.token))
        let server: RPCServer = try await RPCServer.start(
            options, dispatcher: Dispatcher(methods, limits: feed.limits), status: self,
            subscriptions: feed.subscriptions, startFeed: feed.start)
        await withDiscardingTaskGroup { group in
            group.addTask { await self.followChains() }
            group.addTask { await self.resendTransactions() }
        }
        await server.stop()
    }

    /// Nil while the index is rebuilt.
    func peek<Value: Sendable>(_ read: (RouterIndex) -> Value?) -> Value? { state.withLock { $0.index.flatMap(read) } }

    /// Waits until the index is there and `read` has a result, as it has not for an account in transit.
    func indexed<Value: Sendable>(_ read: (RouterIndex) -> Value?) async throws(RPCError) -> Value {
        var value: Value?
        let isFound: Bool = await indexChanges.wait(atMost: Self.waitTimeout) {
            value = peek(read)
            return value != nil
        }
        if isFound, let value { return value }
        throw state.withLock { state in
            .server(
                state.index == nil
                    ? "the router is still indexing the chains: \(state.problems.index ?? "try again")"
                    : "the account is moving to another shard: try again, or see `firetower shards`")
        }
    }

    /// A node's result, or its error as the client would have got it.
    func ask(_ chain: ChainClient, _ request: RawRequest) async throws(RPCError) -> JSONValue {
        try await relaying { () throws(ChainError) in try await chain.request(request) }
    }

    func relaying<Value>(_ body: () async throws(ChainError) -> Value) async throws(RPCError) -> Value {
        do { return try await body() } catch {
            guard case .rejected(let rejection) = error else { throw .server(error.description) }
            throw RPCError(
                code: Int(rejection.code), message: rejection.message, data: rejection.data.map(JSONValue.string))
        }
    }
}
