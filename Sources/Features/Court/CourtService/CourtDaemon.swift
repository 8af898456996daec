import Chain
package import ChainAccess
package import ChainClient
import Configuration
import Coordination
package import CourtAgents
package import Primitives
import Synchronization

/// Runs a solver or a challenger against real nodes.
package struct CourtDaemon: Sendable {
    private let settings: CourtAgentSettings
    private let nodes: [RPCAddress]
    private let log, warn: @Sendable (String) -> Void

    /// A solver's computations end without an event.
    private static let interval = Duration.milliseconds(100)
    private static let idleInterval: Duration = .seconds(1)
    private static let intervalInDispute = Duration.milliseconds(20)
    private static let intervalAfterFailure = Duration.milliseconds(250)
    /// A node that takes longer to respond is replaced, because a challenge period may be running.
    private static let requestTimeout = Duration.seconds(5)

    /// - Parameter nodes: Of one chain. The daemon contacts no others.
    package init(
        _ settings: CourtAgentSettings, nodes: [RPCAddress], log: @escaping @Sendable (String) -> Void,
        warn: @escaping @Sendable (String) -> Void
    ) {
        (self.settings, self.nodes, self.log, self.warn) = (settings, nodes, log, warn)
    }

    /// Works until it is cancelled, or until an agent with `onlyTasks` has nothing left to do.
    ///
    /// - Parameter activity: If given, an idle agent sends no requests until the court changes.
    /// - Returns: Nil if it was cancelled.
    /// - Throws: Only at the start, if no node responds or the chain has no court.
    @discardableResult
    package func run(wokenBy activity: CourtActivity? = nil) async throws(ChainError) -> CourtAgent.Completion? {
        let (chain, follower): (ChainClient, ChainFollower) = (
            try await connect(), activity?.follower ?? ChainFollower()
        )
        var agent = CourtAgent(settings, market: try ShippedTaskMarket().market, jobs: ThreadJobRunner())
        var (lastFailure, idleAt): (ChainError?, CourtActivity.Mark?) = (nil, nil)
        let idle: StepOutcome = StepOutcome(wakingOn: .state, orAfter: Self.idleInterval)
        // A ranger reports on its own challenger.
        let announcer: Task<Void, Never>? = settings.solving == nil && activity == nil ? announcing(on: chain) : nil
        defer { announcer?.cancel() }
        follower.follow([chain])
        await follower.run { isAwaited in
            // Read before the step, so that no change goes unnoticed.
            let mark: CourtActivity.Mark? = activity?.mark
            if let mark, mark == idleAt { return idle }
            let (events, failure) = await agent.step(on: chain, isAwaited: isAwaited)
            activity?.problem.withLock { [problem = agent.problem] in $0 = problem }
            for claim in agent.takeFalseClaims() {
                do { try await activity?.falseClaims.add(claim, on: chain) } catch {
                    warn("cannot record that claim \(claim.id) is false: \(error.readableDescription)")
                }
            }
            for event in events {
                let line = event.text(node: chain.address.endpoint.description)
                if case .warning = event { warn(line) } else { log(line) }
            }
            if let failure, failure != lastFailure, !Task.isCancelled { warn(failure.description) }
            (lastFailure, idleAt) = (failure, failure == nil && agent.isIdle ? mark : nil)
            guard agent.completion == nil else { return nil }
            if let failure { return StepOutcome(failure, retryAfter: Self.intervalAfterFailure) }
            guard !agent.isComputingMove else {
                return .failed("it is checking a claim", retryAfter: Self.intervalInDispute)
            }
            var outcome: StepOutcome = agent.isIdle ? idle : StepOutcome(wakingOn: .block, orAfter: Self.interval)
            outcome.report.blocksAllowed = agent.blocksAllowed
            return outcome
        }
        return agent.completion
    }

    /// It has a client of its own, so that it never delays a move.
    private func announcing(on chain: ChainClient) -> Task<Void, Never> {
        let own: ChainClient = client(of: chain)
        return Task { await ChallengerAnnouncements.keepAnnouncing(settings, on: own, warn: warn) }
    }

    /// A failure here is final, so these requests have the client's longer default timeout.
    private func connect() async throws(ChainError) -> ChainClient {
        let first = try await ChainClient(nodes)
        try await first.requireCourt()
        let balance = try await first.balance(of: settings.account)
        let subject =
            settings.onlyTasks.map { ($0.count == 1 ? "task " : "tasks ") + $0.map(\.description).enumeration }
            ?? (settings.solving == nil ? "claims" : "tasks")
        log("watching \(subject) on chain \(first.chainID) as \(settings.account) (balance \(balance.formattedKLAY))")
        return client(of: first)
    }

    private func client(of first: ChainClient) -> ChainClient {
        var options = ChainClient.Options()
        options.timeout = Self.requestTimeout
        return ChainClient(nodes, chainID: first.chainID, startingAt: nodes.firstIndex(of: first.address) ?? 0, options)
    }
}

/// The task market that is built into the program.
package struct ShippedTaskMarket: Sendable {
    package let creationCode: Bytes
    /// Its address follows from the code (EIP-1014), so it is the same on all chains and no other contract can take it.
    package let market: TaskMarket

    package init() throws(ChainError) {
        do throws(ConfigurationError) { creationCode = try ShippedFile.compiled("TaskMarket", "bytecode") } catch {
            throw .failed("cannot load the task market", reason: error.description)
        }
        market = TaskMarket(at: try DeploymentProxy().address(of: creationCode))
    }
}
