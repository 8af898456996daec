package import Chain
package import EVM
package import Primitives
import Validation

extension CallTracer.Call {
    /// The accounts whose nonce, balance or code a transaction has changed, apart from its fee, in ascending order. This
    /// is its outermost call.
    ///
    /// - Returns: With each contract that it has created, the creator.
    package func changedAccounts(by transaction: Transaction) -> [(address: Address, creator: Address?)] {
        var changes: CallChanges = .init()
        changes.add(self)
        var changed: Set<Address> = changes.others.union(changes.creators.keys).union(changes.creators.values)
        changed.formUnion(changes.gains.lazy.filter { !$0.value.isZero }.map(\.key))
        changed.formUnion(transaction.content.authorizations.compactMap { $0.recoverAuthority() })
        return changed.sorted().map { ($0, changes.creators[$0]) }
    }
}

private struct CallChanges {
    /// Modulo 2²⁵⁶.
    var gains: [Address: UInt256] = [:]
    var creators: [Address: Address] = [:]
    var others: Set<Address> = []

    mutating func add(_ call: CallTracer.Call) {
        guard call.status == .success else {
            // A creation that fails still uses a nonce.
            if call.isCreation { others.insert(call.from) }
            return
        }
        if call.isCreation { creators[call.to] = call.from }
        if call.kind != .delegateCall, call.kind != .callCode {
            gains[call.from] = gains[call.from, default: 0] &- call.value
            gains[call.to] = gains[call.to, default: 0] &+ call.value
        }
        for inner in call.calls { add(inner) }
    }
}
