import ABI
import Chain
import ChainAccess
import CourtAgents
import CourtContracts
import Crypto
import Primitives
import Simulator

/// A simulated network with a court and a task owner.
struct CourtNetwork: Sendable {
    var world: World
    let jobs: SimulatedJobRunner
    private var owner: TaskOwner

    /// Virtual time between two steps of an agent.
    static let interval = Duration.milliseconds(200)

    static func account(_ index: Int) -> AccountKey { SimulatedNetwork.courtKeys[index] }

    init(
        _ scenario: SimulatedScenario, marketCode: Bytes, tasks: [TaskTerms], loops: UInt8,
        changingRules change: (inout ChainRules) -> Void = { _ in }
    ) {
        var rules = ChainRules(
            chainID: SimulatedNetwork.chainID, pocFund: SimulatedNetwork.address("poc"),
            kirFund: SimulatedNetwork.address("kir"))
        rules.hasCourt = true
        change(&rules)
        let genesis = SimulatedNetwork.genesis(council: scenario.council, rules, SimulatedNetwork.courtAccounts)
        world = World(scenario, on: SimulatedNetwork.Origin(genesis))
        world.keepsNotes = false
        owner = TaskOwner(marketCode: marketCode, tasks: tasks, loops: loops)
        jobs = SimulatedJobRunner(seed: scenario.seed)
    }

    var market: TaskMarket { owner.market }
    var now: Duration { jobs.now }

    /// The running validator that is furthest. A validator can include a transaction even if its gossip is lost.
    func view() -> SimulatedChainView? { world.view(ofFurthest: Array(0..<world.scenario.council)) }

    /// Runs the network for one interval, and then the task owner.
    mutating func advance() async {
        jobs.advance(by: Self.interval)
        _ = world.run(until: now)
        guard let view = view() else { return }
        do throws(ChainError) { try await owner.step(on: view) } catch { world.log("task owner: \(error)") }
        world.accept(view)
    }
}

extension SimulatedChainView {
    /// All moves that the court has had, in their order.
    func allCourtMoves() async throws(ChainError) -> [DocketEntry] {
        let count = try await read(CourtABI.count, (), of: SystemAddress.court)
        return try await courtMoves((0..<count).map { $0 + 1 }, at: height())
    }
}
