package import Primitives

/// One call's account of the gas that pays for new state (EIP-8037).
///
/// The part of a transaction's gas limit that execution may not use is its reservoir. New state is paid from the
/// reservoir first, and then from the call's own gas. A call hands the whole reservoir to its callee.
package struct StateGas: Hashable, Sendable, BitwiseCopyable {
    package private(set) var reservoir: Gas
    /// What the call's own gas has paid, because the reservoir was empty.
    package private(set) var spilled: Gas = 0
    /// What the reservoir is again if the call fails.
    private let reservoirAtStart: Gas

    package init(reservoir: Gas = 0) {
        self.reservoir = reservoir
        reservoirAtStart = reservoir
    }

    /// What has been charged since `earlier`, less what has been refunded.
    func charged(since earlier: StateGas) -> Int64 {
        Int64(truncatingIfNeeded: (earlier.reservoir &- reservoir) &+ (spilled &- earlier.spilled))
    }

    /// Pays `amount`. Returns false, and changes nothing, if the reservoir and `gas` together are too little.
    package mutating func charge(_ amount: Gas, orFrom gas: inout Int64) -> Bool {
        let covered: Gas = min(amount, reservoir)
        let rest: Gas = amount - covered
        guard gas >= Int64(rest) else { return false }
        reservoir -= covered
        spilled += rest
        gas -= Int64(rest)
        return true
    }

    /// Returns the price of state that is not created after all: to `gas` as far as that has paid.
    mutating func refund(_ amount: Gas, to gas: inout Int64) {
        let own: Gas = min(amount, spilled)
        spilled -= own
        gas += Int64(own)
        reservoir += amount - own
    }

    /// Undoes every charge and refund of a call that has failed.
    mutating func undo(returningTo gas: inout Int64) {
        gas += Int64(spilled)
        self = StateGas(reservoir: reservoirAtStart)
    }

    /// Continues after a callee has succeeded. What it has refunded into the reservoir first repays this call's gas.
    mutating func absorb(_ callee: StateGas, repaying gas: inout Int64) {
        spilled += callee.spilled
        reservoir = 0
        refund(callee.reservoir, to: &gas)
    }
}

/// What a caller keeps while its callee runs.
struct CallerStateGas: BitwiseCopyable {
    let stateGas: StateGas
    /// What it has paid for the callee's account, which it gets back if the callee fails.
    let accountCharge: Gas
}

extension CallStack {
    /// Starts the state gas of a call or a creation that is about to be opened. `settle` ends it.
    mutating func lendStateGas(accountCharge: Gas) {
        callersStateGas.append(CallerStateGas(stateGas: stateGas, accountCharge: accountCharge))
        stateGas = StateGas(reservoir: stateGas.reservoir)
    }

    /// Ends the state gas of the call that has just ended.
    ///
    /// - Returns: The gas that a revert gives back to that call.
    @inline(never)
    mutating func settleStateGas(_ status: Outcome.Status) -> Int64 {
        var returned: Int64 = 0
        if status != .success { stateGas.undo(returningTo: &returned) }
        if !frames.isEmpty {
            let caller: CallerStateGas = callersStateGas.removeLast()
            let callee: StateGas = stateGas
            var gas: Int64 = frames[frames.count - 1].gas
            stateGas = caller.stateGas
            if status == .success {
                stateGas.absorb(callee, repaying: &gas)
            } else {
                stateGas.refund(caller.accountCharge, to: &gas)
            }
            frames[frames.count - 1].gas = gas
        }
        // A halt consumes the returned gas with the rest.
        return status == .reverted ? returned : 0
    }
}
