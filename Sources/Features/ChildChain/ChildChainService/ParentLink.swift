import Chain
import ChainAccess
package import ChainClient
import ChildChainAgents
import Configuration
package import Coordination
import Crypto
package import Health
import Incidents
import JSON
import Logging
import NodeAPI
package import NodeHost
package import Primitives
import Synchronization
import Validation
import Waiting

/// The daemon in each node of a child chain. It follows the parent's registry, and relays if the node has a key for
/// that.
package final class ParentLink: Sendable {
    private let host: NodeContext
    private let chain: ChainIdentity
    private let configured: RPCAddress
    private let knownNodes: ParentNodeFile
    private let relayKey: AccountKey?
    private let status = Mutex<(parent: ChainClient?, link: Link?, problems: [String])>((nil, nil, []))
    private let monitor: Mutex<LinkMonitor>
    /// The most important of the current problems.
    private let problem = Mutex<LinkMonitor.Problem?>(nil)
    private let start = ContinuousClock.now
    private let follower: ChainFollower
    /// A health check wakes the monitor with the first, and waits for the second.
    private let (sampleRequests, samples): (ChangeSignal, ChangeSignal) = (ChangeSignal(), ChangeSignal())
    private let sampledAt: Mutex<ContinuousClock.Instant?> = Mutex(nil)
    /// As of the latest sample.
    private let parentBlocksNeeded: Atomic<UInt64> = Atomic(0)
    /// Every node of the parent asks for this node's health, and the probe asks every one of them in turn.
    private let faultProbe = SharedProbe<[UInt64]>()

    private typealias Link = (chains: ChainLineage<ChainClient>, genesis: LineageGenesis)

    /// Blocks between checkpoints while no message is waiting.
    package let period: Height = 10

    private static let interval = Duration.milliseconds(250)
    /// A chain can freeze, and its node of the parent can stall, without a transaction.
    private static let idleInterval: Duration = .seconds(5)
    /// Between two samples of the link's progress, with and without a problem. A health check also asks for one.
    private static let (monitorInterval, monitorIdleInterval): (Duration, Duration) = (.seconds(1), .seconds(8))
    private static let probeTimeout = Duration.seconds(1)
    /// Short, because a paused node of an ancestor delays each health report by this much.
    private static let faultProbeTimeout = Duration.milliseconds(500)
    private static let failurePause = Duration.seconds(1)
    /// How often the ancestors are asked for nodes that have joined.
    private static let discoveryInterval = Duration.seconds(30)
    private static let rollbackTimeout = Duration.seconds(5)

    /// What the loop keeps across errors, so that pending transactions stay tracked.
    private struct State {
        let start = ContinuousClock.now
        var follower = ParentFollower()
        var relayer: Relayer?
        var link: Link?
        var nextDiscovery = ContinuousClock.now
        /// An ancestor had no responding node. It may have moved to other ports.
        var needsReconnect = false
    }

    /// Nil if the node has no parent chain.
    package init?(in node: NodeContext) throws {
        guard let url = node.settings.parentNode else { return nil }
        do throws(RPCAddressError) {
            configured = try RPCAddress(parsing: url)
        } catch {
            throw ChainError.failed(
                "\"parentNode\" in the configuration is not a valid URL of a parent chain node",
                reason: error.readableDescription)
        }
        (host, chain) = (node, node.chain.genesis.identity)
        // Dozens of a shard's nodes share the machine, and its validators also learn of a verdict from its rangers.
        let shardSpacing: Duration = node.settings.role == .ranger ? .seconds(1) : Self.idleInterval
        follower = ChainFollower(
            spacing: node.chain.rules.shard != nil
                ? shardSpacing : node.settings.relayKey == nil ? Self.interval : Relayer.stepSpacing)
        knownNodes = ParentNodeFile(in: node.settings.dataDirectory, configured: configured)
        relayKey = try node.settings.relayKey.map { try AccountKey($0.revealed) }
        monitor = Mutex(
            LinkMonitor(
                chainID: chain.chainID, parentID: node.chain.rules.parent?.parentID ?? 0,
                childBlockTime: .milliseconds(node.settings.blockTimeMilliseconds)))
    }

    package func run() async {
        var state = State()
        await follower.run { _ in
            do throws(ChainError) { return try await step(&state) } catch {
                state.needsReconnect = error.isUnavailable
                report([error])
                return StepOutcome(error, retryAfter: Self.failurePause)
            }
        }
    }

    /// A barrier that began on this chain does not concern its parent.
    package func report(on request: PositionRequest) async -> PositionReport {
        guard request.targets.first?.chainID != chain.chainID else { return PositionReport(.reached) }
        guard let parent = host.chain.rules.parent?.parentID, request.target(on: parent) != nil else {
            return PositionReport(.blocked("its parent chain is not running"))
        }
        return await follower.report(on: request)
    }

    private func step(_ state: inout State) async throws(ChainError) -> StepOutcome {
        let (chains, genesis) = try await connect(&state)
        var problems: [ChainError] = []
        var kind: LinkMonitor.Problem?
        switch try await state.follower.step(on: chains, genesis, at: .now - state.start) {
        case .waitForRegistration:
            let advice = "`firetower up --child NAME` or `firetower register` does that"
            // Every new chain starts like this, so it is not logged.
            status.withLock { $0.problems = ["this chain is not registered on its parent chain; \(advice)"] }
            problem.withLock { $0 = .unregistered }
            return StepOutcome(wakingOn: .state, orAfter: Self.failurePause)
        case .rollBack(let next):
            guard await rollBack(by: next) else {
                return .failed("it has not rolled back: see its log", retryAfter: Self.failurePause)
            }
            // A verdict may require a second one.
            return .failed("it has just rolled back", retryAfter: .zero)
        case .frozen:
            kind = .frozen
            problems = [
                .failed(
                    "this chain is frozen: \(LinkMonitor.freezeCauses)",
                    reason: "users can withdraw their funds with a forced exit: see `exit --help`")
            ]
        case .proceed(let published?):
            host.log.info("block \(published.block.number) was published on the parent chain")
            await host.offer(published)
        case .proceed(nil): break
        }
        // A shard takes the root's time from its headers.
        if genesis.shard == nil { try await followClock(of: chains.root) }
        guard var relayer = state.relayer else {
            report(problems, as: kind)
            return StepOutcome(
                wakingOn: .state, orAfter: state.follower.isBehindCheckpoint ? Self.interval : Self.idleInterval)
        }
        let outcome: StepOutcome = await relayer.step(on: chains, since: state.start) { host.log.info("\($0)") }
        state.relayer = relayer
        report(problems + relayer.problems, as: kind)
        return outcome
    }

    private func followClock(of root: ChainClient) async throws(ChainError) {
        let era: Hash32 = await host.position().eraID
        let offset: Int64 = try await root.request(CouncilAPI.status()).clock.pendingOffset
        await host.followRootClock(offset: offset, readIn: era)
    }

    /// Returns whether the node has rolled back in time, by this record or by a peer's.
    private func rollBack(by next: RecoveryRecord) async -> Bool {
        host.log.warning("following the parent chain: rolling back to block \(next.height)")
        // Signed if possible, for the parent's registry and for peers that have not asked the parent yet.
        let decision = host.settings.decider.map { Decision(next, of: chain, by: [$0]) }
        return await host.rollBack(by: decision ?? Decision(next, seals: []), within: Self.rollbackTimeout)
    }

    private func connect(_ state: inout State) async throws(ChainError) -> Link {
        if state.link == nil || state.needsReconnect {
            let known = state.link?.chains
            let parent = try await ChainClient.ofNetwork(at: known?.parent.addresses ?? knownNodes.read())
            status.withLock { $0.parent = parent }
            remember(parent)
            // Only this node: other nodes of the chain may have sealed an invalid block, or withhold one.
            let own = ChainClient([RPCAddress(host.settings.rpc)], chainID: chain.chainID)
            let chains = ChainLineage(
                ancestors: try await parent.withAncestors(known: known?.ancestors ?? []), child: own)
            let genesis = try await LineageGenesis(of: chains)
            // A shard's relayer is part of its own agent.
            if let relayKey, state.relayer == nil, genesis.shard == nil {
                // Without cancelling, a transaction that an earlier process left behind could block all later ones.
                state.relayer = Relayer(
                    key: relayKey, genesis: genesis, checkpointInterval: period, ownsAccount: true,
                    isRanger: host.settings.role == .ranger)
            }
            status.withLock { $0.link = (chains, genesis) }
            follower.follow(chains.ancestors + (state.relayer == nil ? [] : [own]))
            (state.link, state.needsReconnect) = ((chains, genesis), false)
            state.nextDiscovery = .now + Self.discoveryInterval
        }
        guard let link = state.link else { preconditionFailure("the chains were connected above") }
        if ContinuousClock.now >= state.nextDiscovery {
            state.nextDiscovery = .now + Self.discoveryInterval
            for ancestor in link.chains.ancestors { try await ancestor.discoverNodes() }
            remember(link.chains.parent)
        }
        return link
    }

    private func remember(_ parent: ChainClient) {
        do throws(ConfigurationError) { try knownNodes.write(parent.addresses) } catch {
            host.log.warning("cannot save the list of the parent chain's nodes: \(error)")
        }
    }

    /// Publishes the current problems, and logs each one once.
    private func report(_ errors: [ChainError], as kind: LinkMonitor.Problem? = nil) {
        let current: LinkMonitor.Problem? = kind ?? errors.first.map(LinkMonitor.Problem.init)
        if problem.withLock({ exchange(&$0, with: current) }) != current { sampleRequests.notify() }
        let problems = errors.map(\.description)
        let known = status.withLock { status in
            defer { status.problems = problems }
            return status.problems
        }
        for problem in problems where !known.contains(problem) && !Task.isCancelled {
            host.log.warning("parent chain: \(problem)")
        }
    }
}

