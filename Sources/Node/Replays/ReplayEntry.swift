public import Chain
public import Primitives

/// One row of a node's replay queue: a transaction or a cheat code that a rollback has discarded (README.md).
public struct ReplayEntry: Hashable, Sendable {
    public enum State: String, Hashable, Sendable {
        /// It has not had its turn yet, or is in the next block.
        case waiting
        /// It could not run at its turn, and is tried again after all others.
        case deferred
        /// It was in the pool at the rollback, and returns there after the discarded ones, on which it may depend.
        case pending
        case included
        case dropped

        /// Whether a block that has the entry changes its state.
        public var isOpen: Bool { self != .included && self != .dropped }
    }

    /// What the discarded chain showed about a transaction.
    public struct Traits: OptionSet, Hashable, Sendable {
        public let rawValue: UInt64

        public init(rawValue: UInt64) { self.rawValue = rawValue }

        /// Its recipient had code. Without that, it would succeed as a plain transfer, and its KLAY would be lost.
        public static let needsCode: Traits = .init(rawValue: 1)
        /// It is from an invalid block or a later one, and no client or peer had sent it to this node.
        public static let unrequested: Traits = .init(rawValue: 2)
        /// It could not pay the base fee of its own block, so the replay does not wait for that fee to fall.
        public static let underpriced: Traits = .init(rawValue: 4)
    }

    /// Its place in the queue. The store sets it.
    public var position: UInt64 = 0
    /// Entries of one group are replayed in one block. The groups of a queue have consecutive numbers.
    public var group: UInt64
    public var state: State
    public let isOverride: Bool
    /// The transaction's hash, or `Override.replayKey`.
    public let key: Hash32
    /// The transaction's envelope, or the override's RLP.
    public let content: Bytes
    public let traits: Traits
    /// Of the contract that the transaction has paid, if the node has executed it.
    public var codeHash: Hash32?

    public init(group: UInt64, state: State, isOverride: Bool, key: Hash32, content: Bytes, traits: Traits) {
        self.group = group
        self.state = state
        self.isOverride = isOverride
        self.key = key
        self.content = content
        self.traits = traits
    }

    public init(_ transaction: Transaction, group: UInt64, state: State = .waiting, traits: Traits = []) {
        self.init(
            group: group, state: state, isOverride: false, key: transaction.hash, content: transaction.envelope,
            traits: traits)
    }

    public init(_ override: Override, group: UInt64) {
        self.init(
            group: group, state: .waiting, isOverride: true, key: override.replayKey, content: override.rlp, traits: [])
    }
}

/// What a step of the replay has decided about the entry at a position.
public enum ReplayChange: Hashable, Sendable {
    case deferred(position: UInt64)
    case dropped(position: UInt64, reason: String)
    /// A pending transaction is back in the pool.
    case released(position: UInt64)
}

/// A node's durable queue. Appending a block to the chain settles the entries that it has, in the same write.
public protocol ReplayStore {
    associatedtype Failure: Error

    /// The first entries in this state, in order. It stops after the entry that reaches `bytesMax`.
    func entries(in state: ReplayEntry.State, countMax: Int, bytesMax: Int) throws(Failure) -> [ReplayEntry]

    func lastEntry(in state: ReplayEntry.State) throws(Failure) -> ReplayEntry?
}

extension Override {
    /// A block applies each id once, so the id identifies the entry.
    var replayKey: Hash32 { Hash32(0, 0, 0, id) }
}

extension Block {
    /// The keys of the entries that this block settles.
    public var replayKeys: [Hash32] { self.extension.cheats.overrides.map(\.replayKey) + transactions.map(\.hash) }
}
