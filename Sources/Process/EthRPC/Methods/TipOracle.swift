import Calls
import Chain
import EthereumChain
import Primitives
import RPCServer
import Synchronization

/// Suggests a tip from what the last blocks took, once for each head.
///
/// As geth does it: the three lowest tips of each of the last blocks, and of those the value at 60 %. On our own chains,
/// only a block that is over half full can raise it above the default: otherwise clients that follow the suggestion
/// would keep it at whatever one transaction has paid.
final class TipOracle: Sendable {
    /// Blocks that are looked at.
    static let blocks: UInt64 = 20
    /// The lowest tips that each block gives.
    static let tipsPerBlock = 3
    static let percentile = 60
    /// Tips below are no example: they are the proposer's own.
    static let ignoredBelow: UInt256 = 2

    private struct State {
        var head: Height?
        var rollbackCount = 0
        var suggestion: UInt256
        /// What each block in the window gives.
        var tips: [Height: [UInt256]] = [:]
    }

    /// Suggested where no block gives an example, in peb per gas.
    private let usualTip: UInt256
    private let state: Mutex<State>

    init(usualTip: UInt256) {
        self.usualTip = usualTip
        state = Mutex(State(suggestion: usualTip))
    }

    func suggestion(_ context: RPCContext) throws(RPCError) -> UInt256 {
        let (head, rollbackCount) = (context.chain.headHeight, context.chain.rollbacks.count)
        let known = state.withLock { state in
            if state.rollbackCount != rollbackCount {
                state = State(rollbackCount: rollbackCount, suggestion: usualTip)
            }
            return state.head == head ? state.suggestion : nil
        }
        if let known { return known }
        let oldest = head >= Self.blocks ? head - Self.blocks + 1 : 0
        var tips = state.withLock { $0.tips.filter { oldest...head ~= $0.key } }
        for height in oldest...head where tips[height] == nil {
            guard let block = try context.blocks.block(at: height) else { continue }
            var limit: UInt256 = .max
            if case .own = context.profile.rules, block.header.gasUsed <= block.header.gasLimit / 2 { limit = usualTip }
            tips[height] = Self.lowestTips(of: block).map { min($0, limit) }
        }
        let examples = tips.values.joined().sorted()
        let suggestion =
            examples.isEmpty ? usualTip : examples[(examples.count - 1) * Self.percentile / 100]
        let window = tips
        state.withLock { $0 = State(head: head, rollbackCount: rollbackCount, suggestion: suggestion, tips: window) }
        return suggestion
    }

    private static func lowestTips(of block: LoadedBlock) -> [UInt256] {
        var lowest: [UInt256] = []
        for transaction in block.block.transactions {
            let tip = transaction.tip(baseFee: block.header.baseFee)
            guard tip >= ignoredBelow else { continue }
            guard lowest.count == tipsPerBlock, let highest = lowest.last else {
                lowest.append(tip)
                lowest.sort()
                continue
            }
            if tip < highest {
                lowest[tipsPerBlock - 1] = tip
                lowest.sort()
            }
        }
        return lowest
    }
}
