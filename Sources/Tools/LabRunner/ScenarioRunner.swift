internal import ChainClient
internal import Configuration
internal import IncidentClient
internal import Incidents
public import Lab
public import Launcher
internal import Plans
import Primitives
internal import Scenarios
internal import Waiting

/// Runs a scenario on processes: a new or an existing network, the disruptions, a watch of every node, the
/// assessment.
public struct ScenarioRunner: Sendable {
    public private(set) var scenario: Scenario
    /// The program that nodes run.
    public let executable: String
    /// The network's folder; it must not exist.
    public let directory: String
    let hooks: ScenarioHooks

    init(
        _ scenario: Scenario, executable: String, directory: String, hooks: ScenarioHooks
    ) {
        (self.scenario, self.executable, self.directory) = (scenario, executable, directory)
        self.hooks = hooks
    }

    /// What came of a run.
    public struct Outcome: Sendable {
        public let assessment: Assessment
        /// From the first process's start to the last one's end.
        public let took: Duration
    }

    /// Between two looks at what is expected.
    private static let lookInterval = Duration.milliseconds(20)

    /// Runs to its end. Ends every process and removes the folder, however it ends, unless `keeps`.
    ///
    /// - Throws: If there was no network to watch.
    public func run(
        keeps: Bool = false, report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> Outcome {
        if let problem = scenario.problem { throw .operation(scenario.name, reason: problem.description) }
        let ending: TemporaryNetwork.Ending = keeps ? .stop : .remove
        let temporary: TemporaryNetwork = try await .init(watching: NetworkFolder(directory), ending: ending)
        let begin = ContinuousClock.now
        let result: Result<Assessment, TestnetError>
        do throws(TestnetError) {
            let network: LocalNetwork = try await startNetwork(in: temporary.folder)
            let miner: Task<Void, Never>? = try await startMining(on: network)
            defer { miner?.cancel() }
            result = .success(await runSteps(on: network, hasPast: false, report))
        } catch {
            result = .failure(error)
        }
        do { try await temporary.finish(ending) } catch { Console.complain("warning: \(error)\n") }
        return Outcome(assessment: try result.get(), took: ContinuousClock.now - begin)
    }

    /// Runs on an existing network. However it ends, it then restores the network, unless `keeps`.
    ///
    /// - Throws: If the network does not suit the scenario. No step was executed then.
    func run(
        on network: any NetworkView, keeps: Bool, report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> Outcome {
        let (begin, borrowed): (ContinuousClock.Instant, BorrowedNetwork) = (
            .now, .init(network: network, scenario: scenario)
        )
        try await borrowed.requireSuitable(for: manifest())
        let miner: Task<Void, Never>? = try await startMining(on: network)
        defer { miner?.cancel() }
        if let fault = try await borrowed.settle(report: report)?.fault {
            throw .operation("the chain has halted", reason: fault.reason)
        }
        var assessment: Assessment = await runSteps(on: network, hasPast: true, report)
        if !keeps {
            // In a task of its own, because this one may be cancelled.
            assessment.reasons += await Task { await borrowed.restore(hooks: hooks, report: report) }.value
        }
        return Outcome(assessment: assessment, took: .now - begin)
    }

    /// Nil if blocks come by themselves.
    private func startMining(on network: any NetworkView) async throws(TestnetError) -> Task<Void, Never>? {
        try await network.needsMining() ? Task { await network.keepMining(every: scenario.blockTime) } : nil
    }

    private func manifest() throws(TestnetError) -> TestnetManifest {
        try configured { () throws(ConfigurationError) in try scenario.manifest() }
    }

    private func startNetwork(in folder: NetworkFolder) async throws(TestnetError) -> LocalNetwork {
        var manifest: TestnetManifest = try manifest()
        manifest.standbyValidators = scenario.newcomers.count
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers) = (scenario.councilNames.count, scenario.rangers)
        (wishes.manifest, wishes.blockTime) = (manifest, scenario.blockTime)
        if !manifest.isChosen(\.basePort) { wishes.basePort = try Ports.freeBase(nodes: scenario.nodeNames.count) }
        let up: Up = .init(folder, executable: executable, deadline: scenario.startPatience)
        let (network, _) = try await up.run(wishes) { _ in }
        do { try await hooks.afterUp(network) } catch {
            throw .operation("cannot start the network", reason: error.readableDescription)
        }
        return network
    }

    private func runSteps(
        on network: any NetworkView, hasPast: Bool, _ report: @Sendable @escaping (String) -> Void
    ) async -> Assessment {
        let notebook = LabNotebook(
            nodes: network.record.nodes.map {
                Observations.Node(name: $0.name, isRanger: $0.role == .ranger, address: $0.address)
            })
        let proofs = ProofReader(network: network, notebook: notebook)
        let times: TimeReader = .init(network, notebook)
        var (runner, firstHeight): (ScenarioRunner, Height) = (self, 0)
        await withTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { await LabWatch(network, notebook, skipsPast: hasPast).run() }
            group.addTask {
                await LabTraffic(network: network, kind: scenario.traffic, notebook: notebook).run()
            }
            group.addTask { await times.run() }
            // Otherwise the blocks from before the first step would count as its progress.
            let isWatched: Bool = await wait(notebook) { seen in
                seen.nodes.allSatisfy { seen.lastReading(of: .blocks, at: $0.name) != nil }
            }
            guard isWatched, let origin = hasPast ? await runner.moveToPresent(notebook, report) : 0 else { return }
            firstHeight = origin
            let hands: LabHands = .init(
                network: network, executable: executable, scenario: runner.scenario, notebook: notebook,
                shared: ScenarioNetwork(network, origin: origin, executable: executable, notebook: notebook),
                hooks: hooks)
            await withTaskGroup(of: Void.self) { background in
                await runner.perform(hands, notebook, proofs, times, &background, report)
                background.cancelAll()
            }
        }
        if Task.isCancelled { notebook.tell { $0.trouble("the run was interrupted") } }
        if hasPast, !Task.isCancelled { await noteLostNodes(of: network, in: notebook) }
        var seen: Observations = await proofs.run()
        await seen.readRecordsOfAccused(among: network.reachableNodes, of: network)
        var assessment: Assessment = assess(runner.scenario, seen)
        assessment.readCouncil(from: await network.diagnosis())
        let running: [String] = await times.read()
        assessment.measure(times.log, of: seen, running: running, origin: firstHeight)
        guard !assessment.isGreen, !Task.isCancelled else { return assessment }
        do {
            assessment.explanation = try await FaultLab(network).inquiry().explanation(
                of: assessment.heightInQuestion(seen)
            ).lines
        } catch {
            assessment.explanation = ["The nodes cannot explain it: \(error.readableDescription)"]
        }
        return assessment
    }

