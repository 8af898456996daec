public import Chain
public import EVM
public import Primitives
import Validation

/// A transaction that is offered to the pool, with what is known of its sender at the head.
public struct OfferedTransaction: Sendable, Hashable {
    public let sent: SentTransaction
    /// The sender's; nil: it does not exist yet.
    public var account: Account?
    /// Whether the sender's code is more than the name of other code: then it may send nothing (EIP-3607, EIP-7702).
    public var isFromContract: Bool
    /// Who signed its authorizations (EIP-7702), as far as they recover.
    public var authorities: [Address]
    /// Where the sender lives, if this shard cannot include the transaction.
    public var foreignHome: DirectoryEntry?
    /// The sender's.
    var key: StoredKey = .legacy
    /// Fee payer and recipient of a transaction of Klaytn, unless they are its sender.
    var others: [Address: PartyState] = [:]

    public init(
        _ sent: SentTransaction, account: Account?, isFromContract: Bool = false, authorities: [Address] = []
    ) {
        self.sent = sent
        self.account = account
        self.isFromContract = isFromContract
        self.authorities = authorities
    }

    /// Looks up what the pool has to know beside the sender's account on a chain with Klaytn's transactions.
    public mutating func readParties<Failure: Error>(
        account: (Address) throws(Failure) -> Account?, storage: (Address, UInt256) throws(Failure) -> UInt256
    ) throws(Failure) {
        key = try StoredKey(of: sent.sender) { (slot) throws(Failure) in try storage(SystemAddress.accountKeys, slot) }
        for other in sent.otherParties {
            let key = try StoredKey(of: other) { (slot) throws(Failure) in try storage(SystemAddress.accountKeys, slot)
            }
            others[other] = PartyState(try account(other), key: key)
        }
    }

    /// The same after pending overrides.
    func overridden(by state: OverriddenState) -> OfferedTransaction {
        guard !state.isEmpty else { return self }
        var entry = self
        entry.account = state.poolAccount(sent.sender, before: account)
        if let code = entry.account.flatMap({ state.code($0.codeHash) }) {
            entry.isFromContract = !code.isEmpty && !isDelegation(code) && !sent.transaction.claimsSender
        }
        for (address, other) in others {
            entry.others[address]?.account = state.poolAccount(address, before: other.account)
        }
        for slot in state.slots(of: SystemAddress.accountKeys) {
            guard let owner = StoredKey.owner(of: slot), let word = state.storage(SystemAddress.accountKeys, slot)
            else { continue }
            if owner == sent.sender { entry.key.note(word, in: slot) }
            entry.others[owner]?.key.note(word, in: slot)
        }
        return entry
    }

    /// Whether the sender has lent its name to other code (EIP-7702): others can spend what it has.
    var isFromDelegated: Bool { !isFromContract && account?.hasCode == true }
}

extension OverriddenState {
    /// The pool does not know the storage of accounts. It matters only where a contract loses both code and nonce.
    func poolAccount(_ address: Address, before: Account?) -> Account? {
        account(address, before: before) { false }
    }
}

/// What holds while a transaction is taken in.
public struct PoolConditions: Sendable, Hashable {
    /// Of a block.
    public var gasLimit: Gas
    /// Of the next block, in peb per gas.
    public var baseFee: UInt256
    /// Time since the node's start.
    public var now: Duration
    /// Whether a client handed it to this very node.
    public var isLocal: Bool
    /// Whether that was before the node was started, or went back.
    public var isRecalled: Bool
    /// Whether a peer sent it only as a copy, which this node does not relay.
    var isCopy = false
    /// Whether `PoolLimits.tipMin` does not apply, because a cheat code has set the base fee to zero.
    var waivesTip = false

    public init(gasLimit: Gas, baseFee: UInt256, now: Duration = .zero, isLocal: Bool = false, isRecalled: Bool = false)
    {
        self.gasLimit = gasLimit
        self.baseFee = baseFee
        self.now = now
        self.isLocal = isLocal
        self.isRecalled = isRecalled
    }
}
