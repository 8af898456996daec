internal import ChainClient
internal import Configuration
internal import IncidentClient
internal import Incidents
internal import JSON
public import Lab
public import Launcher
import Primitives
internal import Waiting

/// Runs a scenario on processes: a fresh network of its own, the disruptions, a watch of every node, the
/// assessment.
public struct ScenarioRunner: Sendable {
    public let scenario: Scenario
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

    /// A network is up this long after its start, or the run has failed.
    private static let upDeadline = Duration.seconds(30)
    /// Between two looks at what is expected.
    private static let lookInterval = Duration.milliseconds(20)

    /// Runs to its end. Ends every process and removes the folder, however it ends, unless `keeps`.
    ///
    /// - Throws: If there was no network to watch.
    public func run(
        keeps: Bool = false, report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> Outcome {
        if let problem = scenario.problem { throw .operation(scenario.name, reason: problem.description) }
        guard !System.exists(directory) else { throw .notOurs(directory: directory) }
        let begin = ContinuousClock.now
        let folder = NetworkFolder(directory)
        let result: Result<Assessment, TestnetError>
        do throws(TestnetError) {
            result = .success(try await runSteps(in: folder, report))
        } catch {
            result = .failure(error)
        }
        // Also when this task was cancelled: nothing may be left running.
        await Task.detached { await Self.end(folder, removing: !keeps) }.value
        return Outcome(assessment: try result.get(), took: ContinuousClock.now - begin)
    }

    private func startNetwork(in folder: NetworkFolder) async throws(TestnetError) -> LocalNetwork {
        var manifest: TestnetManifest = .init()
        if let settings = scenario.settings?.manifest {
            manifest = try configured { () throws(ConfigurationError) in
                try TestnetManifest(document: JSONValue(parsing: settings, file: scenario.name), file: scenario.name)
            }
        }
        manifest.standbyValidators = scenario.newcomers.count
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers) = (scenario.councilNames.count, scenario.rangers)
        (wishes.manifest, wishes.blockTime) = (manifest, scenario.blockTime)
        // One more for a twin.
        if !manifest.isChosen(\.basePort) { wishes.basePort = try Ports.freeBase(nodes: scenario.nodeNames.count + 1) }
        let (network, _) = try await Up(folder, executable: executable, deadline: Self.upDeadline).run(wishes) { _ in }
        do { try await hooks.afterUp(network) } catch {
            throw .operation("cannot start the network", reason: error.readableDescription)
        }
        return network
    }

    private func runSteps(
        in folder: NetworkFolder, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> Assessment {
        let network: LocalNetwork = try await startNetwork(in: folder)
        let needsMining: Bool = try await network.needsMining()
        let notebook = LabNotebook(
            nodes: network.record.nodes.map {
                Observations.Node(name: $0.name, isRanger: $0.role == .ranger, address: $0.address)
            })
        let hands = LabHands(
            network: network, executable: executable, scenario: scenario, notebook: notebook,
            shared: ScenarioNetwork(network, executable: executable, notebook: notebook), hooks: hooks)
        let proofs = ProofReader(network: network, notebook: notebook)
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await LabWatch(network, notebook).run() }
            if needsMining { group.addTask { await network.keepMining(every: scenario.blockTime) } }
            group.addTask {
                await LabTraffic(network: network, kind: scenario.traffic, notebook: notebook).run()
            }
            await withTaskGroup(of: Void.self) { background in
                await perform(hands, notebook, proofs, &background, report)
                background.cancelAll()
            }
            group.cancelAll()
        }
        if Task.isCancelled { notebook.tell { $0.trouble("the run was interrupted") } }
        var seen: Observations = await proofs.run()
        await seen.readRecordsOfAccused(among: network.record.nodes.filter(network.isRunning), of: network)
        var assessment: Assessment = assess(scenario, seen)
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

    // MARK: Steps

    private func perform(
        _ hands: LabHands, _ notebook: LabNotebook, _ proofs: ProofReader, _ background: inout TaskGroup<Void>,
        _ report: @Sendable (String) -> Void
    ) async {
        for (step, wanted) in scenario.steps.enumerated() {
            let begin = notebook.now
            guard await wait(notebook, until: { wanted.isDue(in: $0, waitingSince: begin) }) else { return }
            let due = notebook.now
            guard await wait(notebook, until: { !wanted.awaitsConfirmation(in: $0, dueSince: due) }) else { return }
            // The step may stop the only nodes that have a proof.
            if wanted.disruption.interruptsNodes { _ = await proofs.run() }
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

    // MARK: End

    /// Ends every process of the network, twins and child chains too.
    static func end(_ folder: NetworkFolder, removing: Bool) async {
        for (_, child) in folder.children { await end(child, removing: false) }
        let names = System.names(in: folder.path).filter { System.exists("\(folder.path)/\($0)/pid") }
        await withTaskGroup(of: Void.self) { group in
            for name in names {
                group.addTask {
                    do { _ = try await NodeProcess(name, in: folder).kill() } catch {
                        Console.complain("warning: \(error)\n")
                    }
                }
            }
        }
        guard removing else { return }
        do {
            try folder.requireNoUnmanaged(to: "delete \(folder.path)")
            try System.removeTree(folder.path)
        } catch { Console.complain("warning: \(error)\n") }
    }
}
