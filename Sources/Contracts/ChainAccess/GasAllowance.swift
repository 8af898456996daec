public import Chain
import EVM
public import Primitives

/// The gas limit of a transaction that is sent without an estimate.
///
/// From Amsterdam on, new accounts and slots cost several times as much as the rest of a typical transaction
/// (EIP-8037), so each such sender says how many it can create. Native contracts charge nothing extra for theirs.
public struct GasAllowance: Hashable, Sendable {
    /// The limit before Amsterdam. From then on it still covers the execution.
    public let execution: Gas
    private let state: Gas

    /// A transfer to an account without code that exists.
    public static let transfer: GasAllowance = GasAllowance(GasSchedule.transaction)
    /// The same to an account that may not exist.
    public static let funding: GasAllowance = GasAllowance(GasSchedule.transaction, newAccounts: 1)

    public init(_ execution: Gas, newAccounts: Gas = 0, newSlots: Gas = 0) {
        self.execution = execution
        state = newAccounts * AmsterdamGas.newAccount + newSlots * AmsterdamGas.newSlot
    }

    public func limit(under rules: ChainRules) -> Gas { limit(withStateGas: rules.hardfork >= .amsterdam) }

    /// For a sender that does not know the chain's rules.
    public func limit(after head: BlockSummary) -> Gas { limit(withStateGas: head.accessListHash != nil) }

    private func limit(withStateGas: Bool) -> Gas { withStateGas ? execution + state : execution }
}