    /// Waits for the block that counts as block 0, and makes the scenario's heights and its timeout count from there.
    ///
    /// - Returns: That block's height, or nil if it has not come.
    private mutating func moveToPresent(_ notebook: LabNotebook, _ report: (String) -> Void) async -> Height? {
        // Each node's counters must have been read, because only their growth belongs to the scenario.
        let isWatched: Bool = await wait(notebook) { seen in
            !seen.blocks.isEmpty && seen.nodes.allSatisfy { seen.lastReading(of: .scores, at: $0.name) != nil }
        }
        guard isWatched, let head = notebook.observations.blocks.map(\.height).max() else { return nil }
        let (origin, timeout): (Height, Duration) = (scenario.origin(from: head), scenario.patience)
        report("heights count from block \(origin)")
        scenario.patience += scenario.blockTime * (origin - head)
        guard await wait(notebook, until: { $0.blocks.contains { $0.height >= origin } }) else { return nil }
        scenario = scenario.shifted(by: origin)
        scenario.patience = timeout + .milliseconds(notebook.now.wholeMilliseconds)
        return origin
    }

    /// Without process ids, the watch cannot see that a node has exited.
    private func noteLostNodes(of network: any NetworkView, in notebook: LabNotebook) async {
        do { try await network.refresh() } catch { return notebook.tell { $0.trouble("\(error)") } }
        for node in network.record.nodes where network.presence(of: node) != .running {
            notebook.tell { $0.trouble("\(node.name) is unexpectedly \(network.presence(of: node).rawValue)") }
        }
    }

    // MARK: Steps

    private func perform(
        _ hands: LabHands, _ notebook: LabNotebook, _ proofs: ProofReader, _ times: TimeReader,
        _ background: inout TaskGroup<Void>,
        _ report: @Sendable (String) -> Void
    ) async {
        for (step, wanted) in scenario.steps.enumerated() {
            let begin = notebook.now
            guard await wait(notebook, until: { scenario.isDue(step, in: $0, waitingSince: begin) }) else { return }
            let due = notebook.now
            guard await wait(notebook, until: { !wanted.awaitsConfirmation(in: $0, dueSince: due) }) else { return }
            // The step may stop the only nodes that have a proof.
            if wanted.disruption.interruptsNodes {
                _ = await proofs.run()
                await times.read()
            }
            report("\(wanted.disruption)")
            await hands.perform(step, background: &background)
            // What was refused shows nothing, and what would follow it even less.
            guard notebook.observations.act(of: step)?.refusal == nil else { break }
            let isDecided = await wait(notebook) { seen in
                !findings(ofStep: step, of: scenario, seen).contains(where: \.isOpen)
            }
            guard isDecided else { return }
        }
        let end = notebook.now
        _ = await wait(notebook) { isReadyToAssess(scenario, $0, endedAt: end) }
    }

    /// - Returns: false if the scenario's patience ended first, or the run was interrupted.
    private func wait(_ notebook: LabNotebook, until isDone: (Observations) -> Bool) async -> Bool {
        while true {
            let seen = notebook.observations
            if isDone(seen) { return true }
            if seen.now > scenario.patience {
                notebook.tell { $0.trouble("the run took longer than \(scenario.patience.text)") }
                return false
            }
            guard await Poll(every: Self.lookInterval).next() else { return false }
        }
    }
}
