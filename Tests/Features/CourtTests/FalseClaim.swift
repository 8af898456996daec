import Chain
import ChainAccess
import Configuration
import CourtAgents
import CourtContracts
import Crypto
import Primitives
import Testing

@testable import CourtSimulator
@testable import Simulator

/// One validator and one task with a false claim, whose cheating solver has gone. The test steps an agent by hand.
struct FalseClaim {
    var network: CourtNetwork
    private(set) var lines: [String] = []

    static let challenger = CourtAgentSettings(key: CourtNetwork.account(3))
    static let cheater = CourtAgentSettings(key: CourtNetwork.account(2), solving: .init(lieAt: { $0 / 2 }))
    private static let stepsMax = 300

    init(
        window: UInt64 = 100, stride: UInt64 = Computation.strideUsual,
        changingRules change: (inout ChainRules) -> Void = { _ in }
    ) async throws {
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.council, scenario.rangers, scenario.transfers, scenario.blockTime) = (1, 0, 0, .seconds(1))
        var terms = TaskTerms()
        (terms.window, terms.stride) = (window, stride)
        network = CourtNetwork(
            scenario, marketCode: try ShippedFile.compiled("TaskMarket", "bytecode"), tasks: [terms], loops: 4,
            changingRules: change)
        var cheater = network.startAgent(Self.cheater)
        try await run(&cheater, until: "submitted a false result for task 1")
    }

    func view() throws -> SimulatedChainView { try #require(network.view()) }

    /// Lets one interval pass, and steps the agent once.
    ///
    /// - Returns: What the agent has sent.
    @discardableResult
    mutating func step(_ agent: inout CourtAgent, isDelivered: Bool = true) async throws -> [Transaction] {
        await network.advance()
        let view = try view()
        let (events, failure) = await agent.step(on: view)
        try #require(failure == nil)
        lines += events.map { $0.text(node: "cn1") }
        if isDelivered { network.world.accept(view) }
        return view.submitted.map(\.transaction)
    }

    /// Steps the agent until it logs a new line that contains `text`.
    mutating func run(_ agent: inout CourtAgent, until text: String) async throws {
        lines = []
        for _ in 0..<Self.stepsMax where !hasLogged(text) { try await step(&agent) }
        try #require(hasLogged(text), "\(lines)")
    }

    /// Steps the agent until it sends a transaction.
    mutating func nextTransaction(of agent: inout CourtAgent, isDelivered: Bool = true) async throws -> Transaction {
        var sent: [Transaction] = []
        for _ in 0..<Self.stepsMax where sent.isEmpty { sent = try await step(&agent, isDelivered: isDelivered) }
        return try #require(sent.first, "\(lines)")
    }

    func hasLogged(_ text: String) -> Bool { lines.contains { $0.firstRange(of: text) != nil } }

    func verdicts() async throws -> [MoveVerdict] { try await view().allCourtMoves().map(\.verdict) }
}

extension CourtNetwork {
    /// An agent as it is when its process starts.
    func startAgent(_ settings: CourtAgentSettings) -> CourtAgent { CourtAgent(settings, market: market, jobs: jobs) }
}
