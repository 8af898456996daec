import Chain
import ChainAccess
import Coordination
import JSON
import Primitives
import Synchronization

/// Chooses the node that a `ChainClient` talks to.
final class NodeSelector: Sendable {
    private struct State {
        var clients: [RPCClient]
        var current: RPCClient
        var detector = StallDetector()
        var probers: [Endpoint: RPCClient] = [:]
        /// Where the next search begins, so that all nodes get their turn.
        var nextCandidate = 0
    }

    private let state: Mutex<State>
    private let chainID: UInt64
    private let timeout: Duration
    private let start = ContinuousClock.now

    static let nodesMax = 256
    /// Nodes that are probed at once.
    private static let candidatesMax = 4
    /// Per node. A request that the node holds until the next block must not delay the ones that find out why.
    private static let connectionsMax = 4
    private static let probeTimeout = Duration.seconds(2)

    init(_ addresses: [RPCAddress], chainID: UInt64, current: Int, timeout: Duration) {
        precondition(addresses.indices.contains(current), "a client has a node")
        let clients = addresses.map { Self.client($0, timeout: timeout) }
        (self.chainID, self.timeout) = (chainID, timeout)
        state = Mutex(State(clients: clients, current: clients[current]))
    }

    var current: RPCClient { state.withLock(\.current) }
    var addresses: [RPCAddress] { state.withLock { $0.clients.map(\.address) } }

    func add(_ addresses: [RPCAddress]) {
        state.withLock { state in
            for address in addresses where state.clients.count < Self.nodesMax {
                guard !state.clients.contains(where: { $0.endpoint == address.endpoint }) else { continue }
                state.clients.append(Self.client(address, timeout: timeout))
            }
        }
    }

    /// The node for the next request. From time to time, this checks that the current one is up and follows the chain.
    func checked() async -> RPCClient {
        let (node, isDue) = state.withLock { state in
            (state.current, state.clients.count > 1 && state.detector.beginCheck(at: .now - start))
        }
        guard isDue else { return node }
        guard let own = await probe([node]).first?.health else { return await replacement(for: [node.address]) ?? node }
        guard state.withLock({ $0.detector.isStalled(own, at: .now - start) }) else { return node }
        let others = await probe(candidates(besides: [node.address]))
        return NodeHealth.best(of: others.map(\.health), toReplace: own).map { use(others[$0].client) } ?? node
    }

    /// The node that is furthest ahead at this moment, for a request that cannot be repeated at another.
    func furthestAhead() async -> RPCClient {
        let node = current
        let found = await probe([node] + candidates(besides: [node.address]))
        return NodeHealth.best(of: found.map(\.health), toReplace: nil).map { use(found[$0].client) } ?? node
    }

    /// The current node is probed last, so that a block between the probes does not make it look behind.
    func replaceIfBehind() async {
        let node: RPCClient = current
        let others = await probe(candidates(besides: [node.address]))
        let own: NodeHealth? = await probe([node]).first?.health
        if let best = NodeHealth.best(of: others.map(\.health), toReplace: own) { _ = use(others[best].client) }
    }

    /// Leaves a node that does not respond, if another does. The requests that wait for it fail over.
    func abandon(_ node: RPCClient) async -> Bool {
        guard await replacement(for: [node.address]) != nil else { return false }
        node.close()
        return true
    }

    /// Switches to a node that has reached the target, if one of the next candidates has.
    func replace(byNodeAt target: Position?) async {
        for (node, _) in await probe(candidates(besides: [current.address])) {
            guard
                await prober(of: node).reportOrFailure(on: PositionRequest(target.map { [$0] } ?? [])).progress
                    == .reached
            else { continue }
            return _ = use(node)
        }
    }

    /// Sends a request to some other nodes, and ignores their responses: the caller has an answer from its own node.
    func sendToOthers(_ request: RPCRequest) async {
        await withTaskGroup { group in
            for node in candidates(besides: [current.address]) {
                let client = Self.client(node.address, timeout: min(timeout, Self.probeTimeout))
                group.addTask { _ = try? await client.call(request) }
            }
        }
    }

    /// Switches to the best node that responds. Nil if there is none besides `failed`.
    func replacement(for failed: [RPCAddress]) async -> RPCClient? {
        var tried = failed
        while case let next = candidates(besides: tried), !next.isEmpty, !Task.isCancelled {
            let found = await probe(next)
            if let best = NodeHealth.best(of: found.map(\.health), toReplace: nil) { return use(found[best].client) }
            tried += next.map(\.address)
        }
        return nil
    }

    private func use(_ client: RPCClient) -> RPCClient {
        state.withLock { $0.current = client }
        return client
    }

    private func candidates(besides excluded: [RPCAddress]) -> [RPCClient] {
        state.withLock { state in
            let first = state.nextCandidate % state.clients.count
            state.nextCandidate = first + Self.candidatesMax
            let rotated = state.clients[first...] + state.clients[..<first]
            return Array(rotated.filter { !excluded.contains($0.address) }.prefix(Self.candidatesMax))
        }
    }

    /// Has connections of its own, so that a probe neither waits behind a long request nor inherits its timeout.
    func prober(of node: RPCClient) -> RPCClient {
        state.withLock { state in
            let prober: RPCClient =
                state.probers[node.endpoint]
                ?? Self.client(node.address, timeout: min(timeout, Self.probeTimeout), repeatsLost: true)
            state.probers[node.endpoint] = prober
            return prober
        }
    }

    /// Those of `clients` that respond and serve this chain, in their order.
    private func probe(_ clients: [RPCClient]) async -> [(client: RPCClient, health: NodeHealth)] {
        let found = await NodeHealth.probe(clients.map(prober))
        return zip(clients, found).compactMap { client, found in
            found.flatMap { $0.chainID == chainID ? (client, $0.health) : nil }
        }
    }

    /// The index of the first address that responds, and its chain id.
    static func firstResponding(
        of addresses: [RPCAddress], timeout: Duration
    ) async throws(ChainError) -> (index: Int, chainID: UInt64) {
        var failure: ChainError?
        for (index, address) in addresses.enumerated() {
            // A paused node accepts connections. It must not use up the whole timeout while others could respond.
            let limit = index + 1 < addresses.count ? min(timeout, probeTimeout) : timeout
            do throws(ChainError) {
                let answer = try await client(address, timeout: limit).results(of: [RPCRequest("eth_chainId")])[0]
                return (index, try answer.uint64())
            } catch {
                guard error.isUnavailable else { throw error }
                failure = failure ?? error
            }
        }
        throw failure ?? .unavailable(reason: "no node URL was given")
    }

    static func client(_ address: RPCAddress, timeout: Duration, repeatsLost: Bool = false) -> RPCClient {
        var options = RPCClientOptions()
        options.repeatsLost = repeatsLost
        (options.timeout, options.takesPacked, options.connectionsMax) = (timeout, false, connectionsMax)
        return RPCClient(address, options)
    }
}
