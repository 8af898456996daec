public import Chain
public import Crypto
public import EVM
public import Primitives

/// What the state says of an account that a transaction names, on a chain with Klaytn's transactions.
public struct PartyState: Hashable, Sendable {
    /// Nil where there is none.
    public var account: Account?
    public var key: StoredKey

    public init(_ account: Account? = nil, key: StoredKey = .legacy) { (self.account, self.key) = (account, key) }

    /// In peb.
    public var balance: UInt256 { account?.balance ?? 0 }
}

/// Why those that a transaction names do not allow it. The texts are Kaia's where libraries look for them.
public enum PartyBreach: Error, Hashable, Sendable, CustomStringConvertible {
    /// A transaction of Ethereum from an account that has changed its key.
    case keyIsNotLegacy(Address)
    /// With the account's key for that role, and who has signed instead.
    case wrongSigners(TransactionParty, Address, KlaytnKey, [AccountSigner])
    case recipientHasCode(Address)
    case recipientHasNoCode(Address)
    case senderHasCode(Address)
    case update(KlaytnKeyError)

    static let validKey = "a valid new account key"

    public var description: String {
        switch self {
        case .keyIsNotLegacy(let sender):
            "a legacy transaction must be with a legacy account key: \(sender) has changed its key and can only send "
                + "Klaytn transaction types"
        case .wrongSigners(let party, _, _, _):
            "invalid \(party.rawValue): expected \(terms.expected), found \(terms.found)"
        case .recipientHasCode(let to):
            "recipient must be an EOA without code: use a smart contract execution for \(to)"
        case .recipientHasNoCode(let to): "not a program account: \(to) has no code, so use a value transfer"
        case .senderHasCode(let sender): "sender must be an EOA without code: \(sender) cannot change its key"
        case .update(let error): TransactionError.accountKey(error).description
        }
    }

    /// As a block breaks it.
    var terms: (rule: BlockRule, expected: String, found: String) {
        switch self {
        case .keyIsNotLegacy(let sender):
            (.senderKey, "a signature by the current key of \(sender)", "one by its original key")
        case .wrongSigners(let party, let account, let key, let signers):
            (
                party == .sender ? .senderKey : .feePayerKey, key.demand(of: account),
                "\(signers.count == 1 ? "one" : "\(signers.count)") by "
                    + signers.map { $0.name(beside: key, of: account) }.joined(separator: ", ")
            )
        case .recipientHasCode(let to): (.recipient, "a recipient without code", "code at \(to)")
        case .recipientHasNoCode(let to): (.recipient, "a recipient with code", "none at \(to)")
        case .senderHasCode(let sender): (.accountKey, "an update of an account without code", "code at \(sender)")
        case .update(let error): (.accountKey, Self.validKey, "\(error)")
        }
    }
}

extension AccountSigner {
    /// In the terms in which `demand` speaks of that key.
    fileprivate func name(beside wanted: KlaytnKey, of account: Address) -> String {
        wanted == .legacy ? address.hex : address == account ? "its original key" : key.compressed.hex
    }
}

extension KlaytnKey {
    /// What it takes to speak for an account that has this key in a role.
    fileprivate func demand(of account: Address) -> String {
        switch self {
        case .legacy: "one signature by \(account)"
        case .publicKey(let key): "one signature by \(key.compressed.hex), the current key of \(account)"
        case .multisig(let threshold, let keys):
            "signatures of total weight \(threshold) from the \(keys.count.counted("key")) of \(account) for this "
                + "role, and no others"
        case .fail, .unchanged, .roles: "no signature, since \(account) has a fail key for this role"
        }
    }
}

/// What Klaytn's rules ask of a state: blocks answer from theirs, the pool from what it keeps of the head.
public protocol PartyReader: ~Copyable {
    associatedtype Failure: Error

    mutating func key(of account: Address) throws(Failure) -> StoredKey
    mutating func hasCode(_ account: Address) throws(Failure) -> Bool
}

extension PartyReader where Self: ~Copyable {
    /// The first of the rules about keys and recipients that a transaction breaks; nil where none. Nothing is read behind
    /// it, so its proof holds no more of the state than it must.
    public mutating func breach(by transaction: Transaction, from sender: Address) throws(Failure) -> PartyBreach? {
        let stored = try key(of: sender)
        guard let klaytn = transaction.klaytn else {
            return stored.isLegacy || transaction.claimedSender != nil ? nil : .keyIsNotLegacy(sender)
        }
        // Signatures that give no key were refused without any state. Here they are nobody's.
        let (fields, signers, own) = (klaytn.fields, try? klaytn.signersBesidesClaims(), stored.key)
        guard let signers, fields.claims(.sender) || own.accepts(signers.sender, of: sender, as: fields.senderRole)
        else {
            return .wrongSigners(.sender, sender, own[fields.senderRole], signers?.sender ?? [])
        }
        if let payer = fields.feePayer, !fields.claims(.feePayer) {
            let key = try key(of: payer).key
            guard key.accepts(signers.feePayer, of: payer, as: .feePayer) else {
                return .wrongSigners(.feePayer, payer, key[.feePayer], signers.feePayer)
            }
        }
        let recipient = fields.to ?? sender
        switch fields.type.purpose {
        case .valueTransfer, .valueTransferMemo: return try hasCode(recipient) ? .recipientHasCode(recipient) : nil
        case .smartContractExecution: return try hasCode(recipient) ? nil : .recipientHasNoCode(recipient)
        case .accountUpdate:
            guard try !hasCode(sender) else { return .senderHasCode(sender) }
            do throws(KlaytnKeyError) { _ = try own.updated(to: fields.key) } catch { return .update(error) }
            return nil
        case .smartContractDeploy, .cancel, .chainDataAnchoring: return nil
        }
    }
}

/// Neither question enters the block's access list: a transfer lists no more than it does on any other chain.
extension Journal: PartyReader {
    public mutating func key(of account: Address) throws(State.Failure) -> StoredKey {
        try StoredKey(of: account) { (slot) throws(State.Failure) in try peek(SystemAddress.accountKeys, slot) }
    }

    public mutating func hasCode(_ account: Address) throws(State.Failure) -> Bool {
        try peek(account)?.hasCode == true
    }
}

extension StoredKey {
    /// What it is after a transaction of its account: the same, unless that is an update which it allows.
    ///
    /// - Parameter removesRoles: Whether the chain has the `roleRemoval` amendment.
    public func after(_ transaction: Transaction, removesRoles: Bool) -> StoredKey {
        guard let fields = transaction.klaytn?.fields, fields.type.purpose == .accountUpdate,
            let new = try? key.updated(to: fields.key)
        else { return self }
        return StoredKey(removesRoles ? new.limited(toRolesOf: fields.key) : new)
    }
}