extension ParentLink {
    private var monitoredCheck: HealthCheck { monitor.withLock { $0.check(at: .now - start) } }

    /// The last sample may be from before the parent went down, so the parent is asked as well.
    package func healthCheck() async -> HealthCheck {
        let (seen, isFresh): (UInt64, Bool) = (
            samples.count, sampledAt.withLock { $0.map { .now - $0 < Self.monitorInterval } ?? false }
        )
        if !isFresh {
            follower.wake()
            sampleRequests.notify()
            // Without a new sample, the check is inconclusive.
            await samples.wait(beyond: seen, atMost: Self.probeTimeout)
        }
        var check = monitoredCheck
        guard check.inconclusive == nil, !check.findings.contains(where: \.isProblem) else { return check }
        var options = RPCClientOptions()
        options.timeout = Self.probeTimeout
        let parent = RPCClient(status.withLock { $0.parent?.address } ?? configured, options)
        defer { parent.close() }
        do throws(RPCClientError) {
            _ = try await parent.height()
            // A proxy in front of the parent's node may pass only JSON-RPC.
            check.inconclusive = (try? await parent.hindrances())?.first.map { "the parent's node is not ready: \($0)" }
        } catch {
            check.inconclusive = "the parent's node does not respond: \(error)"
            return check
        }
        for chainID in await faultProbe.result(of: { await self.haltedAncestors() }) {
            check.findings.insert(monitor.withLock { $0.finding(faultOf: chainID) }, at: 0)
        }
        return check
    }

