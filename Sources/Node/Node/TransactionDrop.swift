public import Primitives

/// An entry of the log of cheat codes that keeps a transaction out of pools and blocks. No block carries it.
public struct TransactionDrop: Hashable, Sendable {
    /// Ordered like `Override.id`. The transactions of one call share it.
    public let id: UInt64
    public let transaction: Hash32
    /// Whether the drop has ended, because a client has sent the transaction again or a block has included it first.
    public let isLifted: Bool

    /// A node remembers this many, which is twice the default size of a pool. Beyond that, it forgets the oldest calls.
    package static let rememberedMax: Int = 65_536

    package init(id: UInt64, transaction: Hash32, isLifted: Bool = false) {
        self.id = id
        self.transaction = transaction
        self.isLifted = isLifted
    }

    /// It keeps the id, so a client without the token can end a drop, but cannot prevent a later one.
    var lifted: TransactionDrop { TransactionDrop(id: id, transaction: transaction, isLifted: true) }

    func supersedes(_ other: TransactionDrop) -> Bool { id == other.id ? isLifted && !other.isLifted : id > other.id }
}

extension TransactionDrop: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(id)
            list.append(transaction)
            list.append(isLifted)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        id = try list.uint64()
        transaction = try list.hash()
        isLifted = try list.bool()
        try list.finish()
    }
}
