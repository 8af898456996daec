import ABI
import Chain
package import ChainAccess
import CourtContracts
import Crypto
package import Primitives
import Wasm

/// What the owner of a task offers and asks for.
package struct TaskTerms: Sendable {
    package var reward: UInt256 = UInt64(1).klay
    /// Nil for twice the court's minimum, which rises with the fees.
    package var deposit: UInt256?
    package var stepsMax: UInt64 = CourtAgentSettings.defaultStepsMax
    package var stride: UInt64 = Computation.strideUsual
    package var window: UInt64 = 20
    /// In blocks from now. The default is high, because a block time of 0 makes hundreds of blocks in a second.
    package var deadline: UInt64 = 10_000

    package init() {}

    /// The deposit of a task with these terms, at the current fees.
    package func deposit(on chain: some ChainView) async throws(ChainError) -> UInt256 {
        let minimum = CourtCall.depositMin(atBaseFee: try await chain.fees().baseFee)
        let deposit = self.deposit ?? minimum &+ minimum
        guard deposit >= minimum else {
            let (expected, found) = minimum.formattedKLAY(versus: deposit)
            throw .failed("the deposit is too small", reason: "expected at least \(expected), found \(found)")
        }
        return deposit
    }
}

/// Reads the task market (tasks.md), and builds the calls to it.
package struct TaskMarket: Sendable {
    package let address: Address

    /// The storage slot of `callbackGases`, which has no getter. Another would give the market another address.
    private static let callbackGasesSlot: UInt256 = 3
    /// What `finish` takes at most without a callback, for the longest output.
    private static let finishingGas: GasAllowance = GasAllowance(250_000, newSlots: 2)

    package init(at address: Address) { self.address = address }

    // MARK: Reading

    /// A market that is not deployed has no tasks.
    package func count(on chain: some ChainView, at height: Height) async throws(ChainError) -> UInt64 {
        let data = try await chain.call(address, TaskMarketABI.count.data(), at: .height(height))
        return data.isEmpty ? 0 : try decoding("the number of tasks") { try TaskMarketABI.count.decode(data) }
    }

    /// Without their results.
    func tasks(_ ids: [UInt64], on chain: some ChainView, at height: Height) async throws(ChainError) -> [MarketTask] {
        let fields = try await chain.read(TaskMarketABI.task, each: ids, of: address, at: .height(height))
        return try ids.indices.map { (index) throws(ChainError) in try MarketTask(ids[index], fields[index]) }
    }

    /// With its result.
    package func task(_ id: UInt64, on chain: some ChainView) async throws(ChainError) -> MarketTask {
        let height = try await chain.height()
        let count = try await count(on: chain, at: height)
        guard id > 0, id <= count else {
            throw .failed("there is no task \(id)", reason: "the market has \(count.counted("task"))")
        }
        return try await tasksWithResults([id], on: chain, at: height)[0]
    }

    /// The last `wanted` tasks with their results, oldest first.
    package func latest(_ wanted: UInt64, on chain: some ChainView) async throws(ChainError) -> [MarketTask] {
        let height = try await chain.height()
        let count = try await count(on: chain, at: height)
        return try await tasksWithResults((count - min(count, wanted)..<count).map { $0 + 1 }, on: chain, at: height)
    }

    private func tasksWithResults(
        _ ids: [UInt64], on chain: some ChainView, at height: Height
    ) async throws(ChainError) -> [MarketTask] {
        var tasks = try await tasks(ids, on: chain, at: height)
        let finished = tasks.indices.filter { tasks[$0].state == .finished }
        let results = try await chain.read(
            TaskMarketABI.result, each: finished.map { ids[$0] }, of: address, at: .height(height))
        for (index, result) in zip(finished, results) {
            tasks[index].result = RunEnding(status: result.0, output: result.1)
        }
        return tasks
    }

    /// The contract stores only the hash of the input. The bytes are in a log.
    package func input(of task: MarketTask, on chain: some ChainView) async throws(ChainError) -> Bytes {
        let query = LogQuery(contract: address, topics: [[TaskMarketABI.posted.topic], [UInt256(task.id).hash]])
        guard let log = try await chain.logs(matching: query, in: task.postedAt...task.postedAt).first else {
            throw .malformed("block \(task.postedAt) has no Posted event for task \(task.id)")
        }
        let input = try decoding("the input of task \(task.id)") { try TaskMarketABI.posted.decode(data: log.data).3 }
        try Computation.validate(input: input)
        return input
    }

    /// The most gas that collecting the reward can take. The solver also pays for the owner's callback.
    func finishingGasMax(of task: MarketTask, on chain: some ChainView, at height: Height) async throws(ChainError)
        -> Gas
    {
        let slot: UInt256 = .init(keccak256(Self.callbackGasesSlot.hash.bytes + UInt256(task.id).hash.bytes))
        let words: [UInt256] = try await chain.storage(of: address, [slot], at: .height(height))
        guard let callbackGas = words.first?.asUInt64, callbackGas <= TransactionSender.gasMax else {
            throw .malformed("the market has no valid callbackGas for task \(task.id)")
        }
        return Self.finishingGas.limit(after: try await chain.head()) + callbackGas
    }

    func hasClaim(
        by solver: Address, for task: MarketTask, on chain: some ChainView, through height: Height
    ) async throws(ChainError) -> Bool {
        guard task.claim != 0, task.postedAt <= height else { return false }
        let topics = [[TaskMarketABI.solved.topic], [UInt256(task.id).hash], [UInt256(solver).hash]]
        let query = LogQuery(contract: address, topics: topics)
        return try await !chain.allLogs(matching: query, in: task.postedAt...height).isEmpty
    }

    /// Whether the court has refuted a claim for the task, even if another claim has replaced it since.
    package func hasRefutedClaim(for task: MarketTask, on chain: some ChainView) async throws(ChainError) -> Bool {
        let height = try await chain.height()
        guard task.claim != 0, task.postedAt <= height else { return false }
        let query = LogQuery(contract: address, topics: [[TaskMarketABI.solved.topic], [UInt256(task.id).hash]])
        // A task takes another claim only after the previous one was refuted.
        if try await chain.allLogs(matching: query, in: task.postedAt...height).count > 1 { return true }
        return try await chain.courtMoves([task.claim], at: height)[0].verdict == .fallen
    }

    // MARK: Calls

    /// The call that posts a task now. The court must have the program.
    package func posting(
        program: Hash32, input: Bytes, _ terms: TaskTerms, on chain: some ChainView
    ) async throws(ChainError) -> ContractCall {
        let deposit = try await terms.deposit(on: chain)
        let deadline = (UInt256(try await chain.height()) + UInt256(terms.deadline)).asUInt64 ?? .max
        return ContractCall(
            TaskMarketABI.post, (program, input, terms.stepsMax, terms.stride, deposit, terms.window, deadline, 0),
            to: address, value: terms.reward)
    }

    func solving(_ task: MarketTask, with solution: Solution, input: Bytes) -> ContractCall {
        let ending = solution.ending
        return ContractCall(
            TaskMarketABI.solve, (task.id, input, solution.steps, ending.status, ending.output, solution.checkpoints),
            to: address, value: task.deposit)
    }

    /// The call that pays the solver or refunds the reward. Nil if the task is ready for neither.
    package func closing(_ task: MarketTask) -> ContractCall? {
        guard task.state == .upheld || task.state == .expired else { return nil }
        return ContractCall(task.state == .upheld ? TaskMarketABI.finish : TaskMarketABI.cancel, task.id, to: address)
    }
}