    /// Call it after `healthCheck`, which takes a sample.
    package var miningChecks: [HealthCheck] {
        let wait: BlockWait = BlockWait(
            subject: "parent chain", "a message from chain \(chain.chainID)",
            blocks: parentBlocksNeeded.load(ordering: .relaxed))
        return HealthCheck.mining(for: [wait])
    }

    /// The node in use may have signed the invalid block, so all are asked.
    private func haltedAncestors() async -> [UInt64] {
        var halted: [UInt64] = []
        for ancestor in status.withLock({ $0.link?.chains.ancestors }) ?? []
        where await ChainClient.hasHalted(at: ancestor.addresses, within: Self.faultProbeTimeout) {
            halted.append(ancestor.chainID)
        }
        return halted
    }

    /// Samples the progress of the link. It runs apart from `run`, so that it notices if that loop hangs.
    package func monitorHealth() async {
        while !Task.isCancelled {
            let seen: UInt64 = sampleRequests.count
            var current = problem.withLock { $0 }
            guard let chains = status.withLock({ $0.link?.chains }) else {
                if current != nil { monitor.withLock { $0.record(nil, problem: current, at: .now - start) } }
                samples.notify()
                await sampleRequests.wait(beyond: seen, atMost: Self.interval)
                continue
            }
            var (progress, manual): (LinkProgress?, _) = (nil, LinkMonitor.ManualMining())
            do throws(ChainError) {
                progress = try await LinkProgress(of: chains, checkpointInterval: period)
                let mode: MiningMode = try await chains.parent.miningMode()
                manual = await .init(parent: mode == .manual, child: host.isMinedManually())
                parentBlocksNeeded.store(mode == .timed ? 0 : progress?.blocksUntilFinal ?? 0, ordering: .relaxed)
            } catch {
                current = current ?? LinkMonitor.Problem(error)
            }
            monitor.withLock { $0.record(progress, problem: current, manual: manual, at: .now - start) }
            sampledAt.withLock { $0 = .now }
            samples.notify()
            // A checkpoint is due most of the time, and the slow samples suffice to find one that is overdue.
            let isSettled: Bool =
                current == nil && monitoredCheck.inconclusive == nil
                && !monitoredCheck.findings.contains(where: \.isProblem)
            await sampleRequests.wait(beyond: seen, atMost: isSettled ? Self.monitorIdleInterval : Self.monitorInterval)
        }
    }
}

