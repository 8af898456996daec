import Chain
import ChainAccess
import Coordination
import JSON
import NodeAPI
import Primitives
package import Providers
import Synchronization

/// Probes nodes for a `NodeChoice`, which picks the one that a `ChainClient` or the gateway talks to.
package final class NodeSelector: Sendable {
    /// A prober has connections of its own, so that it neither waits behind a long request nor inherits its timeout.
    package typealias Clients = (client: RPCClient, prober: RPCClient)

    private struct State {
        var nodes: [Clients]
        var choice: NodeChoice
        /// Nil until the first node has responded.
        var chainID: UInt64?
        var detector = StallDetector()
        /// Where the next search begins, so that all nodes get their turn.
        var nextCandidate = 0
        var nextPauseCheck: Duration = .zero
    }

    private let state: Mutex<State>
    private let timeout: Duration
    private let clock: any UpstreamClock
    private let start: ContinuousClock.Instant

    static let nodesMax = 256
    /// Nodes that are probed at once.
    private static let candidatesMax = 4
    /// Per node. A request that the node holds until the next block must not delay the ones that find out why.
    private static let connectionsMax = 4
    private static let probeTimeout = Duration.seconds(2)
    /// A burst of requests asks the operating system only once whether the current node is paused.
    private static let pauseCheckInterval: Duration = .milliseconds(10)
    /// How long a node is left alone that throttles without saying for how long.
    package static let restTime: Duration = .seconds(1)

    init(
        _ nodes: [Clients], _ choice: NodeChoice, chainID: UInt64?, timeout: Duration,
        clock: any UpstreamClock = RealUpstreamClock()
    ) {
        precondition(nodes.indices.contains(choice.current), "a client has a node")
        state = Mutex(State(nodes: nodes, choice: choice, chainID: chainID))
        (self.timeout, self.clock, start) = (timeout, clock, clock.now)
    }

    convenience init(_ addresses: [RPCAddress], chainID: UInt64, current: Int, timeout: Duration) {
        let choice = NodeChoice(addresses.map { _ in NodeChoice.Member() }, current: current, keepsChain: false)
        self.init(addresses.map { Self.clients($0, timeout: timeout) }, choice, chainID: chainID, timeout: timeout)
    }

    private static func clients(_ address: RPCAddress, timeout: Duration) -> Clients {
        (client(address, timeout: timeout), prober(address, timeout: min(timeout, probeTimeout), repeatsLost: true))
    }

    package var now: Duration { clock.now - start }
    var current: RPCClient { state.withLock { $0.nodes[$0.choice.current].client } }
    var addresses: [RPCAddress] { state.withLock { $0.nodes.map(\.client.address) } }

    package subscript(index: Int) -> Clients { state.withLock { $0.nodes[index] } }

    package func withChoice<Value: Sendable>(_ body: (inout NodeChoice) -> Value) -> Value {
        state.withLock { body(&$0.choice) }
    }

    func prober(of node: RPCClient) -> RPCClient {
        state.withLock { $0.nodes.first { $0.client === node }?.prober } ?? node
    }

    func add(_ addresses: [RPCAddress]) {
        state.withLock { state in
            for address in addresses where state.nodes.count < Self.nodesMax {
                guard !state.nodes.contains(where: { $0.client.endpoint == address.endpoint }) else { continue }
                state.nodes.append(Self.clients(address, timeout: timeout))
                state.choice.members.append(NodeChoice.Member())
            }
        }
    }

    /// The node for the next request. From time to time, this checks that the current one is up and follows the chain.
    func checked() async throws(ChainError) -> RPCClient { try await trusted(checkedIfDue()) }

    /// Replaces a node that may be a signer of a proven fault, and fails if only such nodes respond.
    private func trusted(_ node: RPCClient) async throws(ChainError) -> RPCClient {
        let isDistrusted: Bool = state.withLock { state in
            state.nodes.firstIndex { $0.client === node }.map(state.choice.isDistrusted) ?? false
        }
        guard isDistrusted else { return node }
        // The node itself is probed too, because it may have followed a recovery.
        guard let other = await replacement(for: []) else { throw .unavailable(reason: NodeChoice.distrustReason) }
        return other
    }

    private func checkedIfDue() async -> RPCClient {
        let (index, isDue) = state.withLock {
            ($0.choice.current, $0.nodes.count > 1 && $0.detector.beginCheck(at: now))
        }
        let node: RPCClient = self[index].client
        guard isDue || isFoundPaused(node) else { return node }
        await probe([index])
        guard let own = withChoice({ $0.members[index].health }) else {
            return await replacement(for: [node.address]) ?? node
        }
        guard state.withLock({ $0.detector.isStalled(own, at: now) }) else { return node }
        let others: [Int] = candidates(besides: [node.address])
        await probe(others)
        return choose(among: [index] + others) ?? node
    }

    private func isFoundPaused(_ node: RPCClient) -> Bool {
        guard let isPaused = node.address.process.isPaused else { return false }
        let isDue: Bool = state.withLock { state in
            guard state.nodes.count > 1, now >= state.nextPauseCheck else { return false }
            state.nextPauseCheck = now + Self.pauseCheckInterval
            return true
        }
        return isDue && isPaused()
    }

    /// The node that is furthest ahead at this moment, for a request that cannot be repeated at another.
    func furthestAhead() async throws(ChainError) -> RPCClient {
        let all: [Int] = [withChoice(\.current)] + candidates(besides: [current.address])
        await probe(all)
        return try await trusted(choose(among: all) ?? current)
    }

    /// The current node is probed last, so that a block between the probes does not make it look behind.
    func replaceIfBehind() async {
        let (own, others): (Int, [Int]) = (withChoice(\.current), candidates(besides: [current.address]))
        await probe(others)
        await probe([own])
        _ = choose(among: [own] + others)
    }

    /// Leaves a node that does not respond, if another does. The requests that wait for it fail over.
    func abandon(_ node: RPCClient) async -> Bool {
        guard await replacement(for: [node.address]) != nil else { return false }
        node.close()
        return true
    }

    /// Switches to a node that has reached the target, if one of the next candidates has.
    func replace(byNodeAt target: Position?) async {
        let others: [Int] = candidates(besides: [current.address])
        await probe(others)
        for index in others where withChoice({ $0.members[index].health != nil }) {
            let report: PositionReport = await self[index].prober.reportOrFailure(
                on: PositionRequest(target.map { [$0] } ?? []))
            if report.progress == .reached, choose(among: [index]) != nil { return }
        }
    }

    /// Sends a request to some other nodes, and ignores their responses: the caller has an answer from its own node.
    func sendToOthers(_ request: RawRequest) async {
        await withTaskGroup { group in
            for index in candidates(besides: [current.address]) {
                let client = Self.prober(self[index].client.address, timeout: min(timeout, Self.probeTimeout))
                // These are only copies. The response of the current node counts.
                group.addTask { _ = try? await client.call(request) }
            }
        }
    }

    /// Switches to the best node that responds. Nil if there is none besides `failed`.
    func replacement(for failed: [RPCAddress]) async -> RPCClient? {
        var tried = failed
        while case let next = candidates(besides: tried), !next.isEmpty, !Task.isCancelled {
            await probe(next)
            if let chosen = choose(among: next) { return chosen }
            tried += next.map { self[$0].client.address }
        }
        return nil
    }

    private func choose(among indices: [Int]) -> RPCClient? {
        state.withLock { $0.choice.choose(among: indices, at: now) ? $0.nodes[$0.choice.current].client : nil }
    }

    private func candidates(besides excluded: [RPCAddress]) -> [Int] {
        state.withLock { state in
            let (count, first) = (state.nodes.count, state.nextCandidate % state.nodes.count)
            state.nextCandidate = first + Self.candidatesMax
            let rotated: [Int] = (first..<first + count).map { $0 % count }
            return Array(
                rotated.filter { !excluded.contains(state.nodes[$0].client.address) }.prefix(Self.candidatesMax))
        }
    }

    /// Asks these nodes at the same time, and records how far they are. One that throttles keeps its last result.
    ///
    /// - Returns: What is wrong with each that cannot be used, and whether it serves another chain.
    @discardableResult
    package func probe(_ indices: [Int]) async -> [(index: Int, problem: String, isOtherChain: Bool)] {
        let (own, before, needy): (Int, UInt64, [Int]) = withChoice {
            ($0.current, $0.observations, indices.filter($0.needsGenesis))
        }
        let all: [Int] = needy.isEmpty ? indices : [own] + indices.filter { $0 != own }
        let results: [Result<NodeProbe, ProviderError>] = await NodeProbe.ask(
            all.map { (self[$0].prober, needy.contains($0) || (!needy.isEmpty && $0 == own)) })
        return state.withLock { state in
            zip(all, results).compactMap { index, result in
                switch result {
                case .failure(let error) where error.cause == .throttled:
                    state.choice.rest(index, until: now + (error.retryAfter ?? Self.restTime))
                    return (index, error.description, false)
                case .failure(let error):
                    state.choice.record(nil, of: index, before: before)
                    return (index, error.description, false)
                case .success(let found):
                    let chainID: UInt64 = state.chainID ?? found.chainID
                    state.chainID = chainID
                    guard found.chainID == chainID else {
                        state.choice.reject(index)
                        return (index, "it has chain id \(found.chainID), not \(chainID)", true)
                    }
                    state.choice.record(found.health, genesis: found.genesis, of: index, before: before)
                    return state.choice.hasSameChain(index) ? nil : (index, "it has another genesis block", true)
                }
            }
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
                return (index, try await client(address, timeout: limit).result(of: EthAPI.chainID()))
            } catch {
                guard error.isUnavailable else { throw error }
                failure = failure ?? error
            }
        }
        throw failure ?? .unavailable(reason: "no node URL was given")
    }

    static func client(_ address: RPCAddress, timeout: Duration) -> RPCClient {
        RPCClient(address, options(timeout: timeout))
    }

    /// A client for callers that ask several nodes and can do without one. It does not wait for a paused process. It does
    /// wait for a slow one, which may be the only node that has the latest block or has detected a fault.
    static func prober(_ address: RPCAddress, timeout: Duration, repeatsLost: Bool = false) -> RPCClient {
        var options: RPCClientOptions = options(timeout: timeout)
        (options.repeatsLost, options.failsIfPaused) = (repeatsLost, true)
        return RPCClient(address, options)
    }

    private static func options(timeout: Duration) -> RPCClientOptions {
        var options = RPCClientOptions()
        (options.timeout, options.takesPacked, options.connectionsMax) = (timeout, false, connectionsMax)
        return options
    }
}
