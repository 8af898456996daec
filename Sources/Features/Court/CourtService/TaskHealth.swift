import Chain
import ChainClient
import Configuration
import CourtAgents
import Crypto
import EVM
package import EthRPC
package import Health
import NodeAPI
package import NodeHost
import Primitives
package import RPCServer
import Validation

/// The health check for tasks that no challenger checks.
package struct TaskHealth: Sendable {
    private let node: NodeContext
    private let market: TaskMarket
    private let chain: ChainClient
    private let announcements: ChallengerAnnouncements = .init()

    /// Only the latest tasks are checked.
    static let tasksMax: UInt64 = 32
    private static let timeout = Duration.seconds(2)

    package init(in node: NodeContext) throws {
        var options = ChainClient.Options()
        options.timeout = Self.timeout
        (self.node, market) = (node, try ShippedTaskMarket().market)
        chain = ChainClient([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID, options)
    }

    /// Those by which separate challengers make themselves known.
    package var methods: [RPCMethod] { node.chain.rules.hasCourt ? [announcements.method(of: node)] : [] }

    /// No check on a chain where the market is not deployed.
    package func checks(_ context: RPCContext) async -> [HealthCheck] {
        do {
            guard try context.account(market.address, at: context.chain.headHeight) != nil else { return [] }
            let coverage = try await coverage(context)
            if case .otherRanger = coverage { return [coverage.check(open: [])] }
            let open = try await market.latest(Self.tasksMax, on: chain).filter {
                $0.state == .waiting || $0.state == .claimed
            }
            let others: [TaskCoverage.Challenger] = try announcements.running.map {
                TaskCoverage.Challenger(balance: try balance(of: $0.account, in: context), tasks: $0.tasks)
            }
            return [coverage.check(open: open.map { ($0.id, $0.deposit) }, besides: others)]
        } catch {
            return [
                HealthCheck(
                    TaskCoverage.checkName,
                    inconclusive:
                        "cannot read the task market: \((error as? RPCError)?.message ?? error.readableDescription)")
            ]
        }
    }

    private func balance(of account: Address, in context: RPCContext) throws -> UInt256 {
        try context.account(account, at: context.chain.headHeight)?.balance ?? 0
    }

    private func coverage(_ context: RPCContext) async throws -> TaskCoverage {
        // The launcher gives all nodes of a network the same setting.
        guard node.settings.rangersChallenge != .never else { return .none }
        guard node.settings.role != .ranger else {
            let account = try RangerChallenger.account(of: node.key).address
            return .thisRanger(name: node.settings.name, balance: try balance(of: account, in: context))
        }
        guard let nodes = await context.network?.nodes() else { return .otherRanger }
        return nodes.contains { $0.role == "ranger" && $0.process == "running" } ? .otherRanger : .none
    }
}
