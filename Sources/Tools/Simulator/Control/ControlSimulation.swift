import Chain
import Coordination
import Crypto
import LinkModel
import Node
import Primitives
import Validation

/// Runs `NetworkOperation` on simulated nodes, with concurrent clients and with failures in any phase.
///
/// A service here is a `StepGate` around a step that only reads its node's position and has a deadline every few blocks.
struct ControlSimulation {
    struct ModelService {
        let stage: Int
        var gate: StepGate = StepGate()
        var downUntil: Duration = .zero
        var isPaused: Bool = false
        /// What each of its steps has read.
        var seen: [Position] = []
    }

    /// A request that a participant holds.
    struct HeldRequest: Sendable {
        let operation: Int
        let ticket: RequestTicket
        let request: PositionRequest
        let end: Duration
        var step: UInt64?
        var hasArrived: Bool = false
    }

    enum Occurrence: Sendable {
        case nextCall(client: Int)
        case poll(client: Int)
        case input(OperationEvent, operation: Int)
        case request(HeldRequest)
        case stepEnded(service: Int, Position)
        case resume(machine: Int)
        case heal(machine: Int)
    }

    struct RunningOperation {
        var machine: NetworkOperation
        let client: Int
        /// By participant: its machine, or the number of machines plus its service.
        let members: [Int]
        let life: Int
        var isOver: Bool = false
    }

    var world: World
    var generator: SeededGenerator
    var agenda: Agenda<Occurrence> = Agenda()
    var services: [ModelService]
    var clients: [ControlClient]
    var history: ClientHistory = ClientHistory()
    var snapshots: [ControlSnapshot] = []
    /// The eras that refused rollbacks would have begun.
    var refusedEras: [Hash32] = []
    var operations: [RunningOperation] = []
    var failuresLeft: UInt64
    /// One client, no failures and no timed blocks, so that orders and deadlines are exact.
    let isQuiet: Bool
    var counts: [String: UInt64] = [:]

    static let deadlinePeriod: Height = 5
    static let pollInterval: Duration = .milliseconds(25)

    init(seed: Seed, keepsTrace: Bool) {
        var generator: SeededGenerator = SeededGenerator(seed: seed.value ^ 0xba44)
        var scenario: SimulatedScenario = SimulatedScenario(seed: seed)
        isQuiet = generator.chance(15)
        (scenario.council, scenario.transfers, scenario.safetyPhase) = (
            generator.oneOf([1, 4, 4, 4, 5]), 0, .seconds(100_000)
        )
        (scenario.blockTime, scenario.initialMining) = (
            .seconds(2), isQuiet || generator.chance(85) ? .onDemand : .configured
        )
        world = World(scenario, on: Self.origins[scenario.council - 1])
        (world.keepsTrace, world.keepsNotes) = (keepsTrace, false)
        services = (0..<Int(generator.pick(0...2))).map { ModelService(stage: $0 + 1) }
        let count: Int = isQuiet ? 1 : Int(generator.pick(1...3))
        clients = Array(repeating: ControlClient(callsLeft: Self.callsMax / count), count: count)
        failuresLeft = isQuiet ? 0 : generator.pick(1...5)
        self.generator = generator
    }

    var now: Duration { world.now }

    mutating func run() {
        for client in clients.indices { agenda.plan(.nextCall(client: client), at: .seconds(1)) }
        drain()
        // Every failure has ended by now, except for the time that a machine needs to restart.
        _ = world.run(until: now + .seconds(60)) { $0.machines.allSatisfy(\.isOn) }
        failuresLeft = 0
        for index in services.indices { services[index].downUntil = .zero }
        begin(.finalWait, of: 0, at: 0)
        drain()
    }

    private mutating func drain() {
        while world.oracle.violation == nil, let (time, occurrence) = agenda.next() {
            _ = world.run(until: time)
            world.now = max(now, time)
            switch occurrence {
            case .nextCall(let client): beginNextCall(of: client)
            case .poll(let client): poll(client)
            case .input(let event, let operation): deliver(event, to: operation)
            case .request(let held): serve(held)
            case .stepEnded(let service, let position): endStep(of: service, at: position)
            case .resume(let machine): world.resume(machine)
            case .heal(let machine): world.disturb(links(of: machine)) { $0 = LinkRule() }
            }
        }
    }

