public import ChainAccess
public import JSON
import NodeAPI
package import Primitives
import Synchronization

/// A typed client of one chain, over the JSON-RPC of any number of its nodes.
///
/// It stays with one node, and fails over to another if that one stops responding or stalls while the others continue.
public final class ChainClient: Sendable {
    public let chainID: UInt64
    let options: Options
    let nodes: NodeSelector
    /// The outer nil until it was asked.
    private let pinned: Mutex<Height??> = Mutex(nil)
    private let lacksBaseFee: Mutex<Bool?> = Mutex(nil)

    public struct Options: Sendable {
        /// For one request to one node.
        public var timeout = Duration.seconds(30)
        /// Receives a line of text when a command has waited for a block for long, and when the reason changes.
        public var reportWait: @Sendable (String) -> Void = { _ in }
        /// Explains why the chain makes no block, for callers that know more than one node does. Nil if it is live.
        public var explainStall: (@Sendable () async -> String?)?
        /// Whether the nodes are configured to produce hardly any empty blocks.
        public var hasLongIdlePeriod: @Sendable () -> Bool = { false }
        /// How the caller reaches a node of an ancestor in its own network: with the `rpcToken`, or through a relay.
        package var routeToAncestor: @Sendable (RPCAddress) -> RPCAddress = { $0 }

        public init() {}
    }

    /// Calls in one batch. Nodes accept 1,000.
    static let batchMax = 500

    /// Connects to the first of `addresses` that responds, and asks it for the chain id.
    public convenience init(_ addresses: [RPCAddress], _ options: Options = Options()) async throws(ChainError) {
        let first = try await NodeSelector.firstResponding(of: addresses, timeout: options.timeout)
        self.init(addresses, chainID: first.chainID, startingAt: first.index, options)
    }

    /// For a chain whose id is known. Nothing is sent before the first request.
    public init(_ addresses: [RPCAddress], chainID: UInt64, startingAt index: Int = 0, _ options: Options = Options()) {
        (self.chainID, self.options) = (chainID, options)
        nodes = NodeSelector(addresses, chainID: chainID, current: index, timeout: options.timeout)
    }

    /// The node in use.
    public var address: RPCAddress { nodes.current.address }
    /// All nodes that the client may use.
    public var addresses: [RPCAddress] { nodes.addresses }

    /// The block that a fork continues from. Nil for any other chain.
    package func pinnedHeight() async throws(ChainError) -> Height? {
        if let known = pinned.withLock({ $0 }) { return known }
        var height: Height?
        do throws(ChainError) { height = try await request(ForkAPI.status()).number } catch {
            guard error.rejection != nil else { throw error }
        }
        pinned.withLock { $0 = .some(height) }
        return height
    }

    /// Whether the chain's blocks have no base fee.
    func isBeforeLondon() async throws(ChainError) -> Bool {
        if let known = lacksBaseFee.withLock({ $0 }) { return known }
        let baseFee: JSONFormat<UInt256?> = .object("BaseFee", blank: nil) { fields in
            fields.optional("baseFeePerGas", \.self, .quantity)
        }
        var fee: UInt256? = try await request(EthAPI.block(.latest).reading(baseFee))
        // That can be the pinned block of a fork with earlier rules. The pending block is expensive, so it comes second.
        if fee ?? 0 > 0 { fee = try await request(EthAPI.block(.pending).reading(baseFee)) }
        let result: Bool = fee == nil
        lacksBaseFee.withLock { $0 = result }
        return result
    }

    /// Adds the other nodes of the network, if it was started by the launcher.
    public func discoverNodes() async throws(ChainError) {
        do throws(ChainError) {
            let listed = try await request(TestnetAPI.network()).nodes
            nodes.add(listed.compactMap { try? RPCAddress(parsing: $0.url) })
        } catch {
            guard error.rejection == .unknownMethod else { throw error }
        }
    }

    /// Where to send the requests for an ancestor's node that a node has reported.
    package func route(toAncestor reported: RPCAddress) -> RPCAddress { options.routeToAncestor(reported) }

    /// The result of a request that may be repeated, as every read may.
    public func request(_ call: RawRequest) async throws(ChainError) -> JSONValue {
        try await request([call])[0]
    }

    /// The results of requests that may be repeated. Up to `batchMax` of them go to the same node, in their order.
    public func request(_ calls: [RawRequest]) async throws(ChainError) -> [JSONValue] {
        var results: [JSONValue] = []
        while results.count < calls.count {
            let batch = Array(calls[results.count...].prefix(Self.batchMax))
            results += try await withFailover { (node, _) throws(ChainError) in try await node.results(of: batch) }
        }
        return results
    }

