import Chain
import Consensus
import Crypto
import FaultCatalog
import FaultProofs
import Incidents
public import Lab
import LinkModel
import Misconduct
import Node
import Primitives
import Ranger

/// Why the simulator cannot run a scenario of the lab. Found before anything is started.
public enum LabRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// The scenario makes no sense anywhere.
    case problem(ScenarioProblem)
    /// The disruption is done to sockets or processes.
    case disruption(Disruption.Kind)
    /// What is expected is not there to be seen without processes.
    case expectation(String)
    /// The scenario uses something that a feature defines.
    case feature(String)
    /// The nodes know no such fault.
    case unknownFault(String)
    /// The settings make no valid genesis.
    case genesis(String)

    public var description: String {
        switch self {
        case .problem(let problem): problem.description
        case .disruption(let kind):
            "the simulator has no sockets or processes, so it cannot run this step: \(kind.rawValue)"
        case .expectation(let what): "the simulator has no sockets or processes, so it cannot check that \(what)"
        case .feature(let what): "the simulator does not support \(what); run the scenario with run-scenario"
        case .unknownFault(let name): "the fault \(name) cannot be injected into a node"
        case .genesis(let reason): "cannot create a genesis from the scenario's settings: \(reason)"
        }
    }
}

extension Simulation {
    /// Runs a scenario of the lab with virtual time, and assesses it as a run on processes is.
    public static func run(_ scenario: Scenario) throws(LabRefusal) -> Assessment {
        try run(scenario, keepsTrace: false).assessment
    }

    /// - Parameter isCancelled: Asked now and then. The run ends red once it is true.
    /// - Returns: Also what happened, line by line, if `keepsTrace`.
    public static func run(
        _ scenario: Scenario, keepsTrace: Bool, isCancelled: @escaping @Sendable () -> Bool = { false }
    ) throws(LabRefusal) -> (assessment: Assessment, trace: [String]) {
        var run = try LabRun(scenario)
        (run.world.keepsTrace, run.world.keepsNotes, run.isCancelled) = (keepsTrace, false, isCancelled)
        run.readsConduct = scenario.steps.contains(where: \.concernsConduct)
        return (run.runSteps(), run.world.trace)
    }

    /// Throws what `run` would, without running anything.
    public static func check(_ scenario: Scenario) throws(LabRefusal) {
        try LabRun.check(scenario)
        _ = try LabRun.origin(of: scenario, names: scenario.councilNames)
    }
}

extension Scenario.Step {
    /// Whether its outcome can depend on the validators' scores.
    fileprivate var concernsConduct: Bool {
        disruption.kind == .inject
            || expectations.contains { if case .score = $0.what { true } else { false } }
    }
}

/// A scenario of the lab under way: disruptions in, observations out.
struct LabRun {
    /// Between two looks at the network.
    static let tick = Duration.milliseconds(10)

    static let censoredWallet: Int = 1
    /// A node's times are read at least once in so many blocks.
    static let timesPeriod: Int = HeightTimes.heightsMax / 2

    let scenario: Scenario
    let names: [String]
    var times: TimeLog = .init()
    /// Scores are costly to compute.
    var readsConduct: Bool = true
    var isCancelled: @Sendable () -> Bool = { false }
    var world: World
    var seen: Observations
    /// By the lab's order of names, the index of the machine.
    let indices: [Int]
    var start = Duration.zero
    var time = Duration.zero
    var progress: [Progress]
    var nextTransfer = Duration.zero
    /// For a control: this step does nothing.
    var skippedStep: Int?
    /// Whether the latest step has sent votes or a recovery record. If it fails after that, it was not refused.
    var hasSubmitted: Bool = false
    /// The present one.
    var partition: Partition = .init([])

    /// What was told about one node.
    struct Progress {
        var blocks = 0
        var faults = 0
        /// Those of its present process.
        var notices: [FaultSign] = []
        var records: [InjectionRecord] = []
    }

    /// - Parameters:
    ///   - strictPools: The validators whose pools refuse a tip of 1 gwei.
    ///   - doubles: The nodes that have a second machine with their key, which is off at first.
    ///   - hasOverrides: Whether the chain accepts cheat codes.
    init(
        _ scenario: Scenario, strictPools: [String] = [], doubles: [String] = [], pool: PoolLimits = PoolLimits(),
        hasOverrides: Bool = false
    ) throws(LabRefusal) {
        try Self.check(scenario)
        (self.scenario, names) = (scenario, scenario.nodeNames)
        var setting = SimulatedScenario(seed: Seed(scenario.seed))
        (setting.council, setting.rangers) = (scenario.councilNames.count, scenario.rangers)
        (setting.blockTime, setting.delay, setting.transfers) = (scenario.blockTime, 1...3, 0)
        (setting.safetyPhase, setting.roundTimeout) = (
            scenario.patience + scenario.startPatience, scenario.settings?.roundTimeout
        )
        // The launcher numbers validators by address, and turns follow that order.
        let addresses: [Address] = (0..<setting.council).map { SimulatedNetwork.nodeKey($0).address }
        setting.councilNames = addresses.map { own in "cn\(addresses.count { $0 <= own })" }
        setting.pool = pool
        setting.strictPools = strictPools.compactMap(setting.councilNames.firstIndex)
        let doubles: [String] = (doubles + scenario.steps.flatMap(\.disruption.colluders)).distinct
        setting.accidents = doubles.compactMap((setting.councilNames + scenario.rangerNames).firstIndex).map {
            Accident(.doubled(machine: $0), at: setting.safetyPhase * 2)
        }
        var world: World =
            try Self.origin(of: scenario, names: setting.councilNames, hasOverrides: hasOverrides)
            .map { World(setting, on: $0) } ?? World(setting)
        world.keepsProofs = true
        world.place(in: scenario.settings?.geography ?? Geography())
        let machines = world.machines
        let places: [Int] = scenario.nodeNames.compactMap { name in machines.firstIndex { $0.name == name } }
        let isRanger = (0..<places.count).map { $0 >= setting.council }
        seen = Observations(
            nodes: places.indices.map { place in
                Observations.Node(
                    name: scenario.nodeNames[place], isRanger: isRanger[place],
                    address: machines[places[place]].address)
            })
        (self.world, indices) = (world, places)
        progress = Array(repeating: Progress(), count: places.count)
    }

