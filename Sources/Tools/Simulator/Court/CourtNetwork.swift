import ABI
import Chain
import ChainAccess
import CourtAgents
import CourtContracts
import Crypto
import Primitives
import Wasm

/// A simulated network with a court, and a task owner that deploys the market, posts tasks and cancels expired ones.
///
/// Every task runs a program that returns its input, so the correct result is known without running it.
struct CourtNetwork: Sendable {
    var world: World
    let market: TaskMarket
    private let marketCode: Bytes
    private let module: Bytes
    private let tasks: [TaskTerms]
    private let jobs: SimulatedJobRunner
    private var owner = TransactionSender(key: Self.account(0))

    /// Virtual time between two steps of an agent.
    static let interval = Duration.milliseconds(200)
    /// Accounts with a balance. The first is the task owner's.
    private static let accountCount = 6
    private static let marketDeploymentGas: Gas = 3_000_000

    static func account(_ index: Int) -> AccountKey { SimulatedNetwork.rangerAccount(200 + index) }

    /// - Parameters:
    ///   - marketCode: The creation code of contracts/TaskMarket.vy.
    ///   - loops: From 1 to 63. Each adds a few steps to the program.
    init(
        _ scenario: SimulatedScenario, marketCode: Bytes, tasks: [TaskTerms], loops: UInt8,
        changingRules change: (inout ChainRules) -> Void = { _ in }
    ) {
        var rules = ChainRules(
            chainID: SimulatedNetwork.chainID, pocFund: SimulatedNetwork.address("poc"),
            kirFund: SimulatedNetwork.address("kir"))
        rules.hasCourt = true
        change(&rules)
        let accounts = (0..<Self.accountCount).map {
            GenesisAccount(address: Self.account($0).address, balance: SimulatedNetwork.klay(10_000))
        }
        let genesis = SimulatedNetwork.genesis(council: scenario.council, rules, accounts)
        world = World(scenario, on: SimulatedNetwork.Origin(genesis))
        world.keepsNotes = false
        market = TaskMarket(at: createAddress(sender: accounts[0].address, nonce: 0))
        (self.marketCode, self.tasks, module) = (marketCode, tasks, Self.echoModule(loops: loops))
        jobs = SimulatedJobRunner(seed: scenario.seed)
    }

    var now: Duration { jobs.now }

    /// The running validator that is furthest. A validator can include a transaction even if its gossip is lost.
    func view() -> SimulatedChainView? { world.view(ofFurthest: Array(0..<world.scenario.council)) }

    /// An agent as it is when its process starts.
    func startAgent(_ settings: CourtAgentSettings) -> CourtAgent { CourtAgent(settings, market: market, jobs: jobs) }

    /// Adds a line to the digest and the trace.
    mutating func record(_ text: String) {
        for byte in text.utf8 { world.fold(UInt64(byte)) }
        world.record(text)
    }

    /// Runs the network for one interval, and then the task owner.
    mutating func advance() async {
        jobs.advance(by: Self.interval)
        _ = world.run(until: now)
        guard let view = view() else { return }
        do throws(ChainError) { try await stepOwner(on: view) } catch { record("task owner: \(error)") }
        world.accept(view)
    }

    /// Sends one transaction at a time. It decides from the chain alone, because a rollback can undo any of them.
    private mutating func stepOwner(on chain: SimulatedChainView) async throws(ChainError) {
        _ = try await owner.update(on: chain)
        guard owner.pending.isEmpty else { return }
        guard try !chain.code(of: market.address, at: .latest).isEmpty else {
            try await owner.submit(
                ContractCall(to: nil, data: marketCode), gasLimit: Self.marketDeploymentGas, on: chain)
            return
        }
        if let call = try await nextCall(on: chain) { try await owner.submit(call, on: chain) }
    }

    private func nextCall(on chain: SimulatedChainView) async throws(ChainError) -> ContractCall? {
        let posted = try await market.latest(.max, on: chain)
        guard posted.count < tasks.count else { return posted.first { $0.state == .expired }.flatMap(market.closing) }
        let program = CourtCall.name(of: try decoding("the echo program") { try WasmProgram(module: module).lowered })
        guard try await chain.read(CourtABI.isProgram, program, of: SystemAddress.court) else {
            return ContractCall(to: SystemAddress.court, data: CourtCall.deploy(module))
        }
        let input = Bytes("task \(posted.count + 1)".utf8)
        return try await market.posting(program: program, input: input, tasks[posted.count], on: chain)
    }

    /// All moves that the court has had, in their order.
    func moves(on chain: SimulatedChainView) async throws(ChainError) -> [DocketEntry] {
        let count = try await chain.read(CourtABI.count, (), of: SystemAddress.court)
        return try await chain.courtMoves((0..<count).map { $0 + 1 }, at: chain.height())
    }

    /// A WebAssembly module that counts to `loops` and then returns its input.
    private static func echoModule(loops: UInt8) -> Bytes {
        precondition((1...63).contains(loops), "the count is encoded in one byte")
        func sized(_ bytes: Bytes) -> Bytes { [UInt8(bytes.count)] + bytes }
        func imported(_ name: String, type: UInt8) -> Bytes {
            Bytes([sized(Bytes("court".utf8)), sized(Bytes(name.utf8)), [0, type]].joined())
        }
        let imports: [Bytes] = [
            [3], imported("input_size", type: 0), imported("input_read", type: 1), imported("finish", type: 2),
        ]
        let body: [Bytes] = [
            [1, 1, 0x7f],  // (local i32)
            [0x03, 0x40, 0x20, 0, 0x41, 1, 0x6a, 0x22, 0],  // loop: increment the local,
            [0x41, loops, 0x48, 0x0d, 0, 0x0b],  // and repeat while it is below `loops`
            [0x41, 0, 0x41, 0, 0x10, 0, 0x10, 1],  // input_read(0, 0, input_size())
            [0x41, 0, 0x10, 0, 0x10, 2, 0x0b],  // finish(0, input_size())
        ]
        // Types, imports, functions, memory, exports, code.
        let sections: [(id: UInt8, content: Bytes)] = [
            (1, [4, 0x60, 0, 1, 0x7f, 0x60, 3, 0x7f, 0x7f, 0x7f, 0, 0x60, 2, 0x7f, 0x7f, 0, 0x60, 0, 0]),
            (2, Bytes(imports.joined())), (3, [1, 3]), (5, [1, 0, 1]), (7, [1, 3, 0x72, 0x75, 0x6e, 0, 3]),
            (10, [1] + sized(Bytes(body.joined()))),
        ]
        return sections.reduce([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]) { $0 + [$1.id] + sized($1.content) }
    }
}
