public import Primitives

/// The gas that the transactions of a block have used so far.
///
/// From Amsterdam on, execution and new state each have the whole gas limit (EIP-8037), and refunds do not make room
/// for more transactions (EIP-7778). Before, all gas is execution, after refunds.
public struct BlockGas: Hashable, Sendable {
    private var execution: Gas = 0
    private var state: Gas = 0
    /// What the senders have paid for: the cumulative gas of the last receipt.
    public private(set) var paid: Gas = 0

    public init() {}

    /// The header's `gasUsed`.
    public var used: Gas { max(execution, state) }

    public mutating func add(_ outcome: TransactionOutcome) {
        // The sums overflow only where somebody is exempt from gas limits.
        execution = execution.addingSaturating(outcome.executionGasUsed)
        state = state.addingSaturating(outcome.stateGasUsed)
        paid = paid.addingSaturating(outcome.gasUsed)
    }

    public func executionLeft(of limit: Gas) -> Gas { limit - min(execution, limit) }

    public func stateLeft(of limit: Gas) -> Gas { limit - min(state, limit) }
}

extension Gas {
    func addingSaturating(_ other: Gas) -> Gas {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}
