internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Coordination
internal import Incidents
internal import JSON
internal import NodeAPI
package import Primitives
internal import ToolProfiles
internal import Waiting

/// Waits for nodes to answer, and says which one did not and what it logged.
public struct Readiness: Sendable {
    let network: LocalNetwork
    /// Is given what nodes say of their progress.
    var report: @Sendable (String) -> Void
    /// Set if many nodes start together.
    var shared: StartProgress?

    package init(network: LocalNetwork, report: @escaping @Sendable (String) -> Void = { _ in }) {
        (self.network, self.report) = (network, report)
    }

    init(network: LocalNetwork, sharing shared: StartProgress?, report: @escaping @Sendable (String) -> Void) {
        (self.network, self.shared, self.report) = (network, shared, report)
    }

    /// Nodes have this long from their start, or their last sign of progress, to what is awaited of them.
    public static let deadline = Duration.seconds(60)
    private static let interval = Duration.milliseconds(20)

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
        var otherGenesis: Hash32?
        // A node that is not listening yet can send no event.
        let poll: Poll = Poll(every: shared?.pollInterval ?? Self.interval)
        while true {
            let line: String? = progress.read(at: clock.now, report)
            let isComputing: Bool = line?.hasPrefix(GenesisFile.progressPrefix) == true
            asking: do throws(RPCClientError) {
                // Refusing requests would count as work.
                guard !isComputing else { break asking }
                if !knownChain {
                    try await checkChain(node, client, found: &otherGenesis)
                    knownChain = true
                }
                head = try await client.followedHeight()
                if let shared { shared.note(node.name, links: try await client.call(EthAPI.peerCount())) }
                // A resumed network may have stopped at a proven fault. It is then up as it was.
                if height > 1, try await client.call(CouncilAPI.status()).stopped != nil { return }
            } catch {
                // Not listening yet, or refusing for now: the process and the clock decide.
                lastError = error
            }
            if let hash = otherGenesis.take() { try requireOwnGenesis(of: node, serving: hash) }
            if knownChain, let head, head >= height { return }
            guard identity.state != .stopped else {
                throw .died(node: node.name, log: network.process(node).log)
            }
            // Somebody else's failure ended the wait; that one is reported.
            guard !Task.isCancelled else { return }
            // Blocks that it executes again, or fetches, bring it nearer.
            let sign: String? = isComputing ? Patience.work(of: identity.id) : line ?? head.map { "block \($0)" }
            guard !patience.isOver(shared.map { $0.line + (sign ?? "") } ?? sign, at: clock.now) else {
                if let problem = await forkProblem() { throw .operation("the fork cannot continue", reason: problem) }
                let awaited =
                    head.map { "block \(height) (it is at \($0))" }
                    ?? "a ready state at \(node.url)" + (lastError.map { " (\($0))" } ?? "")
                throw .late(node: node.name, awaited: awaited, after: deadline, log: network.process(node).log)
            }
            guard await shared == nil ? poll.nextCheck() : poll.next() else { return }
        }
    }

    /// Why some node cannot read the origin. That node may be another than the one that is late.
    private func forkProblem() async -> String? {
        guard System.exists("\(network.folder.path)/\(ForkSettings.keyName)") else { return nil }
        for node in network.runningNodes {
            let client: RPCClient = network.client(node, timeout: .seconds(2))
            defer { client.close() }
            // The node that is late is reported instead.
            do { if let problem = try await client.call(ForkAPI.status()).problem { return problem } } catch {
                continue
            }
        }
        return nil
    }

    /// Refuses a node of another chain: somebody else may listen at the port.
    private func checkChain(_ node: NodeRecord, _ client: RPCClient, found: inout Hash32?) async throws(RPCClientError)
    {
        guard let hash = try await client.genesisHash() else {
            throw .malformed(node.rpc, reason: "block 0 has no hash")
        }
        guard hash == network.record.genesisHash else {
            found = hash
            throw .malformed(node.rpc, reason: "it runs a different chain, with genesis hash \(hash)")
        }
    }

    /// Throws if that other chain is the one in the node's own genesis file, because waiting cannot help then.
    private func requireOwnGenesis(of node: NodeRecord, serving hash: Hash32) throws(TestnetError) {
        let (path, own): (String, Hash32) = try configured { () throws(ConfigurationError) in
            let path: String = try NodeConfiguration(file: network.folder.configPath(of: node.name)).genesisPath
            return (path, try GenesisFile(file: path).genesis.hash)
        }
        guard own == hash else { return }
        throw .operation(
            "\(node.name) runs on another genesis, so its peers refuse it",
            reason: "block 0 of \(path) is \(hash). "
                + NetworkFinding.genesisAdvice(network.record.genesisHash, network.command("resync \(node.name)")))
    }
}