    mutating func fail(_ reason: String) { world.oracle.report(.falseHistory(reason)) }

    private mutating func soon(_ occurrence: Occurrence) {
        agenda.plan(occurrence, at: now + .milliseconds(generator.pick(1...8)))
    }

    // MARK: The coordinator's host

    mutating func start(_ goal: OperationGoal, for client: Int, withServices: Bool) {
        let own: Int = clients[client].machine
        let members: [Int] =
            [own] + (0..<world.machines.count + (withServices ? services.count : 0)).filter { $0 != own }
        let participants: [Participant] = members.map { member in
            guard let service = service(member) else {
                return Participant(name(of: member), .node(world.machines[member].address, endpoint: name(of: member)))
            }
            return Participant(
                name(of: member), .dependent(stage: services[service].stage, pausesForRollback: service == 0))
        }
        let machine: NetworkOperation = NetworkOperation(
            goal, id: UInt64(operations.count), among: participants, until: now + NetworkOperation.timeout)
        operations.append(
            RunningOperation(machine: machine, client: client, members: members, life: world.machines[own].life))
        agenda.plan(.input(.tick, operation: operations.count - 1), at: now)
    }

    func service(_ member: Int) -> Int? { member < world.machines.count ? nil : member - world.machines.count }

    func name(of member: Int) -> String { service(member).map { "service \($0 + 1)" } ?? world.name(member) }

    private mutating func deliver(_ event: OperationEvent, to index: Int) {
        let (client, members): (Int, [Int]) = (operations[index].client, operations[index].members)
        guard !operations[index].isOver else { return }
        guard world.machines[members[0]].life == operations[index].life else {
            operations[index].isOver = true
            return endCall(of: client, as: "crashed")
        }
        let later: Duration = now + NetworkOperation.tickInterval
        guard !isPaused(members[0]) else { return agenda.plan(.input(event, operation: index), at: later) }
        if case .tick = event { agenda.plan(.input(event, operation: index), at: later) }
        for action in operations[index].machine.handle(event, at: now) {
            switch action {
            case .ask(let ticket, let request):
                soon(.request(HeldRequest(operation: index, ticket: ticket, request: request, end: now + .seconds(1))))
            case .check(let participant):
                if isPaused(members[participant]) {
                    soon(.input(.excused(participant: participant, reason: "paused"), operation: index))
                }
            case .plan: soon(.input(planRollback(of: client), operation: index))
            case .apply(let plan):
                let wasFree: Bool = world.machines[members[0]].node?.isRollingBack == false
                world.deliver(.decided(plan.decision, restoring: plan.restoring), to: members[0])
                soon(
                    .input(
                        wasFree && world.machines[members[0]].node?.isRollingBack == true
                            ? .applied : .objected("conflict"), operation: index))
            case .finish(let result):
                operations[index].isOver = true
                conclude(client, with: result, among: members)
            }
        }
        if case .tick = event { return }
        if generator.chance(4) { injectFailure(into: generator.oneOf(members)) }
    }

    // MARK: Participants

    private func isPaused(_ member: Int) -> Bool {
        service(member).map { services[$0].isPaused && now < services[$0].downUntil } ?? world.paused.contains(member)
    }

    private mutating func serve(_ request: HeldRequest) {
        var held: HeldRequest = request
        let member: Int = operations[held.operation].members[held.ticket.participant]
        guard !isPaused(member) else { return agenda.plan(.request(held), at: now + .milliseconds(500)) }
        if !held.hasArrived, !held.request.links.isEmpty, service(member) == nil {
            world.deliver(.linksAwaited(held.request.links), to: member)
        }
        held.hasArrived = true
        let report: PositionReport =
            if let service = service(member) { answer(&held, of: service) } else { answer(held.request, of: member) }
        if case .behind = report.progress, now < held.end {
            return agenda.plan(.request(held), at: now + Self.pollInterval)
        }
        if case .behind = report.progress, service(member) == nil { world.deliver(.foundBehind, to: member) }
        soon(.input(.responded(held.ticket, report), operation: held.operation))
    }

