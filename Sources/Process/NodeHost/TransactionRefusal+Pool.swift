package import EthRPC
package import Node
import Primitives
import ToolProfiles

extension TransactionRefusal {
    /// With the pool's words, which are geth's.
    package init(pool refusal: PoolRefusal) {
        let cause: ErrorCause? =
            switch refusal {
            case .alreadyKnown: .alreadyKnown
            case .nonceTooLow(let expected, let found): .nonceTooLow(expected: expected, found: found)
            case .insufficientFunds(let balance, let need): .insufficientFunds(balance: balance, cost: need)
            case .overdraft(let balance, let waiting, let cost):
                .insufficientFunds(balance: balance, cost: waiting + min(cost, UInt256.max - waiting))
            case .replacementUnderpriced: .replacementUnderpriced
            case .exceedsBlockGasLimit(let limit): .aboveBlockGasLimit(limit: limit)
            case .missingSidecar: .invalidSidecar(refusal.description)
            default: nil
            }
        self.init(refusal.description, cause: cause)
    }
}
