import ArgumentParser
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtContracts
import CourtService
import Health
import JSON
import Launcher
import NodeAPI
import Primitives
import Wasm

struct TaskCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "task", abstract: "Run, post and list tasks: computations that are too large for a block.",
        subcommands: [
            TaskRunCommand.self, TaskPostCommand.self, TaskListCommand.self, TaskCloseCommand.self,
            TaskMarketCommand.self, TaskDisputeCommand.self,
        ])
}

struct TaskRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a program locally, without a chain, and print its result and step count.",
        discussion:
            """
            Exits with 0 if the program finishes, with 1 if it traps or exceeds the step limit, and with 2 if it \
            cannot be run.
            """)

    @OptionGroup var program: QuestionOptions
    @OptionGroup var output: ResultFormatOptions
    @Flag(help: "Print JSON.")
    var json = false

    func run() async throws {
        let question = try await answering { try program.question() }
        guard let (ending, steps) = question.answer(stepsMax: program.limit.stepsMax) else {
            throw TestnetError.operation(
                "\(program.file) did not finish within \(program.limit.stepsMax.counted("step"))",
                reason: "raise the limit with --max-steps")
        }
        var members = ending.members
        members["steps"] = .integer(Int64(steps))
        if json {
            sayJSON(.object(members))
        } else {
            say("\(output.format.string(for: ending))\n\(steps.counted("step"))")
        }
        guard ending.status == 0 else { throw ExitCode.failure }
    }
}

