import Chain
import Consensus
import Crypto
import FaultCatalog
import FaultProofs
import Incidents
public import Lab
import Misconduct
import Node
import Primitives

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

    /// - Returns: Also what happened, line by line, if `keepsTrace`.
    public static func run(
        _ scenario: Scenario, keepsTrace: Bool
    ) throws(LabRefusal) -> (assessment: Assessment, trace: [String]) {
        var run = try LabRun(scenario)
        run.world.keepsTrace = keepsTrace
        return (run.runSteps(), run.world.trace)
    }
}

/// A scenario of the lab under way: disruptions in, observations out.
struct LabRun {
    /// Between two looks at the network.
    static let tick = Duration.milliseconds(10)
    /// The network is up once everybody has a block, and must be so by then.
    static let startPatience = Duration.seconds(20)

    static let censoredWallet: Int = 1

    let scenario: Scenario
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
    init(_ scenario: Scenario, strictPools: [String] = [], doubles: [String] = []) throws(LabRefusal) {
        if let problem = scenario.problem { throw .problem(problem) }
        for step in scenario.steps { try Self.check(step) }
        if let key = scenario.settings?.processKeys.first { throw .feature("the setting \(key)") }
        self.scenario = scenario
        var setting = SimulatedScenario(seed: Seed(scenario.seed))
        (setting.council, setting.rangers) = (scenario.councilNames.count, scenario.rangers)
        (setting.blockTime, setting.delay, setting.transfers) = (scenario.blockTime, 1...3, 0)
        setting.safetyPhase = scenario.patience + Self.startPatience
        // The launcher numbers validators by address, and turns follow that order.
        let addresses: [Address] = (0..<setting.council).map { SimulatedNetwork.nodeKey($0).address }
        setting.councilNames = addresses.map { own in "cn\(addresses.count { $0 <= own })" }
        setting.strictPools = strictPools.compactMap(setting.councilNames.firstIndex)
        let doubles: [String] = (doubles + scenario.steps.flatMap(\.disruption.colluders)).distinct
        setting.accidents = doubles.compactMap((setting.councilNames + scenario.rangerNames).firstIndex).map {
            Accident(.doubled(machine: $0), at: setting.safetyPhase * 2)
        }
        var world =
            try Self.origin(of: scenario, names: setting.councilNames).map { World(setting, on: $0) } ?? World(setting)
        world.keepsProofs = true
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
        scenario.nodeNames.firstIndex(of: name).map { indices[$0] } ?? 0
    }

    // MARK: Steps

    mutating func runSteps() -> Assessment {
        guard begin() else {
            seen.trouble("the network did not start within \(Self.startPatience.milliseconds.grouped) ms")
            return assess(scenario, seen)
        }
        performSteps()
        if let violation = world.oracle.violation { seen.trouble("\(violation)") }
        var assessment: Assessment = assess(scenario, seen)
        if !assessment.isGreen { assessment.explanation = explanation(of: assessment.heightInQuestion(seen)).lines }
        return assessment
    }

    mutating func begin() -> Bool {
        world.notices = []
        while time < Self.startPatience {
            advance()
            if indices.allSatisfy({ (world.machines[$0].node?.tail.height ?? 0) >= 1 }) {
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
            guard wait(until: { wanted.isDue(in: $0, waitingSince: begin) }) else { return }
            let due = seen.now
            guard wait(until: { !wanted.awaitsConfirmation(in: $0, dueSince: due) }) else { return }
            act(step)
            afterStep(&self, step)
            // What was refused shows nothing, and what would follow it even less.
            guard seen.act(of: step)?.refusal == nil else { break }
            let scenario = self.scenario
            let isDecided = wait { seen in
                !findings(ofStep: step, of: scenario, seen).contains(where: \.isOpen)
            }
            guard isDecided else { return }
        }
        let (scenario, end) = (scenario, seen.now)
        _ = wait { isReadyToAssess(scenario, $0, endedAt: end) }
    }

    /// - Returns: false if the scenario's patience ended first, or an oracle objects.
    private mutating func wait(until isDone: (Observations) -> Bool) -> Bool {
        while true {
            if isDone(seen) { return true }
            guard world.oracle.violation == nil else { return false }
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
        _ = world.run(until: time)
        world.now = max(world.now, time)
        seen.now = time - start
    }
}
