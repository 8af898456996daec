public import Primitives

/// GoQuorum's treatment of a call without value: the transfer is skipped, so the recipient is not touched (EIP-161) and
/// an empty account can remain in the state.
public struct SkippedTransfers: Hashable, Sendable {
    /// Whether a call restores an empty precompile account that an earlier transaction of the same block removed.
    ///
    /// go-ethereum 1.9 and 1.10 do not mark a re-created account as dirty. The transfer hides that; without it the
    /// account escapes removal and is written with the block.
    public var restoresRemovedPrecompiles: Bool
    /// A precompile of the client that does nothing to the public state, but has an account like the others.
    public var extraPrecompile: Address?

    public init(restoresRemovedPrecompiles: Bool) {
        self.restoresRemovedPrecompiles = restoresRemovedPrecompiles
    }
}

extension CallStack {
    /// Takes the place of the transfer in a call without value.
    @inline(never)
    func skipTransfer(
        to callee: Callee, _ overlay: inout Overlay, in environment: borrowing Environment, _ rules: SkippedTransfers
    ) {
        let entry = overlay.accounts[callee.account]
        let isPrecompile = environment.precompile(at: callee.address) != nil || callee.address == rules.extraPrecompile
        guard entry.current == nil, isPrecompile || overlay.keepsEmptyAccounts else {
            return overlay.access(callee.account)
        }
        if entry.wasRemoved, rules.restoresRemovedPrecompiles, fork >= .byzantium {
            overlay.createUntouched(callee.account)
        } else {
            overlay.credit(callee.account, 0)
        }
    }
}
