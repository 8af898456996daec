package import JSON
public import Primitives

/// How many transactions wait for a block.
public struct PoolCount: Hashable, Sendable {
    /// Those that could run one after the other from their sender's next nonce on.
    public var pending: Int
    /// Those behind a gap of nonces.
    public var queued: Int

    public init(pending: Int, queued: Int) {
        (self.pending, self.queued) = (pending, queued)
    }
}

extension PoolCount: JSONDocument {
    package static let format: JSONFormat<Self> = .object("PoolCount", blank: Self(pending: 0, queued: 0)) { fields in
        fields.required("pending", \.pending, .quantity)
        fields.required("queued", \.queued, .quantity)
    }
}

/// Which pending transactions to drop.
public enum PoolSelection: Hashable, Sendable {
    case all
    case transaction(Hash32)
    /// A transaction, and those of its sender that follow it without a nonce gap.
    case sequence(from: Hash32)
    case sender(Address)
}

extension PoolSelection: JSONDocument {
    private static let hashKey: String = "hash"
    private static let sequenceKey: String = "firstHash"
    private static let senderKey: String = "from"

    package static let format: JSONFormat<Self> = .init(Parameter.Kind("object: hash, firstHash or from")) {
        json throws(JSONMismatch) in
        let object: JSONReader = try .init(json)
        if object.fields.isEmpty { return .all }
        if object.fields.members.count == 1 {
            if let hash = try object.optional(hashKey, .hashArgument) { return .transaction(hash) }
            if let hash = try object.optional(sequenceKey, .hashArgument) { return .sequence(from: hash) }
            if let sender = try object.optional(senderKey, .addressArgument) { return .sender(sender) }
        }
        throw JSONMismatch("expected {hash}, {firstHash}, {from} or {}")
    } write: { selection in
        switch selection {
        case .all: [:]
        case .transaction(let hash): [hashKey: .string(hash.hex)]
        case .sequence(let hash): [sequenceKey: .string(hash.hex)]
        case .sender(let sender): [senderKey: .string(sender.hex)]
        }
    }
}