extension NetworkView {
    /// No command waits for an empty block that takes longer.
    private static var idlePeriodMax: Duration { .seconds(10) }

    /// Whether blocks come as soon as there is a transaction, and hardly ever without one.
    func sealsOnlyTransactions() throws(TestnetError) -> Bool {
        try blockIntervalMax() > Self.idlePeriodMax ? skipsEmptyBlocks() : false
    }
}

extension LocalNetwork {
    package func blockIntervalMax() throws(TestnetError) -> Duration {
        try validatorSettings().map { .milliseconds($0.idlePeriodMilliseconds) } ?? record.blockTime
    }

    package func skipsEmptyBlocks() throws(TestnetError) -> Bool {
        try validatorSettings()?.skipsEmptyBlocks ?? (record.blockTime == .zero)
    }

    /// Whether the network is ready before a block interval has passed: with automine or manual mining, before a replay,
    /// and in the place of anvil, whose clients connect before the first block.
    func startsWithoutInterval() throws(TestnetError) -> Bool {
        if System.exists(folder.replayMarkerPath) { return true }
        return try validatorSettings().map { $0.initialMining.waits || $0.emulation.tool == .anvil } ?? false
    }

    private func validatorSettings() throws(TestnetError) -> NodeConfiguration? {
        guard let node = record.council.first(where: { !isLost($0) }) else { return nil }
        return try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: folder.configPath(of: node.name))
        }
    }
}

extension RPCClient {
    /// The newest sealed block that a node has seen: beyond its head, if it has refused a block.
    func followedHeight() async throws(RPCClientError) -> Height {
        let status: RangerReport = try await call(RangerAPI.status())
        // A node executes a block before it has stored it, and serves it only then.
        return status.validatedHeight == status.followedHeight ? try await height() : status.followedHeight
    }
}

extension NetworkView {
    func positionReports(of nodes: [NodeRecord], timeout: Duration) async -> [PositionReport] {
        let asked: [Task<PositionReport, Never>] = nodes.map { node in
            Task { await client(node, timeout: timeout).reportOrFailure(on: PositionRequest()) }
        }
        var reports: [PositionReport] = []
        for answer in asked { reports.append(await answer.value) }
        return reports
    }

    /// Whether a node reaches the others' present block within the timeout.
    package func catchesUp(_ node: NodeRecord, within timeout: Duration) async -> Bool {
        var survey: Survey = await surveyor().ask(.status).survey
        survey.nodes.removeAll { $0.name == node.name }
        guard let target = Diagnosis(survey).leader?.status else { return false }
        // A barrier would also wait for every other node, and fail at the timeout. A long sync is no failure here.
        return await Poll(every: .milliseconds(50), atMost: timeout).until {
            guard let own = await positionReports(of: [node], timeout: timeout)[0].position else { return false }
            return (own.era, own.height) >= (target.era, target.headHeight)
        }
    }

    /// The block that resumed nodes must reach. The head of a node that has missed a rollback does not count, because the
    /// chain may never be that long again.
    func heightToAwait(afterStarting started: [NodeRecord], newBlocks: Height) async -> Height {
        // The barrier that follows reports a node that does not respond.
        let diagnosis: Diagnosis = .init(await surveyor().ask(.status).survey)
        let own: [WatchReport] = diagnosis.current.filter { started.map(\.name).contains($0.name) }.compactMap(\.status)
        guard let highest = own.max(by: { $0.servedHeight < $1.servedHeight }) else { return diagnosis.head ?? 0 }
        return highest.servedHeight + (highest.clock.rhythm.waits ? 0 : newBlocks)
    }
}

extension RPCClient {
    /// Block 0 of a fork is the origin's, so a fork names its genesis elsewhere.
    func genesisHash() async throws(RPCClientError) -> Hash32? {
        do { return try await call(ForkAPI.status()).genesisHash } catch {
            guard case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod else { throw error }
        }
        return try await call(EthAPI.blockHash(at: 0))
    }
}
