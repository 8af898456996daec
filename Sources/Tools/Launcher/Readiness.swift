internal import Chain
internal import ChainClient
internal import Configuration
internal import JSON
package import Primitives

/// Waits for nodes to answer, and says which one did not and what it logged.
public struct Readiness: Sendable {
    let network: LocalNetwork
    /// Is given what nodes say of their progress.
    var report: @Sendable (String) -> Void

    package init(network: LocalNetwork, report: @escaping @Sendable (String) -> Void = { _ in }) {
        (self.network, self.report) = (network, report)
    }

    /// Nodes have this long from their start, or their last sign of progress, to what is awaited of them.
    public static let deadline = Duration.seconds(60)
    private static let interval = Duration.milliseconds(20)
    private static let linkTimeout = Duration.seconds(5)

    /// Returns once `node` is on the network's chain and the newest sealed block that it follows is at `height` or
    /// above, or it says that it goes no further because the chain is at fault.
    ///
    /// - Throws: `.died` as soon as its process ends; `.late` when it has made no progress for `deadline`.
    package func wait(
        for node: NodeRecord, _ identity: ProcessIdentity, height: Height, within deadline: Duration
    ) async throws(TestnetError) {
        let client = network.client(node, timeout: .seconds(2))
        defer { client.close() }
        let clock = ContinuousClock()
        var patience = Patience(deadline, from: clock.now)
        var progress = ProgressLine(of: node.name, in: network.folder)
        var knownChain = false
        var head: Height?
        var lastError: RPCClientError?
        while true {
            do throws(RPCClientError) {
                if !knownChain {
                    try await checkChain(node, client)
                    knownChain = true
                }
                head = try await client.followedHeight()
            } catch {
                // Not listening yet, or refusing for now: the process and the clock decide.
                lastError = error
            }
            if knownChain, let head, head >= height { return }
            // A resumed network may be one that trusts its chain no further: it is up as it was.
            if knownChain, height > 1, (try? await client.call("council_status")["stopped"])?.isNull == false { return }
            guard identity.state != .stopped else {
                throw .died(node: node.name, log: network.process(node).log)
            }
            // Somebody else's failure ended the wait; that one is reported.
            guard !Task.isCancelled else { return }
            // Blocks that it executes again, or fetches, bring it nearer.
            let sign = progress.read(at: clock.now, report) ?? head.map { "block \($0)" }
            guard !patience.isOver(sign, at: clock.now) else {
                let awaited =
                    head.map { "block \(height) (it is at \($0))" }
                    ?? "a ready state at \(node.url)" + (lastError.map { " (\($0))" } ?? "")
                throw .late(node: node.name, awaited: awaited, after: deadline, log: network.process(node).log)
            }
            await pause(Self.interval)
        }
    }

    /// Waits until `node` is connected to the running validators, if the chain produces no blocks that would show it.
    /// A node without those links would miss a rollback or a cheat code that follows at once.
    ///
    /// It gives up after `linkTimeout`, because a network may be partitioned on purpose.
    func waitForLinks(of node: NodeRecord) async throws(TestnetError) {
        let (isIdle, hasNoInterval) = (try network.sealsOnlyTransactions(), try network.startsWithoutInterval())
        guard isIdle || hasNoInterval, network.disturbedLinks.isEmpty else { return }
        let others: [NodeRecord] = network.record.council.filter { $0.name != node.name }
        let validators: Set<Address> = Set(others.filter { network.process($0).state == .running }.map(\.address))
        let client = network.client(node, timeout: Self.linkTimeout)
        defer { client.close() }
        let end = ContinuousClock.now + Self.linkTimeout
        while ContinuousClock.now < end, !Task.isCancelled {
            // A node that does not answer is asked again.
            let peers: [JSONTree] = (try? await client.call("council_status"))?["peers"]?.items ?? []
            if validators.isSubset(of: peers.compactMap(\.address)) { return }
            await pause(Self.interval)
        }
    }

    /// Refuses a node of another chain: somebody else may listen at the port.
    private func checkChain(_ node: NodeRecord, _ client: RPCClient) async throws(RPCClientError) {
        let genesis = try await client.call("eth_getBlockByNumber", "0x0", false)
        guard let hash = genesis["hash"]?.text else { throw .malformed(node.rpc, reason: "block 0 has no hash") }
        guard hash == network.record.genesisHash.hex else {
            throw .malformed(node.rpc, reason: "it runs a different chain, with genesis hash \(hash)")
        }
    }
}

extension LocalNetwork {
    /// No command waits for an empty block that takes longer.
    private static let idlePeriodMax = Duration.seconds(10)

    /// Whether blocks come as soon as there is a transaction, and hardly ever without one.
    func sealsOnlyTransactions() throws(TestnetError) -> Bool {
        try blockIntervalMax() > Self.idlePeriodMax && record.blockTime == .zero
    }

    /// The longest time between two blocks of a healthy council.
    func blockIntervalMax() throws(TestnetError) -> Duration {
        try validatorSettings().map { .milliseconds($0.idlePeriodMilliseconds) } ?? record.blockTime
    }

    /// Whether the nodes are configured for automine, or to mine only on request.
    func startsWithoutInterval() throws(TestnetError) -> Bool {
        try validatorSettings()?.initialMining.waits ?? false
    }

    private func validatorSettings() throws(TestnetError) -> NodeConfiguration? {
        guard let node = record.council.first else { return nil }
        return try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: folder.configPath(of: node.name))
        }
    }
}

extension RPCClient {
    /// The newest sealed block that a node has seen: beyond its head, if it has refused a block.
    func followedHeight() async throws(RPCClientError) -> Height {
        let answer = try await call("ranger_status")
        guard let height = answer["followedHeight"]?.unsigned else {
            throw .malformed(endpoint, reason: "ranger_status returned \(answer.summary)")
        }
        // A node executes a block before it has stored it, and serves it only then.
        return answer["validatedHeight"]?.unsigned == height ? try await self.height() : height
    }
}
