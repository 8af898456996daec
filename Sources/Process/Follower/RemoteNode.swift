package import ChainClient
import EthereumChain
import JSON
import NodeAPI
import Primitives
import Providers

/// A node of another network. Its client has no other URL to fail over to, because a finding names who has answered.
package struct RemoteNode: Sendable {
    private let client: UpstreamClient
    private var retries: RetryPolicy
    /// The prefix of the methods that return blocks.
    var namespace: String = "eth"

    private static let backoff: Duration = .milliseconds(50)
    /// One step takes several requests, so it must outlast a rate limit. After this long, another node may be faster.
    private static let throttlingTimeout: Duration = .seconds(2)

    /// - Parameter requestsMax: Requests under way at once.
    package init(
        _ upstream: Upstream, timeout: Duration, requestsMax: Int, clock: any UpstreamClock = RealUpstreamClock()
    ) {
        var options: UpstreamClient.Options = .init()
        (options.connection.timeout, options.connection.connectionsMax) = (timeout, requestsMax)
        (options.connection.repeatsLost, options.connection.asksForGethDialect) = (true, false)
        (options.connection.batchMax, options.clock) = (BlockSource.batchMax, clock)
        // Kaia's `inputJSON` is nested as deeply as a sender likes. No field that an audit reads is.
        options.connection.skipsDeepValues = true
        client = UpstreamClient([upstream], options)
        retries = RetryPolicy(within: min(timeout, Self.throttlingTimeout), backoff: Self.backoff)
        retries.causes = [.throttled]
    }

    /// Its address for people, without what is secret in it.
    var name: String { client.upstreams[0].name }

    /// Ends what is under way.
    package func close() { client.close() }

    /// The same node, for questions that no other can answer in its place.
    func retrying(within timeout: Duration) -> RemoteNode {
        var node: RemoteNode = self
        node.retries = RetryPolicy(within: timeout, backoff: Self.backoff)
        node.retries.causes = [.throttled, .temporary]
        return node
    }

    func ask(_ call: RemoteCall) async throws(RemoteFailure) -> JSONValue { try await ask([call])[0].get() }

    /// The answers to several calls, in their order.
    func ask(_ calls: [RemoteCall]) async -> [Result<JSONValue, RemoteFailure>] {
        await client.askUnlessRefused(calls, retrying: retries).map { $0.mapError(RemoteFailure.init) }
    }

    /// The results before the first error or null. Only the first call throws its error, or returns its null.
    func leadingResults(of calls: [RemoteCall]) async throws(RemoteFailure) -> [JSONValue] {
        let answers: [Result<JSONValue, RemoteFailure>] = await ask(calls)
        return [try answers[0].get()] + answers.dropFirst().map { (try? $0.get()) ?? .null }.prefix { !$0.isNull }
    }

    /// The genesis of a Firetower node. It is not block 0 if the chain continues a state file.
    func councilGenesis() async throws(RemoteFailure) -> Hash32 {
        let request: RPCRequest<ForkStatus> = ForkAPI.status()
        do throws(RemoteFailure) { return try request.value(of: await ask(request.raw), at: 0).genesisHash } catch {
            guard error.kind == .unknownMethod || error.kind == .absent else { throw error }
            return try await hash(at: 0)
        }
    }

    func head() async throws(RemoteFailure) -> Height {
        let answer: JSONValue = try await ask(RemoteCall("\(namespace)_blockNumber"))
        guard let height = answer.string.flatMap({ try? UInt256(hex: $0) })?.asUInt64 else {
            throw RemoteFailure(.silent, "expected a block number, found \(answer.kind)")
        }
        return height
    }

    func blockCall(_ height: Height, full: Bool) -> RemoteCall {
        RemoteCall("\(namespace)_getBlockByNumber", .quantity(height), .bool(full))
    }

    /// The hash that the node has for the block at `height`.
    func hash(at height: Height) async throws(RemoteFailure) -> Hash32 {
        let answer: JSONValue = try await ask(blockCall(height, full: false))
        guard !answer.isNull else { throw BlockSource.absent(height) }
        guard let hash = answer["hash"]?.string.flatMap({ try? Hash32(hex: $0) }) else {
            throw RemoteFailure(.malformed, "block \(height) has no hash")
        }
        return hash
    }
}

/// Why a node gave no answer.
public struct RemoteFailure: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Hashable, Sendable {
        /// It may answer later.
        case silent
        /// It does not know the method, or keeps it to itself.
        case unknownMethod
        /// It has no such block: not yet, or no more.
        case absent
        /// The answer is none.
        case malformed
        /// The block is of a kind that the genesis does not lead us to expect; the reason is the likely cause.
        case unexpected
        /// This version cannot verify the block, however often it asks.
        case unverifiable
    }

    public let kind: Kind
    public let reason: String
    /// How long it asks to be left alone.
    public let pause: Duration?

    public init(_ kind: Kind, _ reason: String, pause: Duration? = nil) {
        (self.kind, self.reason, self.pause) = (kind, reason, pause)
    }

    public var description: String { reason }

    /// Whether the node did answer, so that asking again in another way will not help.
    var isUndecodable: Bool { [.malformed, .unexpected, .unverifiable].contains(kind) }
}

/// A call to another program, whose result the audit judges as it is, and so does not read by a declaration.
typealias RemoteCall = RawRequest

extension RemoteFailure {
    /// geth's code for a response that is too large.
    private static let oversizeCode: Int64 = -32003

    init(_ unknown: UnknownRules) { self.init(.unverifiable, unknown.description) }

    fileprivate init(_ error: ProviderError) {
        let kind: Kind =
            switch (error.cause, error.refusal?.code) {
            case (.unsupported, _?): .unknownMethod
            case (_, nil), (_, Self.oversizeCode): .silent
            case (.unknown, _), (.execution, _): error.status ?? 0 >= 500 ? .silent : .absent
            default: .silent
            }
        self.init(kind, error.description, pause: error.retryAfter)
    }
}
