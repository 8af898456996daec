package import Primitives
package import RPCServer
import Synchronization
import ToolProfiles

/// Keeps the impersonated accounts where all nodes of a network find them. A nil account stands for all accounts.
package protocol ImpersonationStore: Sendable {
    /// Nil unless it has been set.
    func value(for account: Address?) -> Bool?
    func set(_ value: Bool?, for account: Address?) throws(RPCError)
    /// The accounts that have a value, in any order.
    var accounts: [Address] { get throws(RPCError) }
}

/// The accounts that clients may send from without a key.
package struct Impersonation: Sendable {
    private static let accountsMax: Int = 4_096
    private let store: any ImpersonationStore
    private let isAutomatic: Bool

    init(_ settings: CheatCodeSettings) {
        (store, isAutomatic) = (settings.impersonation ?? OwnImpersonations(), settings.autoImpersonate)
    }

    package func begin(_ address: Address) throws(RPCError) {
        guard try store.accounts.count < Self.accountsMax else {
            throw .server("too many impersonated accounts: the limit is \(Self.accountsMax.grouped)")
        }
        try store.set(true, for: address)
    }

    /// Returns whether the account was impersonated.
    package func end(_ address: Address) throws(RPCError) -> Bool {
        guard store.value(for: address) != nil else { return false }
        try store.set(nil, for: address)
        return true
    }

    /// The accounts that are impersonated by name, in ascending order.
    package func accounts() throws(RPCError) -> [Address] { try store.accounts.sorted() }

    package func setAll(_ areAll: Bool) throws(RPCError) { try store.set(areAll, for: nil) }

    package func holds(_ address: Address) -> Bool { store.value(for: address) ?? store.value(for: nil) ?? isAutomatic }
}

private final class OwnImpersonations: ImpersonationStore {
    private let values: Mutex<[Address?: Bool]> = Mutex([:])

    var accounts: [Address] { values.withLock { $0.keys.compactMap(\.self) } }
    func value(for account: Address?) -> Bool? { values.withLock { $0[account] } }
    func set(_ value: Bool?, for account: Address?) { values.withLock { $0[account] = value } }
}

extension RPCContext {
    /// The accounts that `eth_accounts` lists after the development accounts.
    func listedImpersonations(_ arguments: Arguments) throws(RPCError) -> [Address] {
        guard tool(arguments).listsImpersonatedAccounts else { return [] }
        return Set(try impersonation.accounts()).subtracting(accounts.addresses).sorted()
    }
}