    static func check(_ scenario: Scenario) throws(LabRefusal) {
        if let problem = scenario.problem { throw .problem(problem) }
        for step in scenario.steps { try check(step) }
        if let key = scenario.settings?.processKeys.first { throw .feature("the setting \(key)") }
    }

    private static func check(_ step: Scenario.Step) throws(LabRefusal) {
        switch step.disruption {
        case .twin, .garbageFrames, .oversizeFrame, .flood, .hugeRequest, .send:
            if let kind = step.disruption.kind { throw .disruption(kind) }
        case .feature(let term): throw .feature("the action \(term.name)")
        case .inject(let fault, let level, _):
            guard FaultKind(rawValue: fault) != nil, FaultLevel.injectable.contains(level) else {
                throw .unknownFault(fault)
            }
        default: break
        }
        for expectation in step.expectations {
            switch expectation.what {
            case .dropped, .refused, .alive, .notice(.keyClash, _, _):
                throw .expectation("\(expectation.what)")
            case .feature(let term, _): throw .feature("the expectation \(term.name)")
            default: break
            }
        }
    }

    func index(of name: String) -> Int {
        names.firstIndex(of: name).map { indices[$0] } ?? 0
    }

    // MARK: Steps

    mutating func runSteps() -> Assessment {
        guard begin() else {
            seen.trouble("the network did not start within \(scenario.startPatience.milliseconds.grouped) ms")
            return assess(scenario, seen)
        }
        performSteps()
        if let violation = world.oracle.violation { seen.trouble("\(violation)") }
        tellReadings()
        var assessment: Assessment = assess(scenario, seen)
        assessment.readCouncil(from: diagnosis)
        for index in indices { readTimes(at: index) }
        assessment.measure(times, of: seen, running: running.map(world.name))
        if !assessment.isGreen { assessment.explanation = explanation(of: assessment.heightInQuestion(seen)).lines }
        return assessment
    }

    mutating func begin() -> Bool {
        world.notices = []
        while time < scenario.startPatience, !isCancelled() {
            advance()
            if indices.allSatisfy({ !world.machines[$0].disk.blocks.isEmpty }) {
                start = time
                observe()
                return true
            }
        }
        return false
    }

    /// - Parameter afterStep: Gets the index of each step that has been carried out.
    mutating func performSteps(afterStep: (inout LabRun, Int) -> Void = { _, _ in }) {
        for (step, wanted) in scenario.steps.enumerated() {
            let begin = seen.now
            var delay: Duration = .zero
            if case .afterwards(let given) = wanted.moment { delay = given }
            let isDue: Bool = wait { [scenario] in
                scenario.isDue(step, in: $0, waitingSince: begin)
            } deadlines: { _ in
                [begin + delay]
            }
            guard isDue else { return }
            let due = seen.now
            guard wait(until: { !wanted.awaitsConfirmation(in: $0, dueSince: due) }) else { return }
            act(step)
            afterStep(&self, step)
            // What was refused shows nothing, and what would follow it even less.
            guard seen.act(of: step)?.refusal == nil else { break }
            let scenario = self.scenario
            let isDecided = wait { seen in
                !findings(ofStep: step, of: scenario, seen).contains(where: \.isOpen)
            } deadlines: {
                deadlines(ofStep: step, of: scenario, $0)
            }
            guard isDecided else { return }
        }
        let (scenario, end) = (scenario, seen.now)
        _ = wait { isReadyToAssess(scenario, $0, endedAt: end) }
    }

    /// - Parameter deadlines: When the answer can change without a new observation. By default at any time.
    /// - Returns: false if the scenario's patience ended first, or an oracle objects.
    private mutating func wait(
        until isDone: (Observations) -> Bool, deadlines: (Observations) -> [Duration] = { [$0.now] }
    ) -> Bool {
        var (asked, due): (UInt64?, Duration?) = (nil, nil)
        while true {
            if asked != seen.revision || due.map({ $0 <= seen.now }) == true {
                tellReadings()
                if isDone(seen) { return true }
                (asked, due) = (seen.revision, deadlines(seen).filter { $0 >= seen.now }.min())
            }
            guard !isCancelled() else {
                seen.trouble("the run was interrupted")
                return false
            }
            guard case .none = world.oracle.violation else { return false }
            guard seen.now <= scenario.patience else {
                seen.trouble("the run exceeded its timeout of \(scenario.patience.milliseconds.grouped) ms")
                return false
            }
            advance()
            observe()
        }
    }

    mutating func advance() {
        time += Self.tick
        if scenario.traffic != .none, time >= nextTransfer {
            nextTransfer = time + max(scenario.blockTime / 3, .milliseconds(50))
            world.transfer()
            if scenario.hasCensorship { world.transfer(from: Self.censoredWallet) }
        }
        world.stepsAllowed = world.steps + World.stepsMax
        _ = world.run(until: time)
        world.now = max(world.now, time)
        seen.now = time - start
    }
}