struct TaskPostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "post", abstract: "Post a task: offer a reward for the result of a program.",
        discussion: """
            Deploys the task market and the program first if necessary. With --wait or --solve, it exits with 0 if the \
            program finishes, and with 1 if the program traps or there is no result in time. It exits with 2 if the \
            task could not be posted or monitored.
            """)

    @OptionGroup var program: QuestionOptions
    @Option(help: ArgumentHelp("The reward for the solver.", valueName: "KLAY"))
    var reward = KLAYArgument(TaskTerms().reward)
    @Option(
        help: ArgumentHelp(
            "The deposit for a claim and for each move of a dispute (default: twice the court's minimum).",
            valueName: "KLAY"))
    var deposit: KLAYArgument?
    @Option(
        name: .customLong("challenge-period"),
        help: ArgumentHelp(
            "A claim or move can be challenged for this many blocks, and for at least this many seconds.",
            valueName: "number"))
    var window: UInt64 = TaskTerms().window
    @Option(help: ArgumentHelp("Accept solutions for this many blocks from now.", valueName: "blocks"))
    var deadline: UInt64 = TaskTerms().deadline
    @Option(
        name: .customLong("checkpoint-interval"),
        help: ArgumentHelp("The number of steps between the state hashes of a claim.", valueName: "steps"))
    var stride: UInt64 = TaskTerms().stride
    @Option(
        defaultAsFlag: DurationArgument.longestWait, parsing: .next,
        help: ArgumentHelp("Wait for the result, with this timeout (for example 60s).", valueName: "time"))
    var wait: DurationArgument?
    @Flag(help: "Run a solver and a challenger for this task, on spare development accounts, and wait for the result.")
    var solve = false
    @Flag(help: "Exit with 1 if a ranger knows that the final result is false. Otherwise that is only a warning.")
    var failIfFalse: Bool = false
    @OptionGroup var output: ResultFormatOptions
    @Flag(help: "Print the task as JSON.")
    var json = false
    @OptionGroup var chain: CourtAccountOptions

    func validate() throws {
        try require(window, of: "challenge-period", in: CourtMove.windows)
        try require(stride, of: "checkpoint-interval", in: 1...CourtMove.stepsMax)
        if let wait, wait.duration <= .seconds(window) {
            throw ValidationError(
                "--wait: expected more than the challenge period of \(window.counted("second")), found "
                    + "\(wait.duration.text)"
            )
        }
    }

    /// Nil if the command returns as soon as the task is posted.
    private var timeout: Duration? { wait?.duration ?? (solve ? TaskWorkers.defaultTimeout + .seconds(window) : nil) }

    func run() async throws {
        let (task, problem) = try await answering { try await post() }
        let isFalse: Bool = try await answering { try await isKnownFalse(task) }
        if json { sayJSON(isFalse ? task.json.setting(["knownFalse": true]) : task.json) }
        if isFalse {
            Console.complain(
                "warning: a ranger knows that this result is false, but its challenge was not included in time\n")
            if failIfFalse { throw ExitCode.failure }
        }
        guard let timeout, task.result?.status != 0 else { return }
        if task.result == nil {
            Console.complain("\(problem ?? "no result within \(timeout.text)"): \(task.summary())\n")
        }
        throw ExitCode.failure
    }

    private func isKnownFalse(_ task: MarketTask) async throws -> Bool {
        guard task.result != nil else { return false }
        let asked: [Task<HealthReport?, Never>] = try await chain.place.nodes().map { node in
            // A missing response is counted below.
            Task { try? await RPCClient(node, timeout: Self.healthTimeout).call(CouncilAPI.nodeHealth()) }
        }
        var findings: [HealthFinding] = []
        var isAnySilent: Bool = false
        for request in asked {
            if let report = await request.value { findings += report.findings } else { isAnySilent = true }
        }
        let subject: String = FalseClaim.subject(task.claim)
        if findings.contains(where: { $0.code == .falseResult && $0.subject == subject }) { return true }
        guard failIfFalse, isAnySilent else { return false }
        throw TestnetError.operation("cannot tell whether the result is false", reason: "a node has not responded")
    }

    private static let healthTimeout: Duration = .seconds(5)

    /// - Returns: The latest state of the task, and the reason if the wait ended early without a result.
    private func post() async throws -> (task: MarketTask, problem: String?) {
        var terms = TaskTerms()
        (terms.reward, terms.deposit, terms.window, terms.deadline) = (reward.peb, deposit?.peb, window, deadline)
        (terms.stepsMax, terms.stride) = (program.limit.stepsMax, stride)
        let (question, market) = (try program.question(), try await chain.market())
        let workers = solve ? try await TaskWorkers(for: terms, on: market, wallet: chain.wallet()) : nil
        let task = try await market.post(question, terms)
        report(task)
        guard let timeout else { return (task, nil) }
        let result: (task: MarketTask, problem: String?)
        if let workers {
            result = try await workers.run(
                on: task, at: chain.place, timeout: timeout, format: output.format, report: report)
        } else {
            result = try await market.chain.mining {
                (try await market.follow(task, timeout: timeout, report: report), nil)
            }
        }
        try await ChainClient.requireSoundChain(at: chain.place.nodes())
        return result
    }

    private var report: @Sendable (MarketTask) -> Void {
        { [json, format = output.format] task in if !json { say(task.summary(format: format)) } }
    }
}

struct TaskListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "List the latest tasks.")

    @Option(help: ArgumentHelp("The number of tasks to list.", valueName: "number"))
    var last: UInt64 = 20
    @OptionGroup var output: ResultFormatOptions
    @Flag(help: "Print JSON.")
    var json = false
    @OptionGroup var place: CourtPlaceOptions

    func run() async throws {
        let tasks = try await ShippedTaskMarket().market.latest(last, on: place.client())
        guard !json else { return sayJSON(.array(tasks.map(\.json))) }
        for line in tasks.isEmpty ? ["no tasks"] : MarketTask.table(of: tasks, format: output.format).lines {
            say(line)
        }
    }
}

struct TaskCloseCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "close", abstract: "Pay the solver of a solved task, or refund the reward of an expired task."
    )

    @Argument(help: "The task number.")
    var task: UInt64
    @OptionGroup var output: ResultFormatOptions
    @OptionGroup var chain: CourtAccountOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let closed: MarketTask = try await chain.market().close(task)
        say(closed.summary(format: output.format))
        return closed.json
    }
}

struct TaskMarketCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "market", abstract: "Print the address of the task market, deploying it first if necessary.")

    @OptionGroup var chain: CourtAccountOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let client = try await chain.market()
        try await client.deploy()
        say(client.market.address.hex)
        return ["address": .string(client.market.address.hex)]
    }
}
