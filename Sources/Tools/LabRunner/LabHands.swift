internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import FaultCatalog
internal import Incidents
internal import Lab
internal import Launcher
internal import Misconduct
internal import Plans
internal import Platform
internal import Primitives

/// Does to a network of processes what a scenario says.
struct LabHands: Sendable {
    let network: any NetworkView
    let executable: String
    let scenario: Scenario
    let notebook: LabNotebook
    /// What the steps share with the actions and conditions of features.
    let shared: ScenarioNetwork
    let hooks: ScenarioHooks

    /// Nodes have so long to answer after a start.
    private static let startDeadline = Duration.seconds(20)
    /// Cut off a vote log: less than the shortest record, so that exactly the last one is torn.
    static let tornBytes = 7

    /// Does the disruption of a step and tells what became of it. Clients that take their time run in `background`.
    func perform(_ step: Int, background: inout TaskGroup<Void>) async {
        // On a busy machine, the watch may not have had its first turn yet.
        for case .alive(let name, _) in scenario.steps[step].expectations.map(\.what) {
            let node: NodeRecord? = network.record.nodes.first { $0.name == name }
            if let node, let process = network.launched?.process(node).identity {
                notebook.measureMemory(of: name, process)
            }
        }
        let begin = notebook.now
        var act = Observations.Act(step: step, at: begin, effect: nil)
        var isRefusal: Bool = false
        do throws(TestnetError) {
            try await perform(scenario.steps[step], step, &act, &background)
        } catch {
            act.refusal = error.description
            isRefusal = error.isRefusal
        }
        if isRefusal { notebook.cancelRollback() }
        notebook.tell { $0.tell(act, of: scenario.steps[step], isRefusal: isRefusal) }
        startChecks(ofStep: step, &background)
    }

    private func perform(
        _ step: Scenario.Step, _ number: Int, _ act: inout Observations.Act, _ background: inout TaskGroup<Void>
    ) async throws(TestnetError) {
        switch step.disruption {
        case .inject(let fault, let level, let culprit):
            // Known from the start, so that the watch sees the fault happen.
            return try await inject(fault, level, by: culprit, at: step.moment, &act)
        case .twin(of: let name):
            act.culprits = [name]
            try await shared.launched().duplicate(network.record.node(name), executable: executable)
        case .garbageFrames, .oversizeFrame, .flood, .hugeRequest:
            act.effect = notebook.now
            let begun = act
            notebook.tell { $0.tell(begun) }
            try startClients(step.disruption, number, &background)
            return
        case .partition(let sides, let colluders):
            act.culprits = colluders
            _ = try await Links(network, keeping: scenario.duplicates)
                .partition(Partition(sides, colluders: colluders), executable: executable)
        case .delay(let links, let delay, let jitter):
            _ = try await Links(network).delay(links, by: delay, jitter: jitter, seed: scenario.seed)
        case .lose(let links, let percent):
            _ = try await Links(network).lose(links, percent: percent, seed: scenario.seed)
        case .skew(let name, let skew): try await FaultLab(network).skewClock(of: name, by: skew)
        case .cancel: _ = try await FaultLab(network).callOff()
        case .heal: try await Links(network, keeping: scenario.duplicates).heal()
        case .recover(let keepsValidators, let preferred):
            let request: RecoveryRequest = .init(keepsValidators: keepsValidators, preferred: preferred)
            try await carryOut(NetworkRollback(network).plan(request), number)
        case .rewind(let height):
            guard let height = height ?? notebook.observations.snapshotHeight else {
                throw .operation("cannot revert", reason: "there is no snapshot")
            }
            try await carryOut(NetworkRollback(network).plan(rollingBackTo: height, keepsTransactions: false), number)
        case .snapshot: act.head = try await head()
        case .feature(let term): try await perform(term, &act, &background)
        case .send(let recipient, let value, let data, let sender, let node):
            try await send(ContractCall(to: recipient, data: data, value: value), from: sender, through: node)
        case .vote(let motion):
            try await vote(for: motion)
            act.at = notebook.now
        case .nothing: break
        default: try await process(step.disruption, number)
        }
        act.effect = notebook.now
    }

    // MARK: Processes

