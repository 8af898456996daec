package import ChainAccess
package import Coordination
import Synchronization
import Waiting

/// What one step of a service has achieved, and when it needs the next.
package struct StepOutcome: Sendable {
    package var report: PositionReport
    /// Nil if the timeout alone decides.
    package var wakesOn: ChainChange?
    /// For what no chain announces: retries, stalled nodes and deadlines in seconds.
    package var timeout: Duration

    package init(
        _ progress: PositionReport.Progress = .reached, wakingOn change: ChainChange?, orAfter timeout: Duration
    ) {
        (report, wakesOn, self.timeout) = (PositionReport(progress), change, timeout)
    }

    /// A node's error may pass. Any other is a state of the chains, for which no barrier waits.
    package init(_ failure: ChainError, retryAfter timeout: Duration) {
        self = .failed(failure.description, retryAfter: timeout)
        if case .failed = failure { report.progress = .blocked(failure.description) }
        if failure.rejection == .stopped || failure.rejection == .reverted {
            report.progress = .blocked(failure.description)
        }
    }

    package static func failed(_ reason: String, retryAfter timeout: Duration) -> StepOutcome {
        StepOutcome(.behind(reason), wakingOn: nil, orAfter: timeout)
    }
}

/// Runs the steps of a service when its chains change, and answers barriers for it
/// (Sources/Node/Coordination/README.md).
package final class ChainFollower: Sendable {
    private struct State {
        var gate: StepGate = StepGate()
        var chains: [ChainClient] = []
        var subscriptions: [Task<Void, Never>] = []
        /// The node of each chain when the subscriptions began.
        var nodes: [RPCAddress] = []
        /// Since the latest step began.
        var changes: Set<ChainChange> = []
        var isWoken: Bool = true
        var wakesOn: ChainChange?
    }

    private let state: Mutex<State> = Mutex(State())
    private let (inputs, steps): (ChangeSignal, ChangeSignal) = (ChangeSignal(), ChangeSignal())
    private let start: ContinuousClock.Instant = .now
    private let spacing: Duration

    /// A coordinator's requests have a longer timeout.
    package static let answerTimeout: Duration = .seconds(6)
    private static let subscriptionHold: Duration = .seconds(10)
    private static let faultProbeTimeout: Duration = .seconds(1)

    /// - Parameter spacing: The shortest time between two steps, unless a barrier asks for one.
    package init(spacing: Duration = .milliseconds(50)) { self.spacing = spacing }

    private var now: Duration { .now - start }

    /// Sets the chains that the steps read. Barriers get the position on the last one.
    package func follow(_ chains: [ChainClient]) {
        let tasks: [Task<Void, Never>] = chains.flatMap { chain in
            ChainChange.allCases.map { change in Task { await subscribe(to: change, on: chain) } }
        }
        let earlier: [Task<Void, Never>] = state.withLock { state in
            defer { (state.chains, state.subscriptions, state.nodes) = (chains, tasks, chains.map(\.address)) }
            return state.subscriptions
        }
        for task in earlier { task.cancel() }
    }

    /// Asks for a step because of an input that is not from a chain.
    package func wake() {
        if !state.withLock({ exchange(&$0.isWoken, with: true) }) { inputs.notify() }
    }

    /// Takes steps until one returns nil, or the task is cancelled.
    ///
    /// - Parameter step: Receives whether a barrier waits for it.
    package func run(_ step: (_ isRequested: Bool) async -> StepOutcome?) async {
        defer { follow([]) }
        var (earliest, latest): (Duration, Duration) = (.zero, .zero)
        while let isRequested = await beginStep(from: earliest, until: latest), let outcome = await step(isRequested) {
            state.withLock { state in
                state.gate.endStep(with: outcome.report)
                state.wakesOn = outcome.wakesOn
            }
            steps.notify()
            // After a failover, a partitioned node would hold the old subscriptions.
            if let chains = state.withLock({ $0.chains.map(\.address) == $0.nodes ? nil : $0.chains }) {
                follow(chains)
            }
            (earliest, latest) = (now + min(spacing, outcome.timeout), now + outcome.timeout)
        }
    }

    /// Returns whether a barrier has requested the step. Nil on cancellation.
    private func beginStep(from earliest: Duration, until latest: Duration) async -> Bool? {
        while !Task.isCancelled {
            let (seen, now): (UInt64, Duration) = (inputs.count, now)
            let (due, isRequested): (Duration, Bool) = state.withLock { state in
                let hasInput: Bool = state.isWoken || state.wakesOn.map(state.changes.contains) == true
                let isRequested: Bool = state.gate.isStepRequested
                let due: Duration = state.gate.endOfPause(at: now) ?? (isRequested ? now : hasInput ? earliest : latest)
                if due <= now {
                    state.gate.beginStep()
                    (state.isWoken, state.changes) = (false, [])
                }
                return (due, isRequested)
            }
            if due <= now { return isRequested }
            await inputs.wait(beyond: seen, atMost: due - now)
        }
        return nil
    }

    /// One change is enough for the next step, so a fast chain costs one request for each step and not for each block.
    private func subscribe(to change: ChainChange, on chain: ChainClient) async {
        var subscription: ChainSubscription = ChainSubscription(chain, to: change, hold: Self.subscriptionHold)
        while await steps.wait(until: { state.withLock { $0.wakesOn == change && !$0.changes.contains(change) } }),
            !Task.isCancelled
        {
            guard await subscription.next() else { continue }
            state.withLock { _ = $0.changes.insert(change) }
            inputs.notify()
        }
    }

    /// For `/ready`: a service is as ready as the node that it reads. That may be one which has signed an invalid block and
    /// continues, so all nodes are asked for a proven fault.
    package func readiness() async -> (head: UInt64, reasons: [String]) {
        let report: PositionReport = await report(on: PositionRequest())
        switch report.progress {
        case .behind(let reason), .blocked(let reason): return (0, [reason])
        case .reached: break
        }
        guard let head = report.position?.height, let chain = state.withLock({ $0.chains.last }) else {
            return (0, ["it has not read its chain yet"])
        }
        guard await !ChainClient.hasHalted(at: chain.addresses, within: Self.faultProbeTimeout) else {
            return (0, ["its chain has a proven fault"])
        }
        do { return (head, try await chain.nodes.prober(of: chain.nodes.current).hindrances()) } catch {
            return (head, [error.description])
        }
    }

    // MARK: Barriers

    package func report(on request: PositionRequest) async -> PositionReport {
        let chains: [ChainClient] = state.withLock { state in
            state.gate.updatePause(by: request, at: now)
            return state.chains
        }
        defer { inputs.notify() }
        for chain in chains {
            let found: PositionReport = await reach(request.target(on: chain.chainID), on: chain)
            guard found.progress == .reached else { return PositionReport(found.progress) }
        }
        var result: PositionReport? = PositionReport(.reached)
        let step: UInt64? = request.targets.isEmpty ? nil : state.withLock { $0.gate.requestStep() }
        inputs.notify()
        let hasEnded: Bool = await steps.wait(atMost: Self.answerTimeout) {
            guard let step else { return request.pause == nil || !state.withLock { $0.gate.isStepping } }
            result = state.withLock { $0.gate.result(ofStep: step) }
            return result != nil
        }
        guard hasEnded, var result else { return PositionReport(.behind("it is still working on an earlier block")) }
        guard let own = chains.last else {
            return result.progress == .reached && step != nil
                ? PositionReport(.behind("it has just connected")) : result
        }
        let found: PositionReport = await reach(nil, on: own)
        result.position = found.position
        return found.progress == .reached ? result : PositionReport(found.progress)
    }

    /// Waits for the node that the service reads, and replaces one that is partitioned or paused.
    private func reach(_ target: Position?, on chain: ChainClient) async -> PositionReport {
        let node: RPCClient = chain.nodes.current
        do throws(ChainError) {
            let report: PositionReport = try await chain.nodes.prober(of: node)
                .report(on: PositionRequest(target.map { [$0] } ?? []))
            guard report.progress != .reached else { return report }
            await chain.nodes.replace(byNodeAt: target)
            return chain.address == node.address ? report : PositionReport(.behind("it is changing to another node"))
        } catch {
            guard error.isUnavailable, !Task.isCancelled else { return PositionReport(failure: error) }
            // Without a target, the chain is one that the operation has found to be down, or does not concern.
            let hasOther: Bool = await chain.nodes.abandon(node)
            return PositionReport(
                hasOther || target != nil || chain.addresses.count == 1
                    ? .behind(error.description) : .blocked(error.description))
        }
    }
}
