import Chain
import ChainClient
import EthRPC
import Health
import Node
import Primitives
import Validation

extension Coordinator {
    /// The health check for work that waits for blocks under automine or manual mining.
    func miningChecks(_ context: RPCContext) async -> [HealthCheck] {
        guard var waits = await host.blockWaits() else { return [] }
        let head: Height = context.chain.headHeight
        if let height = await context.cheatCodes.overrides?.nextFaultHeight(), height > head {
            waits.append(BlockWait(subject: "injection", "the fault at block \(height)", blocks: height - head))
        }
        do {
            for find in extensions.compactMap(\.blockWaits) { waits += try await find(context) }
        } catch {
            return [HealthCheck("mining", inconclusive: error.readableDescription)]
        }
        return HealthCheck.mining(for: waits)
    }
}

extension Host {
    /// Nil if blocks come by the clock, or mining would not help.
    fileprivate func blockWaits() -> [BlockWait]? {
        guard node.clock.rhythm.waits, node.standstill == nil else { return nil }
        let subject: String = HealthFinding.subject(chain: board.chain.rules.chainID)
        let isPending: Bool = node.clock.rhythm == .byHand && node.hasMinableTransaction
        return [
            BlockWait(subject: subject, "a pending transaction", blocks: isPending ? 1 : 0),
            BlockWait(subject: "drill", "its next step", blocks: staking?.drillBlocks(after: node.tail.height) ?? 0),
        ]
    }
}