    private func answer(_ request: PositionRequest, of machine: Int) -> PositionReport {
        let cut: [Int] = world.machines.indices.filter { world.fault(from: machine, to: $0)?.isCut == true }
        return world.machines[machine].node?.report(on: request, cut: cut.map { world.machines[$0].address })
            ?? PositionReport(.blocked("stopped"))
    }

    private mutating func answer(_ held: inout HeldRequest, of index: Int) -> PositionReport {
        guard now >= services[index].downUntil else { return PositionReport(.blocked("stopped")) }
        services[index].gate.updatePause(by: held.request, at: now)
        let busy: PositionReport = PositionReport(.behind("it is working"))
        let wanted: PositionRequest = PositionRequest(held.request.targets)
        guard
            let position = world.machines.indices.lazy.filter({ [world] in !world.paused.contains($0) }).compactMap({
                [world] in world.machines[$0].node
            })
            .first(where: { $0.progress(towards: wanted) == .reached })?.position
        else { return busy }
        guard !wanted.targets.isEmpty else {
            return services[index].gate.isStepping ? busy : PositionReport(.reached, at: position)
        }
        let step: UInt64 = held.step ?? services[index].gate.requestStep()
        held.step = step
        if case let gate = services[index].gate, gate.isStepRequested, !gate.isStepping, gate.endOfPause(at: now) == nil
        {
            services[index].gate.beginStep()
            agenda.plan(.stepEnded(service: index, position), at: now + .milliseconds(generator.pick(1...120)))
        }
        return services[index].gate.result(ofStep: step) ?? busy
    }

    private mutating func endStep(of index: Int, at position: Position) {
        var report: PositionReport = PositionReport(.reached, at: position)
        report.blocksAllowed = Self.deadlinePeriod - position.height % Self.deadlinePeriod
        services[index].seen.append(position)
        services[index].gate.endStep(with: report)
    }

    // MARK: Failures

    private func links(of machine: Int) -> [(Int, Int)] { world.machines.indices.map { (machine, $0) } }

    mutating func injectFailure(into member: Int) {
        guard failuresLeft > 0, !isPaused(member) else { return }
        failuresLeft -= 1
        let lasting: Duration = .milliseconds(generator.chance(15) ? 30_000 : generator.pick(50...4_000))
        if let service = service(member) {
            (services[service].downUntil, services[service].isPaused) = (now + lasting, generator.chance(50))
            return world.log("\(name(of: member)) is down for \(lasting.milliseconds) ms")
        }
        guard world.machines[member].isOn else { return }
        let kind: String = generator.oneOf(["crash", "pause", "partition", "partition", "delay", "loss"])
        world.log("\(kind) of \(name(of: member)) for \(lasting.milliseconds) ms")
        guard kind != "crash" else { return world.cutPower(of: member, lasting: lasting) }
        agenda.plan(kind == "pause" ? .resume(machine: member) : .heal(machine: member), at: now + lasting)
        let delay: UInt64 = generator.pick(100...3_000)
        switch kind {
        case "pause": world.pause(member)
        case "partition": world.disturb(links(of: member)) { $0.isCut = true }
        case "delay": world.disturb(links(of: member)) { $0.delay = .milliseconds(delay) }
        // No node reports this one, as with a firewall.
        default: world.disturb(links(of: member)) { $0.lossPercent = 100 }
        }
    }
}

extension Simulation {
    /// Runs transactions, cheat codes, snapshots, rollbacks and time jumps, and checks what the clients were told.
    package static func runCoordination(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: ControlSimulation = ControlSimulation(seed: seed, keepsTrace: keepsTrace)
        simulation.run()
        var report: SimulationReport = SimulationReport(seed: seed, worlds: [simulation.world], named: ["root"])
        report.figures = simulation.counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        return report
    }
}
