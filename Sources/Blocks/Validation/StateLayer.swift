public import EVM
public import Primitives
public import Trie

/// Changes that no block has made, on top of one state, with the trie nodes that they have replaced. A further step
/// costs only what it changes itself.
public struct StateLayer: Sendable {
    /// Nil before the first step.
    public private(set) var stateRoot: Hash32?
    public private(set) var writes: StateWrites = StateWrites()
    /// By the owner of the trie, which is nil for the account trie.
    fileprivate var nodes: [Hash32?: [TriePath: Bytes]] = [:]

    public init() {}

    /// Adds a step.
    ///
    /// - Parameter settlement: What `ChangedLedger.settlement(of:)` has returned for `changes` on this layer.
    /// - Returns: The new state root.
    public mutating func add(_ changes: StateChanges, _ settlement: Settlement) -> Hash32 {
        writes.append(changes)
        for node in settlement.accountTrie.nodes { nodes[nil, default: [:]][node.path] = node.rlp }
        for trie in settlement.storageTries {
            for node in trie.update.nodes { nodes[trie.owner, default: [:]][node.path] = node.rlp }
        }
        stateRoot = settlement.stateRoot
        return settlement.stateRoot
    }

    /// Adds `later` as a step, and returns the new state root. `base` is the same state in every step.
    public mutating func add<Base: LedgerReader>(_ later: StateWrites, on base: Base) throws(Base.Failure) -> Hash32 {
        let changes: StateChanges = try later.changes(to: ChangedLedger(base, self))
        let settlement: Settlement = try ChangedLedger(base, self).settlement(of: changes)
        return add(changes, settlement)
    }
}

/// A state with a `StateLayer` on top. It knows only the code of the base.
public struct ChangedLedger<Base: LedgerReader>: LedgerReader {
    public typealias Failure = Base.Failure

    private let base: Base
    private let layer: StateLayer

    public init(_ base: Base, _ layer: StateLayer) { (self.base, self.layer) = (base, layer) }

    public var stateRoot: Hash32 { layer.stateRoot ?? base.stateRoot }

    public func account(_ address: Address) throws(Failure) -> Account? {
        if let written = layer.writes.accounts[address] { return written }
        return try base.account(address)
    }

    public func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        if let written = layer.writes.word(in: slot, of: address) { return written }
        return try base.storage(address, slot)
    }

    public func code(_ hash: Hash32) throws(Failure) -> Bytes { try base.code(hash) }

    public func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(Failure) -> Bytes {
        if let node = layer.nodes[owner]?[path] { return node }
        return try base.node(hash, at: path, in: owner)
    }

    /// The tries after `changes`, which come from `StateWrites.changes(to:)`.
    public func settlement(of changes: StateChanges) throws(Failure) -> Settlement {
        try settle(changes, on: self, clearing: Set(changes.destroyed))
    }
}
