import ABI
import Chain
package import ChainAccess
package import ChainClient
import Configuration
package import CourtAgents
import CourtContracts
import CourtService
package import Crypto
package import Primitives
package import Wasm

/// A program with its input.
package struct TaskQuestion: Sendable {
    let module, input: Bytes
    package let program: WasmProgram

    /// - Parameter name: Of the module, for errors.
    init(module: Bytes, named name: String, input: Bytes) throws(ChainError) {
        try Computation.validate(input: input)
        do throws(WasmError) { program = try WasmProgram(module: module) } catch {
            throw .failed("\(name) is not a valid program for the court", reason: "\(error)")
        }
        (self.module, self.input) = (module, input)
    }

    /// Checks the proof of work of a Dogecoin header, which takes millions of steps.
    package static func dogecoinHeader() throws -> TaskQuestion {
        try TaskQuestion(
            module: ShippedFile.compiled("dogecoin", "module"), named: "the Dogecoin header check",
            input: ShippedFile.compiled("dogecoin", "header"))
    }

    /// Runs the program locally. Nil if it has not finished after `stepsMax` steps.
    func answer(stepsMax: UInt64) -> (ending: RunEnding, steps: UInt64)? {
        let machine = WasmMachine(program, input: input)
        machine.run(stepsMax)
        return machine.ending.map { ($0, machine.steps) }
    }

    /// The same beside other tasks. It is also nil after a cancellation.
    @concurrent func ending(stepsMax: UInt64) async -> RunEnding? {
        let machine: WasmMachine = .init(program, input: input)
        while machine.ending == nil, machine.steps < stepsMax, !Task.isCancelled {
            machine.run(min(Self.stepsPerTurn, stepsMax - machine.steps))
            await Task.yield()
        }
        return machine.ending
    }

    private static let stepsPerTurn: UInt64 = 1 << 22
}

