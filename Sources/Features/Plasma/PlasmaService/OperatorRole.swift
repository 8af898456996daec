import ChainClient
import JSON
import PlasmaAgents
import Primitives
import ServiceHost

/// The operator's API and status.
struct OperatorRole: PlasmaRole {
    private var agent: PlasmaOperator
    private let allowsFaults: Bool

    private static let exitsListedMax = 100

    init(_ agent: PlasmaOperator, allowsFaults: Bool) { (self.agent, self.allowsFaults) = (agent, allowsFaults) }

    var isReady: Bool { !agent.hasLostStore }

    var work: PlasmaWork { (agent.isSending, false, nil) }

    mutating func step(on chain: ChainClient) async throws -> [String] { try await agent.step(on: chain) }

    /// The operator has no events.
    func publishEvents() {}

    static let statusRoute: Route<Void, PlasmaStatus<OperatorStatus>> = OperatorAPI.status
    static let handlers: [PlasmaHandler<OperatorRole>] = [
        .init(OperatorAPI.transfers) { role, transfers, _ in transfers.map { role.agent.submit($0) } },
        .init(OperatorAPI.entries) { role, wanted, _ in
            try wanted.map { try role.agent.entry(of: $0.coin, in: $0.block)?.bytes }
        },
        .init(OperatorAPI.fault) { role, request, _ in try role.inject(request) },
    ]

    private mutating func inject(_ request: OperatorAPI.FaultRequest) throws -> OperatorAPI.FaultResult {
        guard request.fault != .none else {
            agent.releaseBlocks()
            return (allowsFaults, nil)
        }
        guard allowsFaults else { throw JSONMismatch("this network does not allow fault injection") }
        guard agent.hasReadChain, !agent.hasLostStore else { throw WalletRefusal.chainUnavailable }
        guard let transfer = request.transfer else { throw JSONMismatch("expected a transfer") }
        let (block, entry) = try agent.forge(transfer, withholding: request.fault == .withhold)
        return (nil, (block, entry?.bytes))
    }

    var details: OperatorStatus {
        OperatorStatus(
            blocks: agent.blockCount, submitted: agent.submittedCount, coins: agent.coinCount,
            queued: agent.queuedCount,
            transfers: agent.transferCount, openExits: agent.exits.count,
            exits: agent.exits.sorted { $0.key < $1.key }.prefix(Self.exitsListedMax).map { ($0.key, $0.value) },
            isDeployed: agent.isDeployed)
    }

    var findings: [ServiceFinding] {
        guard agent.hasLostStore else {
            return ServiceKind.plasma.findings(blockedBy: agent.problems)
        }
        return [
            ServiceFinding(
                "plasma.storeLost", "the chain has blocks that the operator lacks, so it accepts no transfers",
                "Exit all coins with `firetower plasma exit WALLET --all`.")
        ]
    }
}
