public import Crypto
public import Primitives

/// Who may sign for an account: Klaytn's account key (klaytn.md).
public enum KlaytnKey: Hashable, Sendable {
    /// Klaytn's Nil: in an update of roles, "leave this one".
    case unchanged
    /// The key after which the account is named. Each account begins with it.
    case legacy
    case publicKey(AccountPublicKey)
    /// Nobody, for ever.
    case fail
    case multisig(threshold: UInt64, [Weighted])
    /// By `Role`. Where the list ends early, the first serves.
    case roles([KlaytnKey])

    public struct Weighted: Hashable, Sendable {
        public let weight: UInt64
        public let key: AccountPublicKey

        public init(weight: UInt64, key: AccountPublicKey) { (self.weight, self.key) = (weight, key) }
    }

    /// What a signature is for.
    public enum Role: Int, CaseIterable, Sendable {
        case transaction, accountUpdate, feePayer
    }

    /// The most keys of a multisig, and so the most signatures of one party.
    public static let keysMax = 10

    /// `keyType` in JSON, and the first byte of the encoding.
    public var typeNumber: UInt8 {
        switch self {
        case .unchanged: 0
        case .legacy: 1
        case .publicKey: 2
        case .fail: 3
        case .multisig: 4
        case .roles: 5
        }
    }

    /// All that it names, in their order.
    public var publicKeys: [AccountPublicKey] {
        switch self {
        case .unchanged, .legacy, .fail: []
        case .publicKey(let key): [key]
        case .multisig(_, let keys): keys.map(\.key)
        case .roles(let keys): keys.flatMap(\.publicKeys)
        }
    }

    /// The key that signs in a role.
    public subscript(role: Role) -> KlaytnKey {
        guard case .roles(let keys) = self else { return self }
        return role.rawValue < keys.count ? keys[role.rawValue] : keys.first ?? .fail
    }

    /// Whether these signatures together speak for `account`, which has this key.
    public func accepts(_ signers: [AccountSigner], of account: Address, as role: Role) -> Bool {
        switch self[role] {
        case .legacy: return signers.count == 1 && signers[0].address == account
        case .publicKey(let key): return signers.count == 1 && signers[0].key == key
        case .multisig(let threshold, let keys):
            let isKnown = signers.allSatisfy { signer in keys.contains { $0.key == signer.key } }
            // By keys, not by signatures: who signs twice counts once.
            let signing = keys.filter { member in signers.contains { $0.key == member.key } }
            return isKnown && signers.count <= keys.count && signing.weight >= UInt256(threshold)
        case .unchanged, .fail, .roles: return false
        }
    }

    // MARK: Updates

    /// Checks what holds of the key in an update, whatever the account had before.
    public func check() throws(KlaytnKeyError) {
        switch self {
        case .unchanged: throw .nothingToKeep
        case .legacy, .fail: break
        case .publicKey(let key): guard key.point != nil else { throw .notOnCurve(key) }
        case .multisig(let threshold, let keys):
            guard (1...Self.keysMax).contains(keys.count) else { throw .keyCount(keys.count) }
            guard Set(publicKeys).count == keys.count else { throw .duplicateKey }
            guard keys.allSatisfy({ $0.weight > 0 }) else { throw .zeroWeight }
            guard threshold > 0, UInt256(threshold) <= keys.weight else { throw .threshold(threshold, of: keys.weight) }
            for key in publicKeys { try KlaytnKey.publicKey(key).check() }
        case .roles(let keys):
            guard (1...Role.allCases.count).contains(keys.count) else { throw .roleCount(keys.count) }
            for key in keys where key != .unchanged {
                if case .roles = key { throw .nestedRoles }
                try key.check()
            }
        }
    }

    /// The key after an update to `new`, which has passed `check`. Roles that an update of roles leaves out stay.
    public func updated(to new: KlaytnKey) throws(KlaytnKeyError) -> KlaytnKey {
        guard self != .fail else { throw .failIsFinal }
        guard case .roles(let changes) = new else { return new }
        var keys: [KlaytnKey] = if case .roles(let old) = self { old } else { [] }
        for (index, change) in changes.enumerated() {
            if index == keys.count {
                guard change != .unchanged else { throw .nothingToKeep }
                keys.append(change)
            } else if change != .unchanged {
                keys[index] = try keys[index].updated(to: change)
            }
        }
        return .roles(keys)
    }

    /// The same key without the roles that `update` leaves out.
    package func limited(toRolesOf update: KlaytnKey) -> KlaytnKey {
        guard case .roles(let keys) = self, case .roles(let named) = update else { return self }
        return .roles(Array(keys.prefix(named.count)))
    }
}

extension [KlaytnKey.Weighted] {
    fileprivate var weight: UInt256 { reduce(0) { $0 + UInt256($1.weight) } }
}

/// Why an account cannot be given a key.
public enum KlaytnKeyError: Error, Hashable, Sendable, CustomStringConvertible {
    case notOnCurve(AccountPublicKey)
    case keyCount(Int)
    case duplicateKey
    case zeroWeight
    case threshold(UInt64, of: UInt256)
    case roleCount(Int)
    case nestedRoles
    case nothingToKeep
    case failIsFinal

    public var description: String {
        switch self {
        case .keyCount(let count): "a multisig of \(count.counted("key")); it must have 1 to \(KlaytnKey.keysMax)"
        case .duplicateKey: "a multisig that lists the same key twice"
        case .nestedRoles: "a role-based key nested in another"
        case .nothingToKeep: "a nil key for a role that the account does not have"
        case .failIsFinal: "a replacement for a fail key, which is permanent"
        case .notOnCurve, .zeroWeight, .threshold, .roleCount: revertText
        }
    }

    /// The text inside revert reasons of native contracts. It is part of the chain rules and must not change.
    public var revertText: String {
        switch self {
        case .notOnCurve(let key): "the public key \(key.compressed.hex), which is not on the curve"
        case .keyCount(let count): "a multisig of \(count) keys; it takes 1 to \(KlaytnKey.keysMax)"
        case .duplicateKey: "a multisig that has one key twice"
        case .zeroWeight: "a multisig with a key of weight 0"
        case .threshold(let threshold, let weight): "a threshold of \(threshold); its keys allow 1 to \(weight)"
        case .roleCount(let count): "\(count) roles; there are 1 to \(KlaytnKey.Role.allCases.count)"
        case .nestedRoles: "a role that has roles itself"
        case .nothingToKeep: "a nil key where the account has no such role to keep"
        case .failIsFinal: "another key in the place of a fail key"
        }
    }
}
