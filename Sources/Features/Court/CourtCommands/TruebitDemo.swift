import ABI
import Chain
import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import CourtContracts
import Crypto
import Launcher
import Primitives
import Wasm

/// One computation three times, on real processes: solved honestly, lied about and refuted at once, lied about and halved
/// down to one step. All figures are read from the chain.
struct TruebitDemo: Sendable {
    private let network: LocalNetwork
    private let temporary: TemporaryNetwork
    private let executable: String
    private let market: MarketClient
    private let question: TaskQuestion
    private let narrator: DemoNarrator

    private static let blockTime = Duration.milliseconds(250)
    private static let window: UInt64 = 8
    /// Refuted tasks stay open between steps, so their deadline is weeks away. The market allows 10,000,000 blocks.
    private static let deadline: UInt64 = 9_000_000
    /// For the whole game, on a machine that has much to do.
    private static let patience = Duration.seconds(180)

    /// What a claim has cost, and what it took from there to its verdict.
    private struct Bill {
        let task, steps: UInt64
        let claimGas: Gas
        let gases: [Gas]
        let blocks: Height
        let milliseconds: UInt64
        /// How many steps the court has executed.
        let replayed: UInt64
    }

    /// Starts the network.
    init(
        _ temporary: TemporaryNetwork, executable: String, basePort: Int, narrator: DemoNarrator
    ) async throws {
        self.temporary = temporary
        question = try TaskQuestion.dogecoinHeader()
        var wishes = Up.Wishes()
        (wishes.rangers, wishes.blockTime, wishes.basePort) = (1, Self.blockTime, basePort)
        // The demo measures its own challenger, so the ranger must not step in if that one is slow.
        wishes.manifest = TestnetManifest()
        wishes.manifest?.rangersChallenge = .never
        let (network, _) = try await Up(temporary.folder, executable: executable).run(wishes) { _ in }
        let giver = try Provision.account(0, of: HDWallet(network.record.mnemonic))
        market = try MarketClient(network.chainClient(), payer: giver)
        (self.network, self.executable, self.narrator) = (network, executable, narrator)
    }

    func run() async throws(TestnetError) {
        narrator.showDashboard(of: network)
        var terms = TaskTerms()
        (terms.window, terms.deadline) = (Self.window, Self.deadline)
        try await narrator.step("An honest solver checks the proof of work of a Dogecoin header")
        let honest = try await trial(terms, [["solver"], ["challenger"]], endsAs: .finished)
        let truth = try await task(honest.task).result
        try check(truth?.output.starts(with: Bytes(repeating: 0, count: 32)) == true, "the header is valid")
        narrator.say(
            "The solver ran scrypt for \(honest.steps.counted("step")) and claimed that the header is valid. A "
                + "challenger repeated the computation and agreed, so the solver received "
                + "\(terms.reward.formattedKLAY) after the challenge period.")
        try await narrator.step("A cheating solver submits a false result for the same header")
        let quick = try await trial(terms, [["solver", "--cheat"], ["challenger"]], endsAs: .waiting)
        try check(quick.gases.count == 1, "one transaction refutes the false claim")
        narrator.say(
            "The solver claimed that the header is invalid. The challenger had the court replay the "
                + "\(quick.replayed.counted("step")) before the first false state hash. That took one transaction, "
                + "and the solver lost its deposit.")
        try await narrator.step("The same false result, without state hashes: a bisection game")
        terms.stride = terms.stepsMax
        let game = try await trial(terms, [["solver", "--cheat"], ["challenger", "--bisect", "2"]], endsAs: .waiting)
        try check(game.replayed == 1, "the game ends with one step")
        narrator.say(
            "As in Truebit, solver and challenger halved the disputed range until the court had to execute only one "
                + "step. The verdict was the same, but it took \(game.gases.count.counted("transaction")).")
        try await narrator.step("An honest solver takes over the two refuted tasks")
        try await with([["solver"]]) { () async throws(TestnetError) in
            for id in [quick.task, game.task] {
                try check(try await wait(for: id, toBe: .finished).result == truth, "task \(id) has the correct result")
            }
        }
        narrator.say("Both tasks now have the correct result. This is what each of the first three claims cost:")
        narrator.say(Self.table([honest, quick, game]).lines.joined(separator: "\n"))
        narrator.say(
            "The block time is \(Self.blockTime.text). The first and last columns include a challenge period of about "
                + "\(Self.window.counted("second")).")
    }

