import Chain
package import EVM
import Primitives

/// A transaction's gas from its limit to what it has used.
struct TransactionGas {
    private let limit: Gas
    private let floor: Gas
    private let fork: Fork
    /// What the message may spend.
    private var left: Int64
    /// The machine counts in 63 bits, which no code can use up: only a halt leaves nothing of them, and takes all.
    private let spare: Gas
    private let reservoirAtStart: Gas
    /// The state gas of the authorizations, which stays spent if the message fails.
    private var stateGas: StateGas
    /// Whether the authorizations cost more than there is.
    private(set) var isExhausted: Bool = false
    /// The accounts whose write, and whose delegation, has been paid for.
    private var paidWrites: Set<Address> = []
    private var paidDelegations: Set<Address> = []

    init(_ transaction: Transaction, from sender: Address, in context: TransactionContext) {
        limit = transaction.gasLimit
        fork = context.block.fork
        floor = transaction.floorGas(at: fork, from: sender)
        let executionMax: Gas = min(limit, context.policy.executionGasMax ?? .max)
        // The gas limit is below the intrinsic gas only where nobody asked for `.intrinsicGas`.
        let gas: Gas = executionMax - min(transaction.intrinsicGas(at: fork, from: sender), executionMax)
        left = Int64(clamping: gas)
        spare = gas - Gas(left)
        reservoirAtStart = limit - executionMax
        stateGas = StateGas(reservoir: reservoirAtStart)
        guard fork >= .amsterdam, !transaction.authorizations.isEmpty else { return }
        // The intrinsic gas covers these.
        paidWrites = [sender]
        if let recipient = transaction.to, !transaction.value.isZero { paidWrites.insert(recipient) }
    }

    /// Charges a valid authorization for what it changes, as Amsterdam does (EIP-2780, EIP-8037).
    ///
    /// - Parameter account: That of `authority` before the authorization.
    mutating func charge(_ authorization: Authorization, by authority: Address, _ account: Account?) {
        var state: Gas = account == nil ? AmsterdamGas.newAccount : 0
        if paidWrites.insert(authority).inserted { left -= AmsterdamGas.accountWrite }
        if account?.hasCode == true { paidDelegations.insert(authority) }
        if authorization.address != .zero, paidDelegations.insert(authority).inserted {
            state += AmsterdamGas.newDelegation
        }
        if !stateGas.charge(state, orFrom: &left) { isExhausted = true }
    }

    /// Gives `message` all that is left.
    func fund(_ message: inout CallMessage) {
        message.gas = Gas(max(0, left))
        message.stateGas = StateGas(reservoir: stateGas.reservoir)
        message.isOutOfGas = isExhausted
    }

    /// The fields of `TransactionOutcome`.
    struct Use {
        let paid: Gas
        let peak: Gas
        let execution: Gas
        let state: Gas
    }

    /// A fifth at most is given back of what was used (EIP-3529; half of it before); the floor holds after that
    /// (EIP-7623).
    func use(after outcome: Outcome, refund: Int64) -> Use {
        // If the message could not start, the authorizations are undone and cost no state gas.
        let reservoir: Gas = outcome.hasStarted ? outcome.stateGas.reservoir : reservoirAtStart
        let spilled: Gas = outcome.hasStarted ? stateGas.spilled + outcome.stateGas.spilled : 0
        let used: Gas = limit - reservoir - (outcome.gasLeft == 0 ? 0 : outcome.gasLeft + spare)
        let paid: Gas = bounded(used - min(used / fork.refundQuotient, Gas(max(0, refund))))
        guard fork >= .amsterdam else { return Use(paid: paid, peak: bounded(used), execution: paid, state: 0) }
        let state: Gas = reservoirAtStart + spilled - min(reservoir, reservoirAtStart + spilled)
        return Use(paid: paid, peak: bounded(used), execution: bounded(used - state), state: state)
    }

    private func bounded(_ gas: Gas) -> Gas { min(max(gas, floor), limit) }
}

extension Journal {
    /// Gives a call by the chain itself what Amsterdam adds: the state gas for 16 slots, and the warm accounts of a
    /// transaction.
    package mutating func prepare(systemCall message: inout CallMessage, in block: BlockEnvironment) {
        guard block.fork >= .amsterdam else { return }
        message.stateGas = StateGas(reservoir: 16 * AmsterdamGas.newSlot)
        warm(message.caller)
        warm(block.beneficiary)
    }
}
