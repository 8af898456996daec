import ArgumentParser
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtContracts
import CourtService
import JSON
import Launcher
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

struct TaskRunCommand: CheckCommand {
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

    func verdict() async throws -> Verdict {
        let question = try program.question()
        guard let (ending, steps) = question.answer(stepsMax: program.limit.stepsMax) else {
            let limit: String = program.limit.stepsMax.counted("step")
            Console.complain(
                "Error: \(program.file) did not finish within \(limit): raise the limit with --max-steps\n")
            return .no
        }
        var members = ending.members
        members["steps"] = .integer(Int64(steps))
        if json {
            sayJSON(.object(members))
        } else {
            say("\(output.format.string(for: ending))\n\(steps.counted("step"))")
        }
        return Verdict(isTrue: ending.status == 0)
    }
}

struct TaskPostCommand: ActionCommand, CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "post", abstract: "Post a task: offer a reward for the result of a program.",
        discussion: """
            Deploys the task market and the program first if necessary. With --wait or --solve, it also runs the program \
            itself. It exits with 0 if the program finishes and the court's result is correct, and with 1 if that result \
            is false, the program traps or the task expires. It exits with 2 if there is no result in time, or if the \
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

    func verdict() async throws -> Verdict {
        var terms = TaskTerms()
        (terms.reward, terms.deposit, terms.window, terms.deadline) = (reward.peb, deposit?.peb, window, deadline)
        (terms.stepsMax, terms.stride) = (program.limit.stepsMax, stride)
        let (question, market) = (try program.question(), try await chain.market())
        let workers = solve ? try await TaskWorkers(for: terms, on: market, wallet: chain.wallet()) : nil
        let posted: MarketTask = try await market.post(question, terms)
        posted.labelSubmissions(at: chain.place)
        report(posted)
        guard let timeout else {
            if json { sayJSON(posted.json) }
            return .yes
        }
        // The court upholds a false result if the challenge is censored, or if nobody checks the claim.
        async let correct: RunEnding? = question.ending(stepsMax: posted.stepsMax)
        let (task, problem): (MarketTask, String?) =
            if let workers {
                try await workers.run(
                    on: posted, at: chain.place, timeout: timeout, format: output.format, report: report)
            } else {
                (
                    try await market.chain.mining { try await market.follow(posted, timeout: timeout, report: report) },
                    nil
                )
            }
        guard let result = task.result else {
            Console.complain("\(problem ?? "no result within \(timeout.text)"): \(task.summary())\n")
            guard task.hasExpired else { return Verdict(.unknown, document: task.json) }
            if json { sayJSON(task.json) }
            return .no
        }
        let isFalse: Bool = await correct != result
        if json { sayJSON(isFalse ? task.json.setting(["knownFalse": true]) : task.json) }
        if isFalse {
            Console.complain("Error: the court has upheld a false result: the program gives another one here\n")
        }
        return Verdict(isTrue: !isFalse && result.status == 0)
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

struct TaskCloseCommand: ActionCommand, ResultCommand {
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

struct TaskMarketCommand: ActionCommand, ResultCommand {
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

extension MarketTask {
    /// Whether it has ended without a result.
    var hasExpired: Bool { state == .expired || state == .cancelled }

    func labelSubmissions(at place: CourtPlaceOptions) {
        Submissions.label("\(id)", advice: "Look for task \(id) in `\(place.command("task list"))`.")
    }
}
