internal import Chain
internal import Client
internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts
internal import Wasm

/// One computation three times, on real processes: solved honestly, lied about and refuted at once, lied about and halved
/// down to one step. All figures are read from the chain.
public struct TruebitDemo: Sendable {
    private let network: LocalNetwork
    private let executable: String
    private let market: TaskMarket
    private let question: TaskQuestion
    private let tell: @Sendable (String) -> Void

    private static let blockTime = Duration.milliseconds(250)
    private static let window: UInt64 = 8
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
    public init(
        _ folder: NetworkFolder, executable: String, basePort: Int, tell: @escaping @Sendable (String) -> Void
    ) async throws(TestnetError) {
        let (module, header) = try configured { () throws(ConfigurationError) in
            (try ShippedFile.compiled("dogecoin", "module"), try ShippedFile.compiled("dogecoin", "header"))
        }
        question = try TaskQuestion(module: module, named: "Dogecoin's check", input: header)
        var wishes = Up.Wishes()
        (wishes.rangers, wishes.blockTime, wishes.basePort) = (1, Self.blockTime, basePort)
        let (network, _) = try await Up(folder, executable: executable).run(wishes) { _ in }
        let giver = try Provision.account(0, of: HDWallet(mnemonic: network.record.mnemonic))
        market = try await TaskMarket(network.record.nodes.map { RPCAddress($0.rpc) }, key: giver)
        (self.network, self.executable, self.tell) = (network, executable, tell)
    }

    public func run() async throws(TestnetError) {
        tell("Watch it in a browser: \(network.record.nodes[0].url)")
        var terms = TaskTerms()
        terms.window = Self.window
        let honest = try await trial(terms, [["solver"], ["challenger"]], endsAs: .finished)
        let truth = try await market.task(honest.task).result
        try check(truth?.output.starts(with: Bytes(repeating: 0, count: 32)) == true, "the header is found good")
        tell(
            "Does a Dogecoin header have its proof of work? A solver runs scrypt for \(honest.steps.withCommas) steps and says "
                + "yes, a challenger finds nothing wrong, and the solver gets \(terms.reward.inKLAY).")
        let quick = try await trial(terms, [["solver", "--lie"], ["challenger"]], endsAs: .waiting)
        try check(quick.gases.count == 1, "one transaction catches the liar")
        tell(
            "Asked the same, a liar says no. The challenger has the court replay the \(quick.replayed.withCommas) steps before "
                + "the first false checkpoint: one transaction, and the liar's deposit is gone.")
        terms.stride = terms.stepsMax
        let game = try await trial(terms, [["solver", "--lie"], ["challenger", "--game", "2"]], endsAs: .waiting)
        try check(game.replayed == 1, "the game ends with one step")
        tell(
            "The same lie without checkpoints, as in Truebit's game: the two halve the run until the court executes a single "
                + "step. The verdict is the same, after \(game.gases.count) transactions.")
        try await with([["solver"]]) { () async throws(TestnetError) in
            for id in [quick.task, game.task] {
                try check(try await wait(for: id, toBe: .finished).result == truth, "task \(id) gets the true result")
            }
        }
        tell("The honest solver comes back, and both tasks get the true answer.")
        tell(Self.table([honest, quick, game]).lines.joined(separator: "\n"))
        tell(
            "A block takes \(Self.blockTime.text). The first and the last column include a window of about \(Self.window) seconds."
        )
    }

    private static func table(_ bills: [Bill]) -> Table {
        var table = Table("from claim to verdict", "honest", "lie, refuted", "lie, halved")
        func row(_ title: String, _ cell: (Bill) -> String) { table.add(cells: [title] + bills.map(cell)) }
        row("transactions") { "\($0.gases.count)" }
        row("gas") { $0.gases.reduce(Gas(0), +).withCommas }
        row("blocks") { "\($0.blocks)" }
        row("seconds") { Duration.decimal(Double($0.milliseconds) / 1000, digits: 2) }
        row("steps run on chain") { $0.replayed.withCommas }
        row("gas of the claim itself") { $0.claimGas.withCommas }
        return table
    }

    private func trial(
        _ terms: TaskTerms, _ parties: [[String]], endsAs state: MarketTask.Progress
    ) async throws(TestnetError) -> Bill {
        try await with(parties) { () async throws(TestnetError) in
            try await bill(of: wait(for: market.post(question, terms).id, toBe: state))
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
                    throw .operation("the \(words[0]) has ended at once", reason: advice)
                }
                started.append((words[0], identity))
            }
            outcome = .success(try await scene())
        } catch {
            outcome = .failure(error)
        }
        for (name, identity) in started { _ = try await NodeProcess.stop(identity, name: name) }
        return try outcome.get()
    }

    private var logPath: String { "\(network.folder.path)/court.log" }
    private var advice: String { "with --keep, \(logPath) has what solvers and challengers said" }

    /// Until the task has had a claim, and is in that state.
    private func wait(for id: UInt64, toBe state: MarketTask.Progress) async throws(TestnetError) -> MarketTask {
        var task = try await market.task(id)
        try await network.wait(within: Self.patience, every: Self.blockTime, orSay: "task \(id) does not go on", advice)
        {
            () async throws(TestnetError) in
            task = try await market.task(id)
            return task.isClosed || (task.claim != 0 && task.state == state)
        }
        try check(task.state == state, "task \(id) is \(state)")
        return task
    }

    private func bill(of task: MarketTask) async throws(TestnetError) -> Bill {
        let (end, root) = (market.end, UInt256(task.claim))
        let heights = try await task.postedAt...end.head()
        // The first event about a claim is its making; all later ones of the dispute name it as their root.
        var logs = Array(try await end.logs(of: SystemAddress.court, [nil, root], in: heights).prefix(1))
        logs += try await end.logs(of: SystemAddress.court, [nil, nil, root], in: heights)
        let replay = keccak256(Bytes("Replayed(uint64,uint64,address,uint64,uint64)".utf8)).hex
        var (hashes, replayed): ([JSONTree], UInt64) = ([], 0)
        for log in logs {
            if let hash = log["transactionHash"], hash != hashes.last { hashes.append(hash) }
            guard log["topics"]?.items?.first?.text == replay else { continue }
            replayed += UInt256(bigEndian: try ChainEnd.bytes(log["data"] ?? .null).suffix(32)).truncatedToUInt64
        }
        let receipts = try await end.results(hashes.map { RPCRequest("eth_getTransactionReceipt", $0) })
        let gases = receipts.compactMap { $0["gasUsed"]?.unsigned }
        let blocks = receipts.compactMap { $0["blockNumber"]?.unsigned }
        try check(
            hashes.count > 1 && gases.count == hashes.count && blocks.count == hashes.count, "all receipts are there")
        let first = try await end.block(at: blocks[0]).block
        let last = try await end.block(at: blocks[blocks.count - 1]).block
        return Bill(
            task: task.id, steps: try await end.moves([task.claim], at: heights.upperBound)[0].move.steps,
            claimGas: gases[0],
            gases: Array(gases.dropFirst()), blocks: last.header.number - first.header.number,
            milliseconds: last.extension.timestampMilliseconds - first.extension.timestampMilliseconds,
            replayed: replayed)
    }
}