    private func process(_ disruption: Disruption, _ step: Int) async throws(TestnetError) {
        let network: LocalNetwork = try shared.launched()
        var nodes: [NodeRecord] = []
        for name in disruption.names { nodes.append(try network.record.node(name)) }
        let names = disruption.names
        switch disruption {
        case .kill:
            notebook.rest(names)
            _ = try await together(nodes) { node throws(TestnetError) in try await network.process(node).kill() }
        case .start: try await start(nodes, step)
        case .pause:
            notebook.rest(names)
            for node in nodes { try await network.setPaused(true, node) }
        case .resume:
            for node in nodes { try await network.resume(node) }
            notebook.wake(names)
        case .restart:
            notebook.rest(names)
            _ = try await together(nodes) { node throws(TestnetError) in try await network.process(node).stop() }
            try await start(nodes, step)
        case .tearVoteLog: try tearVoteLog(of: nodes[0])
        default: throw .operation("\(disruption)", reason: "this action does not apply to processes")
        }
    }

    private func start(_ nodes: [NodeRecord], _ step: Int) async throws(TestnetError) {
        let network: LocalNetwork = try shared.launched()
        let readiness = Readiness(network: network)
        var identities: [String: ProcessIdentity] = [:]
        for node in nodes {
            let process = network.process(node)
            if process.state == .stopped { notebook.tell { $0.tellStart(of: node.name, byStep: step) } }
            identities[node.name] = try process.start(executable: executable)
        }
        notebook.wake(nodes.map(\.name))
        let started = identities
        _ = try await together(nodes) { node throws(TestnetError) in
            guard let identity = started[node.name] else { return }
            try await readiness.wait(for: node, identity, height: 0, within: Self.startDeadline)
        }
    }

    private func tearVoteLog(of node: NodeRecord) throws(TestnetError) {
        let network: LocalNetwork = try shared.launched()
        guard network.process(node).state == .stopped else {
            throw .operation("cannot truncate the vote log of \(node.name)", reason: "the node is running")
        }
        let path = "\(network.folder.directory(of: node.name))/data/votes.log"
        guard let size = LogFile(path)?.size else {
            throw .operation("cannot truncate the vote log of \(node.name)", reason: "\(path) does not exist")
        }
        // A header of 72 bytes, and at least one record (VoteLogFormat).
        guard size > 100 else {
            throw .operation("cannot truncate the vote log of \(node.name)", reason: "it contains no record")
        }
        guard unsafe truncate(path, off_t(size) - off_t(Self.tornBytes)) == 0 else {
            throw .operation("cannot truncate \(path)", reason: systemReason())
        }
    }

    // MARK: Faults inside nodes

    private func inject(
        _ fault: String, _ level: FaultLevel, by culprit: Disruption.Culprit, at moment: Scenario.Moment,
        _ act: inout Observations.Act
    ) async throws(TestnetError) {
        guard let fault = FaultKind(rawValue: fault) else {
            throw .operation("unknown fault \(fault)", reason: "`inject --list` lists all faults")
        }
        let step: Scenario.Step = scenario.steps[act.step]
        let next = notebook.observations.nextFaultHeight
        var wish: HeightWish = next.isForced ? .earliest(next.height) : .ahead(Observations.faultLead)
        var round: UInt64?
        if case .height(let height, let givenRound) = moment {
            wish = step.isFlexible ? .earliest(height) : .absolute(height)
            round = givenRound
        }
        let node: String? = if case .node(let name) = culprit, step.censors == nil { name } else { nil }
        let custom: FaultDefinition?
        do { custom = try step.edits.map { try FaultDefinition($0).resolved(in: network) } } catch {
            throw .operation("invalid fault", reason: "\(error)")
        }
        let lab: FaultLab = .init(network)
        var injection: Injection = try lab.injection(
            of: fault, level: level, by: node, round: round, seed: scenario.seed, custom: custom)
        injection.repeats = step.repeats
        injection.colluders = try step.colluders.map(lab.addresses)
        if let censors = step.censors { injection.censorship = try lab.censorship(of: nil, by: censors) }
        act.arm(try await lab.inject(injection, at: wish), isFlexible: wish.isFlexible)
    }

    // MARK: Clients

    private func startClients(
        _ disruption: Disruption, _ step: Int, _ background: inout TaskGroup<Void>
    ) throws(TestnetError) {
        guard let name = disruption.names.first else { return }
        let node = try network.record.node(name)
        let clients = LabClients(network: network, notebook: notebook, seed: scenario.seed)
        background.addTask {
            switch disruption {
            case .garbageFrames(_, let connections):
                await clients.garbage(to: node, connections: connections, step: step)
            case .oversizeFrame(_, let bytes, let connections):
                await clients.oversize(to: node, bytes: bytes, connections: connections, step: step)
            case .flood(_, let connections, let lasting):
                await clients.flood(node, connections: connections, lasting: lasting, step: step)
            case .hugeRequest(_, let bytes, let calls, let depth):
                await clients.hugeRequest(to: node, bytes: bytes, calls: calls, depth: depth, step: step)
            default: break
            }
        }
    }
}