    private static func table(_ bills: [Bill]) -> Table {
        var table = Table("from claim to verdict", "honest", "false, replayed", "false, bisected")
        func row(_ title: String, _ cell: (Bill) -> String) { table.add(cells: [title] + bills.map(cell)) }
        row("transactions") { $0.gases.count.grouped }
        row("gas") { $0.gases.reduce(Gas(0), +).grouped }
        row("blocks") { $0.blocks.grouped }
        row("seconds") { Duration.decimal(Double($0.milliseconds) / 1000, digits: 2) }
        row("steps run on chain") { $0.replayed.grouped }
        row("gas of the claim itself") { $0.claimGas.grouped }
        return table
    }

    private func trial(
        _ terms: TaskTerms, _ parties: [[String]], endsAs state: MarketTask.Progress
    ) async throws(TestnetError) -> Bill {
        try await with(parties) { () async throws(TestnetError) in
            let posted = try await onChain { () throws(ChainError) in try await market.post(question, terms) }
            let task = try await wait(for: posted.id, toBe: state)
            return try await onChain { () throws(ChainError) in try await bill(of: task) }
        }
    }

    /// Runs these commands as processes for as long as `scene` takes.
    private func with<Value>(
        _ parties: [[String]], _ scene: () async throws(TestnetError) -> Value
    ) async throws(TestnetError) -> Value {
        var started: [(name: String, identity: ProcessIdentity)] = []
        let outcome: Result<Value, TestnetError>
        do throws(TestnetError) {
            for words in parties {
                let id = try Spawn.detached(
                    executable: executable, arguments: words + ["--dir", network.folder.path], log: logPath)
                guard let identity = ProcessIdentity(running: id) else {
                    throw .operation("the \(words[0]) exited immediately", reason: advice)
                }
                started.append((words[0], identity))
                try temporary.watch(identity)
            }
            outcome = .success(try await scene())
        } catch {
            outcome = .failure(error)
        }
        for (name, identity) in started { _ = try await NodeProcess.stop(identity, name: name) }
        return try outcome.get()
    }

    private func task(_ id: UInt64) async throws(TestnetError) -> MarketTask {
        try await onChain { () throws(ChainError) in try await market.task(id) }
    }

    private var logPath: String { "\(network.folder.path)/court.log" }
    private var advice: String { "run the demo with --keep and read the solver and challenger log, \(logPath)" }

    /// Until the task has had a claim, and is in that state.
    private func wait(for id: UInt64, toBe state: MarketTask.Progress) async throws(TestnetError) -> MarketTask {
        var task = try await self.task(id)
        try await network.wait(
            within: Self.patience, every: Self.blockTime, orSay: "timed out waiting for task \(id)", advice
        ) {
            () async throws(TestnetError) in
            task = try await self.task(id)
            return task.isClosed || (task.claim != 0 && task.state == state)
        }
        try check(task.state == state, "task \(id) is \(state)")
        return task
    }

    private func bill(of task: MarketTask) async throws(ChainError) -> Bill {
        let (chain, root) = (market.chain, UInt256(task.claim).hash)
        let heights = try await task.postedAt...chain.height()
        func logs(_ topics: [[Hash32]]) async throws(ChainError) -> [ChainLog] {
            try await chain.allLogs(matching: LogQuery(contract: SystemAddress.court, topics: topics), in: heights)
        }
        var receipts: [ChainReceipt] = []
        var replayed: UInt64 = 0
        // The first event about a claim is its creation. All later events of the dispute name it as their root.
        for log in try await Array(logs([[], [root]]).prefix(1)) + logs([[], [], [root]]) {
            replayed += try decoding("a Replayed event") {
                try CourtABI.replayed.decode(topics: log.topics, data: log.data)?.4 ?? 0
            }
            guard log.transaction != receipts.last?.transaction else { continue }
            guard let receipt = try await chain.receipt(of: log.transaction) else {
                throw .malformed("transaction \(log.transaction.hex) has a log but no receipt")
            }
            receipts.append(receipt)
        }
        guard receipts.count > 1 else { throw .malformed("claim \(task.claim) has no transaction that decided it") }
        let first = try await chain.sealedBlock(at: receipts[0].height).block
        let last = try await chain.sealedBlock(at: receipts[receipts.count - 1].height).block
        return Bill(
            task: task.id, steps: try await chain.courtMoves([task.claim], at: heights.upperBound)[0].move.steps,
            claimGas: receipts[0].gasUsed, gases: receipts.dropFirst().map(\.gasUsed),
            blocks: last.header.number - first.header.number,
            milliseconds: last.extension.timestampMilliseconds - first.extension.timestampMilliseconds,
            replayed: replayed)
    }
}
