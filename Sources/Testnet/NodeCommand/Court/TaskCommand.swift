import ArgumentParser
import Configuration
import Primitives
import SystemContracts
import Testnet
import Wasm

struct TaskCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "task", abstract: "Asks for computations that are too large for a block.",
        subcommands: [
            TaskRunCommand.self, TaskPostCommand.self, TaskListCommand.self, TaskCloseCommand.self,
            TaskMarketCommand.self,
        ])
}

struct TaskRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Runs a program here, without a chain, and prints its result and steps.",
        discussion:
            "Exits with 0 after an output, with 1 after a trap or too many steps, with 2 where it cannot be run.")

    @OptionGroup var program: QuestionOptions
    @Flag(help: "Print JSON.")
    var json = false

    func run() async throws {
        let question = try await answering { try program.question() }
        guard let (ending, steps) = question.answer(stepsMax: program.limit.stepsMax) else {
            throw TestnetError.operation(
                "\(program.file) has not ended after \(program.limit.stepsMax.withCommas) steps",
                reason: "--steps-max allows more")
        }
        var members = ending.members
        members["steps"] = .integer(Int64(steps))
        if json { sayJSON(.object(members)) } else { say("\(ending)\n\(steps.withCommas) steps") }
        guard ending.status == 0 else { throw ExitCode.failure }
    }
}

struct TaskPostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "post", abstract: "Offers a reward for the result of a program.",
        discussion: """
            Deploys the market and the program where they are missing. With --wait it exits with 0 after an output, and with 1 \
            after a trap or without a result in time. It exits with 2 where the task could not be posted or followed.
            """)

    @OptionGroup var program: QuestionOptions
    @Option(help: ArgumentHelp("What the solver gets.", valueName: "KLAY"))
    var reward = KLAYArgument(TaskTerms().reward)
    @Option(help: ArgumentHelp("What each move puts at stake (default: twice the court's least).", valueName: "KLAY"))
    var deposit: KLAYArgument?
    @Option(
        help: ArgumentHelp(
            "A move can be answered for so many blocks, and at least as many seconds.", valueName: "number"))
    var window: UInt64 = TaskTerms().window
    @Option(help: ArgumentHelp("Solutions are taken for so many blocks from now.", valueName: "blocks"))
    var deadline: UInt64 = TaskTerms().deadline
    @Option(help: ArgumentHelp("Steps between two checkpoints of a claim.", valueName: "steps"))
    var stride: UInt64 = TaskTerms().stride
    @Option(help: ArgumentHelp("Wait for the result, so long at most: 60s.", valueName: "time"))
    var wait: DurationArgument?
    @Flag(help: "Print the task as JSON.")
    var json = false
    @OptionGroup var chain: CourtAccountOptions

    func validate() throws {
        try require(window, of: "window", in: CourtMove.windows)
        try require(stride, of: "stride", in: 1...CourtMove.stepsMax)
        if let wait, wait.duration <= .seconds(window) {
            throw ValidationError(
                "--wait: expected more than the window of \(window) seconds, found \(wait.duration.text)")
        }
    }

    func run() async throws {
        let task = try await answering { try await post() }
        if json { sayJSON(task.json) }
        guard let wait, task.result?.status != 0 else { return }
        if task.result == nil { Console.complain("no result within \(wait.duration.text): \(task.sentence)\n") }
        throw ExitCode.failure
    }

    private func post() async throws -> MarketTask {
        var terms = TaskTerms()
        (terms.reward, terms.deposit, terms.window, terms.deadline) = (reward.peb, deposit?.peb, window, deadline)
        (terms.stepsMax, terms.stride) = (program.limit.stepsMax, stride)
        let (question, market) = (try program.question(), try await chain.market())
        let task = try await market.post(question, terms)
        if !json { say(task.sentence) }
        guard let wait else { return task }
        let last = try await market.follow(task, within: wait.duration, orAt: chain.place.nodes()) {
            if !json { say($0) }
        }
        try await chain.place.soundNodes()
        return last
    }
}

struct TaskListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "Lists the latest tasks.")

    @Option(help: ArgumentHelp("How many.", valueName: "number"))
    var last: UInt64 = 20
    @Flag(help: "Print JSON.")
    var json = false
    @OptionGroup var place: CourtPlaceOptions

    func run() async throws {
        let tasks = try await TaskMarket(place.soundNodes()).latest(last)
        guard !json else { return sayJSON(.array(tasks.map(\.json))) }
        for line in tasks.isEmpty ? ["no tasks"] : MarketTask.table(of: tasks).lines { say(line) }
    }
}

struct TaskCloseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "close", abstract: "Gives back the reward of an expired task, or pays the solver of an upheld one."
    )

    @Argument(help: "The task's number.")
    var task: UInt64
    @OptionGroup var chain: CourtAccountOptions

    func run() async throws { say(try await chain.market().close(task).sentence) }
}

struct TaskMarketCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "market", abstract: "Prints the market's address, and deploys it where it is missing.")

    @OptionGroup var chain: CourtAccountOptions

    func run() async throws {
        let market = try await chain.market()
        try await market.open()
        say(market.address.hex)
    }
}