extension LinkMonitor.Problem {
    fileprivate init(_ error: ChainError) {
        self = error.isUnavailable ? .disconnected(error.description) : .failing(error.description)
    }
}

extension ParentLink: ParentService {
    /// The node in use, without its path and password.
    package var node: String { (status.withLock { $0.parent?.address } ?? configured).description }
    package var trouble: String? {
        let reported = status.withLock { $0.problems }
        let problems = reported.isEmpty ? monitoredCheck.findings.filter(\.isProblem).map(\.message) : reported
        return problems.isEmpty ? nil : problems.joined(separator: "; ")
    }
    package var relayAccount: Address? { relayKey?.address }

    package func followRollback() async throws -> Height? {
        guard let (chains, genesis) = status.withLock({ $0.link }) else {
            throw ChainError.failed("cannot follow the parent chain", reason: "this node is not connected to it yet")
        }
        guard let next = try await ParentFollower.rollbackWithRoot(on: chains, genesis) else { return nil }
        guard await rollBack(by: next) else {
            throw ChainError.failed("this node has not rolled back to block \(next.height)", reason: "see its log")
        }
        return next.height
    }

    package func committedHeight() async throws -> Height {
        let known = status.withLock { $0.parent }
        let parent = if let known { known } else { try await ChainClient([configured]) }
        return try await parent.checkpointHeight(of: chain.chainID)
    }
}

/// The configured node of the parent chain, and the others that this node has found through it.
package func knownParentNodes(of node: NodeContext, configured: RPCAddress) -> [RPCAddress] {
    ParentNodeFile(in: node.settings.dataDirectory, configured: configured).read()
}

/// A cache of the parent's nodes, so that a node can start while the one in its configuration is down.
private struct ParentNodeFile {
    private let path: String
    private let configured: RPCAddress

    init(in directory: String, configured: RPCAddress) {
        (path, self.configured) = (directory + "/parent-nodes.txt", configured)
    }

    /// One URL per line. Empty if there is no readable file, as at the first start.
    private var lines: [String] {
        ((try? SettingsFile.read(path)) ?? []).split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The configured node, and the others that were found through it.
    func read() -> [RPCAddress] {
        let lines = lines
        // With another configuration, the old URLs may belong to another network.
        guard lines.first == configured.description else { return [configured] }
        return [configured] + lines.dropFirst().compactMap { try? RPCAddress(parsing: $0) }
    }

    /// - Parameter addresses: The configured node first.
    func write(_ addresses: [RPCAddress]) throws(ConfigurationError) {
        let new = addresses.map(\.description)
        if new != lines { try SettingsFile.write(Bytes(new.map { $0 + "\n" }.joined().utf8), to: path) }
    }
}