/// What the owner of tasks does on the market. Each operation waits for its transactions.
package struct MarketClient: Sendable {
    package let chain: ChainClient
    package let payer: AccountKey
    private let shipped: ShippedTaskMarket

    /// A solver that is running has collected its reward by then.
    private static let closingDelay = Duration.seconds(3)

    package var market: TaskMarket { shipped.market }

    /// - Parameter chain: Must have a court.
    package init(_ chain: ChainClient, payer: AccountKey) throws(ChainError) {
        (self.chain, self.payer, shipped) = (chain, payer, try ShippedTaskMarket())
    }

    /// Does nothing if the market is deployed already.
    func deploy() async throws(ChainError) {
        try await DeploymentProxy().deploy([shipped.creationCode], on: chain, from: payer)
    }

    func task(_ id: UInt64) async throws(ChainError) -> MarketTask { try await market.task(id, on: chain) }

    /// Deploys the market and the program if they are missing, and returns the program's name.
    package func install(_ question: TaskQuestion) async throws(ChainError) -> Hash32 {
        try await deploy()
        let name = CourtCall.name(of: question.program.lowered)
        if try await !chain.read(CourtABI.isProgram, name, of: SystemAddress.court) {
            try await chain.send(
                ContractCall(to: SystemAddress.court, data: CourtCall.deploy(question.module)), from: payer)
        }
        return name
    }

    package func requireFunds(forReward amount: UInt256) async throws(ChainError) {
        let balance = try await chain.balance(of: payer.address)
        guard balance >= amount else {
            let (reward, found) = amount.formattedKLAY(versus: balance)
            throw .failed("\(payer.address) cannot offer a reward of \(reward)", reason: "its balance is \(found)")
        }
    }

    /// Deploys the market and the program first if they are missing.
    func post(_ question: TaskQuestion, _ terms: TaskTerms) async throws(ChainError) -> MarketTask {
        try await requireFunds(forReward: terms.reward)
        let name: Hash32 = try await Submissions.preparing { () throws(ChainError) in try await install(question) }
        let call = try await market.posting(program: name, input: question.input, terms, on: chain)
        let receipt = try await chain.send(call, from: payer)
        guard let log = receipt.logs.first(where: { $0.address == market.address }),
            let id = try decoding(
                "the Posted event", { try TaskMarketABI.posted.decode(topics: log.topics, data: log.data)?.0 })
        else { throw .failed("the receipt has no Posted event", reason: "see transaction \(receipt.transaction.hex)") }
        return try await task(id)
    }

    /// Pays the solver of a task whose claim is upheld, or refunds the reward of one that has expired.
    func close(_ id: UInt64) async throws(ChainError) -> MarketTask {
        let found = try await task(id)
        guard !found.isClosed else { return found }
        guard let call = market.closing(found) else {
            throw .failed("task \(id) cannot be closed yet", reason: found.summary())
        }
        try await chain.send(call, from: payer)
        return try await task(id)
    }

    private func wasRolledBack(_ task: MarketTask, since cursor: inout ChainCursor) async throws(ChainError) -> Bool {
        guard try await cursor.poll(chain)?.rolledBack != nil else { return false }
        return try await market.count(on: chain, at: chain.height()) < task.id
    }

    /// Returns when the task has had a claim or is closed, or on cancellation.
    func waitForClaim(on posted: MarketTask) async throws(ChainError) {
        var (latest, changes) = (posted, ChainSubscription(chain))
        while latest.claim == 0, !latest.isClosed, !Task.isCancelled {
            await changes.next()
            // `follow`, which runs beside this, reports a chain that stays unavailable.
            do throws(ChainError) { latest = try await task(posted.id) } catch {
                guard error.isUnavailable else { throw error }
            }
        }
    }

    /// Follows one task after the other, with one timeout for all.
    package func follow(
        all tasks: [MarketTask], timeout: Duration, report: (MarketTask) -> Void
    ) async throws(ChainError) -> [MarketTask] {
        let end: ContinuousClock.Instant = .now + timeout
        var latest: [MarketTask] = tasks
        for (index, task) in tasks.enumerated() where !Task.isCancelled {
            latest[index] = try await follow(task, timeout: end - .now, report: report)
        }
        return latest
    }

    /// Reports each change of a task, and closes the task if nobody else does.
    ///
    /// - Returns: The task once it is closed, or as it is at the timeout or on cancellation.
    func follow(
        _ posted: MarketTask, timeout: Duration, report: (MarketTask) -> Void
    ) async throws(ChainError) -> MarketTask {
        var (last, since, notice) = (posted, ContinuousClock.now, WaitNotice(chain))
        let end: ContinuousClock.Instant = since + timeout
        var cursor: ChainCursor = .init()
        if let update = try await cursor.poll(chain) { cursor.advance(by: update) }
        var failure: ChainError?
        while !last.isClosed, ContinuousClock.now < end, !Task.isCancelled {
            await notice.waitForChange(failure?.description)
            var found = last
            do throws(ChainError) {
                found = try await task(posted.id)
                if market.closing(found) != nil, found.state == last.state, .now > since + Self.closingDelay {
                    found = try await close(posted.id)
                }
                failure = nil
            } catch {
                // A node may be restarting, or the solver closed the task first. The error counts only if it persists.
                failure = error
                if !error.isUnavailable, try await wasRolledBack(posted, since: &cursor) {
                    throw .failed("task \(posted.id) no longer exists", reason: "the chain was rolled back")
                }
            }
            guard (found.postedAt, found.giver, found.program) == (posted.postedAt, posted.giver, posted.program) else {
                throw .failed("task \(posted.id) was replaced by a different task", reason: "the chain was rolled back")
            }
            guard found.summary() != last.summary() else { continue }
            (last, since) = (found, .now)
            report(found)
        }
        if let failure, !Task.isCancelled { throw failure }
        return last
    }
}
