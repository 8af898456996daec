internal import Advocacy
internal import Chain
public import ChainClient
internal import Configuration
internal import Crypto
public import Primitives
internal import SystemContracts
public import Wasm

/// A program with its input.
public struct TaskQuestion: Sendable {
    let module, input: Bytes
    let program: WasmProgram

    /// - Parameter name: Of the module, for errors.
    public init(module: Bytes, named name: String, input: Bytes) throws(TestnetError) {
        try Self.check(input)
        do throws(WasmError) { program = try WasmProgram(module: module) } catch {
            throw .operation("\(name) is not a valid program for the court", reason: "\(error)")
        }
        (self.module, self.input) = (module, input)
    }

    static func check(_ input: Bytes) throws(TestnetError) {
        guard input.count > WasmLimits.inputBytes else { return }
        throw .operation(
            "the input is too long",
            reason: "expected at most \(WasmLimits.inputBytes.counted("byte")), found \(input.count.grouped)")
    }

    /// Runs it here; nil where it has not ended after `stepsMax` steps.
    public func answer(stepsMax: UInt64) -> (ending: RunEnding, steps: UInt64)? {
        let machine = WasmMachine(program, input: input)
        machine.run(stepsMax)
        return machine.ending.map { ($0, machine.steps) }
    }
}

/// What the giver of a task offers and asks for.
public struct TaskTerms: Sendable {
    public var reward: UInt256 = UInt64(1).klay
    /// Nil: twice the court's least, which rises with the fees.
    public var deposit: UInt256?
    public var stepsMax: UInt64 = CourtParty.stepsMaxUsual
    public var stride: UInt64 = Computation.strideUsual
    public var window: UInt64 = 20
    /// In blocks from now. Many, since a block time of 0 makes hundreds in a second.
    public var deadline: UInt64 = 10_000

    public init() {}
}

extension TaskMarket {
    private static let interval = Duration.milliseconds(100)
    /// A solver who is there has finished its task by then.
    private static let solversTurn = Duration.seconds(3)

    /// Deploys market and program first where they are missing.
    public func post(_ question: TaskQuestion, _ terms: TaskTerms) async throws(TestnetError) -> MarketTask {
        if let giver = end.key?.address, case let balance = try await end.balance(of: giver), balance < terms.reward {
            let (reward, found) = terms.reward.formattedKLAY(versus: balance)
            throw .operation("\(giver) cannot offer a reward of \(reward)", reason: "its balance is \(found)")
        }
        try await open()
        let name = CourtCall.name(of: question.program.lowered)
        let isDeployed: Bool = try await end.askCourt(CourtCall.isProgram(name))
        if !isDeployed { try await end.send(CourtCall.deploy(question.module), to: SystemAddress.court) }
        let deposit = try await deposit(for: terms)
        let deadline = UInt256(try await end.head()) + UInt256(terms.deadline)
        let call = encodedCall(
            "post(bytes32,bytes,uint64,uint64,uint256,uint64,uint64,uint64)",
            [
                name.abiValue, .bytes(question.input), terms.stepsMax.abiValue, terms.stride.abiValue, deposit.abiValue,
                terms.window.abiValue, (deadline.asUInt64 ?? .max).abiValue, .uint(0),
            ])
        let receipt = try await end.send(call, to: address, value: terms.reward)
        let topics: [JSONTree] = receipt["logs"]?.items?.first?["topics"]?.items ?? []
        guard topics.count > 1 else { throw .operation("the receipt has no Posted event", reason: receipt.summary) }
        let id = try end.understood { try UInt64(answer: ChainEnd.bytes(topics[1])) }
        return try await task(id)
    }

    /// The deposit of a task with these terms, at the current fees.
    func deposit(for terms: TaskTerms) async throws(TestnetError) -> UInt256 {
        let minimum: UInt256 = try await end.askCourt(CourtCall.depositMin)
        let deposit = terms.deposit ?? minimum &+ minimum
        guard deposit >= minimum else {
            let (expected, found) = minimum.formattedKLAY(versus: deposit)
            throw .operation("the deposit is too small", reason: "expected at least \(expected), found \(found)")
        }
        return deposit
    }

    /// Pays the solver of a task that is upheld, or gives back the reward of one that has expired.
    public func close(_ id: UInt64) async throws(TestnetError) -> MarketTask {
        let found = try await task(id)
        guard !found.isClosed else { return found }
        guard let call = found.closing else {
            throw .operation("task \(id) cannot be closed yet", reason: found.summary())
        }
        try await end.send(call, to: address)
        return try await task(id)
    }

    /// Tells each change of a task, and closes it where nobody else does.
    ///
    /// - Parameter nodes: Asked where this market's own fails.
    /// - Returns: The task once it is closed, or as it is when patience ends or the wait is cancelled.
    public func follow(
        _ posted: MarketTask, within patience: Duration, orAt nodes: [RPCAddress], tell: (MarketTask) -> Void
    ) async throws(TestnetError) -> MarketTask {
        var (market, last, since) = (self, posted, ContinuousClock.now)
        let limit = since + patience
        var failure: TestnetError?
        while !last.isClosed, ContinuousClock.now < limit, !Task.isCancelled {
            await pause(Self.interval)
            var found = last
            do throws(TestnetError) {
                if failure?.isSilence == true { market = try await TaskMarket(nodes, key: end.key) }
                found = try await market.task(posted.id)
                if found.closing != nil, found.state == last.state, ContinuousClock.now > since + Self.solversTurn {
                    found = try await market.close(posted.id)
                }
                failure = nil
            } catch {
                // A node that restarts, or a solver who was quicker: it counts only if it lasts.
                failure = error
            }
            guard (found.postedAt, found.giver, found.program) == (posted.postedAt, posted.giver, posted.program) else {
                throw .operation(
                    "task \(posted.id) was replaced by a different task", reason: "the chain was rolled back")
            }
            guard found.summary() != last.summary() else { continue }
            (last, since) = (found, .now)
            tell(found)
        }
        if let failure, !Task.isCancelled { throw failure }
        return last
    }
}
