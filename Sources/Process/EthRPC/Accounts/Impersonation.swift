package import Primitives
package import RPCServer
import Synchronization

/// The accounts that this node lets clients send from without a key.
package final class Impersonation: Sendable {
    private static let accountsMax = 4_096
    private let state = Mutex<(accounts: Set<Address>, areAll: Bool)>(([], false))

    package func begin(_ address: Address) throws(RPCError) {
        let isKept = state.withLock { state in
            guard state.accounts.count < Self.accountsMax else { return false }
            state.accounts.insert(address)
            return true
        }
        guard isKept else { throw .server("too many impersonated accounts: the limit is \(Self.accountsMax.grouped)") }
    }

    package func end(_ address: Address) -> Bool { state.withLock { $0.accounts.remove(address) != nil } }
    package func setAll(_ areAll: Bool) { state.withLock { $0.areAll = areAll } }
    package func holds(_ address: Address) -> Bool { state.withLock { $0.areAll || $0.accounts.contains(address) } }
}