    /// For requests that may be repeated and fail one by one: nil for each that has succeeded.
    package func rejections(of calls: [RawRequest]) async throws(ChainError) -> [NodeRejection?] {
        var results: [NodeRejection?] = []
        while results.count < calls.count {
            let batch = Array(calls[results.count...].prefix(Self.batchMax))
            let outcomes = try await withFailover { (node, _) throws(ChainError) in try await node.outcomes(of: batch) }
            results += outcomes.map { if case .failure(let rejection) = $0 { rejection } else { nil } }
        }
        return results
    }

    /// The result of a request that must not take effect twice, such as a cheat code. It is sent to one node only.
    public func requestOnce(_ call: RawRequest) async throws(ChainError) -> JSONValue {
        try await requestOnce(call, thenRead: [])[0]
    }

    /// The same, followed by the results of reads from that very node. Another node may not show the effect yet.
    public func requestOnce(_ call: RawRequest, thenRead reads: [RawRequest]) async throws(ChainError) -> [JSONValue] {
        let node = try await nodes.furthestAhead()
        try await Submissions.involve(addresses)
        let isNew: Bool = Submissions.record(
            call.method, advice: "See in `firetower status` whether \(call.method) takes effect.")
        let result: JSONValue
        do throws(ChainError) { result = try await node.result(of: call) } catch {
            if isNew, case .rejected(let rejection) = error, rejection.precedesAnyEffect {
                Submissions.retract(call.method)
            }
            throw error
        }
        return try await [result] + node.results(of: reads)
    }

    /// Changes to another node if that is ahead, so that the next reads show what other clients have already seen.
    public func catchUp() async { await nodes.replaceIfBehind() }

    /// Runs `attempt` on the node in use, and on others for as long as the node is at fault.
    ///
    /// - Parameter attempt: Also receives whether an earlier attempt ended without a response.
    func withFailover<Value>(
        _ attempt: (RPCClient, Bool) async throws(ChainError) -> Value
    ) async throws(ChainError) -> Value {
        var node = try await nodes.checked()
        var (failed, silence): ([RPCAddress], ChainError?) = ([], nil)
        while true {
            do throws(ChainError) {
                return try await attempt(node, silence != nil)
            } catch {
                guard error.isUnavailable || error.rejection == .syncing else { throw error }
                if error.isUnavailable { silence = silence ?? error }
                failed.append(node.address)
                guard !Task.isCancelled, let next = await nodes.replacement(for: failed) else { throw silence ?? error }
                node = next
            }
        }
    }
}

extension RPCClient {
    package func result(of call: RawRequest) async throws(ChainError) -> JSONValue { try await results(of: [call])[0] }

    /// For a request that the node holds. A cancellation closes all connections of this client.
    package func cancellableResult(of call: RawRequest) async throws(ChainError) -> JSONValue {
        guard !Task.isCancelled else { throw .cancelled }
        return try await withTaskCancellationHandler { () -> Result<JSONValue, ChainError> in
            do throws(ChainError) { return .success(try await result(of: call)) } catch { return .failure(error) }
        } onCancel: {
            close()
        }.get()
    }

    /// The results of one batch. The first error is thrown, classified.
    func results(of calls: [RawRequest]) async throws(ChainError) -> [JSONValue] {
        try await outcomes(of: calls).map { (outcome) throws(ChainError) in
            try outcome.mapError(ChainError.rejected).get()
        }
    }

    fileprivate func outcomes(of calls: [RawRequest]) async throws(ChainError) -> [Result<JSONValue, NodeRejection>] {
        do throws(RPCClientError) {
            return zip(calls, try await batch(calls)).map { call, answer in
                answer.mapError { rejection(of: call, $0) }
            }
        } catch {
            switch error {
            case .refused(let refusal): throw .rejected(rejection(of: calls[0], refusal))
            case .answerTooLarge:
                throw .rejected(rejection(of: calls[0], RPCRefusal(code: 0, message: error.description)))
            default: throw .unavailable(reason: error.description)
            }
        }
    }

    private func rejection(of call: RawRequest, _ refusal: RPCRefusal) -> NodeRejection {
        NodeRejection(
            node: endpoint.description, method: call.method, code: refusal.code, message: refusal.message,
            data: refusal.data)
    }
}
