import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import CourtContracts
import CourtService
import JSON
import LabRunner
import Launcher
import Primitives
import Scenarios
import Wasm

/// The development accounts of a scenario's parties. Traffic and the other steps use the rest.
private enum ScenarioParty: Int {
    case owner = 0
    case solver = 5
    case cheater, challenger
}

/// Does what `task post` does.
struct PostTaskAction: ScenarioAction {
    static let name = "post-task"
    static let keys = ["program", "input", "inputText", "reward", "challengePeriod"]

    fileprivate struct Posted: Sendable {
        let task: MarketTask
        /// The result of running the program here. Nil if it exceeds the step limit.
        let correct: RunEnding?
    }

    /// The program that needs no file.
    private static let builtIn = "dogecoin"

    private let program: String
    private let question: TaskQuestion
    private var terms = TaskTerms()

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        let program = try field["program"].string()
        guard field["input"].value == nil || field["inputText"].value == nil else {
            throw field["inputText"].fault("either \"input\" or \"inputText\", not both")
        }
        var input = try field.bytes("input")
        if program == Self.builtIn, input == nil { input = try ShippedFile.compiled(program, "header") }
        do {
            let module =
                program == Self.builtIn
                ? try ShippedFile.compiled(program, "module")
                : try SettingsFile.read(SettingsPath.resolve(program, besides: outline.file))
            question = try TaskQuestion(module: module, named: program, input: input ?? [])
        } catch {
            throw field["program"].fault("\"\(Self.builtIn)\" or a WebAssembly file (\(error.readableDescription))")
        }
        self.program = program
        terms.reward = try field["reward"].present?.amount() ?? terms.reward
        terms.window = try field["challengePeriod"].present?.unsigned(CourtMove.windows) ?? terms.window
    }

    var description: String { "post a task for \(program)" }

    func perform(on network: ScenarioNetwork) async throws {
        let correct = question.answer(stepsMax: terms.stepsMax)?.ending
        let owner = try network.root.developmentKeys()[ScenarioParty.owner.rawValue]
        let task = try await MarketClient(network.client(), payer: owner).post(question, terms)
        network.note(Posted(task: task, correct: correct))
    }
}

/// Runs a solver until the scenario ends, as `firetower solver` does.
struct StartSolverAction: ScenarioAction {
    static let name = "start-solver"
    static let keys = ["cheat"]

    private let cheats: Bool

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        cheats = try field["cheat"].present?.bool() ?? false
        guard !outline.earlier(Self.self).map(\.cheats).contains(cheats) else {
            throw field["do"].fault("at most one honest and one cheating solver")
        }
    }

    var description: String { cheats ? "start a cheating solver" : "start a solver" }

    func perform(on network: ScenarioNetwork) async throws {
        let middle: @Sendable (UInt64) -> UInt64 = { $0 / 2 }
        try network.start(
            cheats ? .cheater : .solver, solving: CourtAgentSettings.Solving(lieAt: cheats ? middle : nil))
    }
}

/// Runs a challenger until the scenario ends, as `firetower challenger` does.
struct StartChallengerAction: ScenarioAction {
    static let name = "start-challenger"
    static let keys: [String] = []

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        guard outline.earlier(Self.self).isEmpty else { throw field["do"].fault("at most one challenger") }
    }

    var description: String { "start a challenger" }

    func perform(on network: ScenarioNetwork) async throws { try network.start(.challenger, solving: nil) }
}

/// The court has refuted a claim for the latest task.
struct RefutedClaimCondition: ScenarioCondition {
    static let name = "claim-refuted"
    static let keys: [String] = []

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        try outline.requireTask(for: field)
    }

    var description: String { "a claim is refuted" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        let task = try await network.latestTask().task
        return try await ShippedTaskMarket().market.hasRefutedClaim(for: task, on: network.client())
            ? nil : task.summary()
    }
}

/// The solver of the latest task has been paid for a result.
struct FinishedTaskCondition: ScenarioCondition {
    static let name = "task-finished"
    static let keys = ["result", "output", "outputText"]

    private enum Result {
        case correct, wrong
        case output(Bytes)
    }

    private let result: Result

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        try outline.requireTask(for: field)
        let given = Self.keys.filter { field[$0].value != nil }
        guard given.count <= 1 else { throw field[given[1]].fault("only one of \(Self.keys.enumeration)") }
        if let output = try field.bytes("output") {
            result = .output(output)
        } else {
            let word = try field["result"].present?.choice(among: ["correct", "wrong"], by: \.self)
            result = word == "wrong" ? .wrong : .correct
        }
    }

    var description: String {
        switch result {
        case .correct: "the task is finished with the correct result"
        case .wrong: "the task is finished with a wrong result"
        case .output(let bytes): "the task is finished with the output \(bytes.hex)"
        }
    }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        let (task, correct) = try await network.latestTask()
        guard let found = task.result else { return task.summary() }
        let isExpected =
            switch result {
            case .correct: found == correct
            case .wrong: found != correct
            case .output(let bytes): found == RunEnding(output: bytes)
            }
        return isExpected ? nil : task.summary() + ", which is \(found == correct ? "correct" : "wrong")"
    }
}

extension JSONField {
    /// The hex bytes at `key`, or the text at that key with the suffix "Text". Nil if both are absent.
    fileprivate func bytes(_ key: String) throws(ConfigurationError) -> Bytes? {
        if let hex = self[key].present { return try hex.data() }
        guard let text = self[key + "Text"].present else { return nil }
        return Bytes(try text.string().utf8)
    }
}

extension ScenarioOutline {
    fileprivate func requireTask(for field: JSONField) throws(ConfigurationError) {
        guard !earlier(PostTaskAction.self).isEmpty else { throw field["see"].fault("a post-task step before it") }
    }
}

extension ScenarioNetwork {
    fileprivate func start(_ party: ScenarioParty, solving: CourtAgentSettings.Solving?) throws {
        let settings = CourtAgentSettings(key: try root.developmentKeys()[party.rawValue], solving: solving)
        let file = try LineFile("court.log", in: root.folder.path)
        let log: @Sendable (String) -> Void = { line in
            do { try file.append(Bytes("\(party): \(line)".utf8)) } catch { Console.complain("\(error)\n") }
        }
        let daemon = CourtDaemon(settings, nodes: try client().addresses, log: log, warn: log)
        start { try await daemon.run() }
    }

    /// The current state of the task that was posted last, and its correct result.
    fileprivate func latestTask() async throws -> (task: MarketTask, correct: RunEnding?) {
        guard let posted = notes(PostTaskAction.Posted.self).last else {
            throw TestnetError.operation("there is no task", reason: "no step has posted one")
        }
        return (try await ShippedTaskMarket().market.task(posted.task.id, on: trustedClient()), posted.correct)
    }
}
