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

    fileprivate struct Posted: Sendable {
        let task: MarketTask
        /// The result of running the program here. Nil if it exceeds the step limit.
        let correct: RunEnding?
    }

    /// The program that needs no file.
    private static let builtIn = "dogecoin"

    private let program: String
    private let question: TaskQuestion
    private let terms: TaskTerms

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let programKey: ScenarioKeys<String> = .required("program", .string)
        let defaults: TaskTerms = .init()
        return .init(
            programKey, .bytes("input"), .defaulted("reward", .amount, defaults.reward),
            .defaulted("challengePeriod", .integer(in: CourtMove.windows), defaults.window)
        ) { program, input, reward, period throws(TermRejection) in
            var terms: TaskTerms = defaults
            (terms.reward, terms.window) = (reward, period)
            do {
                let module: Bytes =
                    program == builtIn
                    ? try ShippedFile.compiled(program, "module")
                    : try SettingsFile.read(SettingsPath.resolve(program, besides: outline.file))
                let input: Bytes = try input ?? (program == builtIn ? ShippedFile.compiled(program, "header") : [])
                let question: TaskQuestion = try .init(module: module, named: program, input: input)
                return Self(program: program, question: question, terms: terms)
            } catch {
                throw programKey.rejection(
                    expected: "\"\(builtIn)\" or a WebAssembly file (\(error.readableDescription))")
            }
        }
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

    private let cheats: Bool

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .init(.defaulted("cheat", .bool, false)) { cheats throws(TermRejection) in
            guard !outline.earlier(Self.self).map(\.cheats).contains(cheats) else {
                throw .term("at most one honest and one cheating solver")
            }
            return Self(cheats: cheats)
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

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .constant(Self()).requiring(outline.earlier(Self.self).isEmpty, "at most one challenger")
    }

    var description: String { "start a challenger" }

    func perform(on network: ScenarioNetwork) async throws { try network.start(.challenger, solving: nil) }
}

/// The court has refuted a claim for the latest task.
struct RefutedClaimCondition: ScenarioCondition {
    static let name = "claim-refuted"

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .constant(Self()).requiringTask(in: outline)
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

    private enum Result {
        case correct, wrong
        case output(Bytes)
    }

    private let result: Result

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let result: ScenarioKeys<Bool> = .defaulted(
            "result", .keyword(among: [true, false]) { $0 ? "correct" : "wrong" }, true)
        return .init(result, .bytes("output").excluding(result)) { isCorrect, output in
            Self(result: output.map(Result.output) ?? (isCorrect ? .correct : .wrong))
        }.requiringTask(in: outline)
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

extension ScenarioKeys<Bytes?> {
    /// The hex bytes at `key`, or the text at that key with the suffix "Text". Nil if both are absent.
    fileprivate static func bytes(_ key: String) -> Self {
        let hex: Self = .optional(key, .code)
        let text: ScenarioKeys<String?> = .optional(key + "Text", .string)
        return .init(hex, text.excluding(hex)) { bytes, text in bytes ?? text.map { Bytes($0.utf8) } }
    }
}

extension ScenarioKeys {
    fileprivate func requiringTask(in outline: ScenarioOutline) -> Self {
        requiring(!outline.earlier(PostTaskAction.self).isEmpty, "a post-task step before it")
    }
}

extension ScenarioNetwork {
    fileprivate func start(_ party: ScenarioParty, solving: CourtAgentSettings.Solving?) throws {
        let settings = CourtAgentSettings(key: try root.developmentKeys()[party.rawValue], solving: solving)
        let file: LineFile? = try root.launched.map { try LineFile("court.log", in: $0.folder.path) }
        let log: @Sendable (String) -> Void = { line in
            guard let file else { return Console.complain("\(party): \(line)\n") }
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
