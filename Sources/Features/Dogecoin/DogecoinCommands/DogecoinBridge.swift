import ABI
import ChainAccess
import ChainClient
import CourtAgents
import CourtCommands
import CourtContracts
import CourtService
import Crypto
import Primitives
import Wasm

/// A deployed contracts/DogeBridge.vy, with its immutable parameters.
struct DogecoinBridge: Sendable {
    /// The reward of a task that nobody has solved in time.
    struct Refund: Sendable {
        let task: MarketTask
        let sponsor: Address
    }

    let chain: ChainClient
    let address, token: Address
    let market: TaskMarket
    let payee: DogecoinPayee
    let workMin: UInt256
    let confirmationsMin, challengePeriod: UInt64
    let deposit: UInt256

    /// How many of the market's latest tasks are searched for the bridge's.
    private static let tasksMax: UInt64 = 100_000
    private static let pendingCallTimeout: Duration = .seconds(15)

    init(at address: Address, on chain: ChainClient) async throws {
        (self.chain, self.address, market) = (chain, address, try ShippedTaskMarket().market)
        let failure: String = "there is no Dogecoin bridge at \(address)"
        guard try await !chain.code(of: address, at: .latest).isEmpty else {
            throw ChainError.failed(failure, reason: "the account has no code")
        }
        let terms: (market: Address, program: Hash32, deposit: UInt256, window: UInt64, deadline: UInt64)
        do throws(ChainError) { terms = try await chain.read(DogecoinABI.terms, (), of: address) } catch {
            throw error.rejection == .reverted ? ChainError.failed(failure, reason: "it is another contract") : error
        }
        let program: Hash32 = CourtCall.name(of: try TaskQuestion.dogecoinHeader().program.lowered)
        guard terms.market == market.address, terms.program == program else {
            throw ChainError.failed(
                "cannot use the bridge at \(address)", reason: "it has another task market or header verifier")
        }
        (deposit, challengePeriod) = (terms.deposit, terms.window)
        token = try await chain.read(DogecoinABI.token, (), of: address)
        payee = DogecoinPayee(script: try await chain.read(DogecoinABI.script, (), of: address))
        workMin = try await chain.read(DogecoinABI.workMin, (), of: address)
        confirmationsMin = try await chain.read(DogecoinABI.confirmationsMin, (), of: address)
    }

    func read<Input, Output>(_ method: ABIMethod<Input, Output>, _ input: Input) async throws(ChainError) -> Output {
        try await chain.read(method, input, of: address)
    }

    /// Those of the blocks that the bridge has, on any branch.
    func known(among hashes: [Hash32]) async throws(ChainError) -> Set<Hash32> {
        let blocks = try await chain.read(DogecoinABI.blocks, each: hashes, of: address)
        return Set(zip(hashes, blocks).filter { $0.1.0 > 0 }.map(\.0))
    }

    /// Oldest first.
    func tasks() async throws(ChainError) -> [MarketTask] {
        try await market.latest(Self.tasksMax, on: chain).filter { $0.giver == address }
    }

    func refunds(among tasks: [MarketTask]) async throws(ChainError) -> [Refund] {
        let unsolved: [MarketTask] = tasks.filter { $0.state == .expired || $0.state == .cancelled }
        let offers = try await chain.read(DogecoinABI.offers, each: unsolved.map(\.id), of: address)
        return zip(unsolved, offers).map { Refund(task: $0, sponsor: $1.0) }.filter { $0.sponsor != .zero }
    }

    /// Returns the rewards of the payer's expired tasks to it.
    ///
    /// - Returns: Their sum.
    func refund(to payer: AccountKey) async throws(ChainError) -> UInt256 {
        var sum: UInt256 = 0
        for refund in try await refunds(among: tasks()) where refund.sponsor == payer.address {
            let id: UInt64 = refund.task.id
            try await close(refund.task, from: payer)
            let call = ContractCall(DogecoinABI.refund, (id, payer.address), to: address)
            let isSent: Bool = try await send(call, from: payer) { () throws(ChainError) in
                try await read(DogecoinABI.offers, id).0 == .zero
            }
            if isSent { sum += refund.task.reward }
        }
        return sum
    }

    /// Does nothing unless the task has expired or its claim is upheld.
    func close(_ task: MarketTask, from payer: AccountKey) async throws(ChainError) {
        guard let call = market.closing(task) else { return }
        try await send(call, from: payer) { () throws(ChainError) in try await market.task(task.id, on: chain).isClosed
        }
    }

    /// Sends a call that somebody else may make first.
    ///
    /// - Returns: False if somebody has.
    @discardableResult
    func send(
        _ call: ContractCall, from payer: AccountKey, unless isDone: () async throws(ChainError) -> Bool
    ) async throws(ChainError) -> Bool {
        do throws(ChainError) { try await chain.send(call, from: payer) } catch {
            // A gas estimate also sees the other party's pending call, which no block has yet.
            let timeout: Duration = error.rejection == .reverted ? Self.pendingCallTimeout : .zero
            guard try await chain.wait(atMost: timeout, until: isDone) else { throw error }
            return false
        }
        return true
    }
}
