package import ChainAccess
package import JSON
package import Primitives

/// Which block a caller means.
package enum BlockReference: Equatable, Sendable {
    /// latest, safe and finalized are one: a sealed block is final.
    case latest
    case pending
    case height(Height)
    case hash(Hash32)

    fileprivate var json: JSONValue {
        switch self {
        case .latest: "latest"
        case .pending: "pending"
        case .height(let height): .quantity(height)
        case .hash(let hash): .string(hash.hex)
        }
    }
}

extension BlockID {
    /// The block as an argument of a method.
    package var reference: BlockReference {
        switch self {
        case .latest: .latest
        case .pending: .pending
        case .height(let height): .height(height)
        }
    }
}

extension JSONFormat<BlockReference> {
    package static let block: JSONFormat<BlockReference> = .init(.block, read: blockNumberArgument) { $0.json }

    package static let blockOrHash: JSONFormat<BlockReference> = .init(.blockOrHash, read: blockReferenceArgument) {
        $0.json
    }

    package static let looseBlock: JSONFormat<BlockReference> = .init(.looseBlock, read: looseBlockArgument) { $0.json }
}

package func blockNumberArgument(_ value: JSONValue) throws(JSONMismatch) -> BlockReference {
    switch value {
    case .string("latest"), .string("safe"), .string("finalized"): .latest
    case .string("pending"): .pending
    case .string("earliest"): .height(0)
    default: .height(try quantityArgument(value))
    }
}

package func blockReferenceArgument(_ value: JSONValue) throws(JSONMismatch) -> BlockReference {
    if let text = value.string {
        return text.utf8.count == 66 ? .hash(try hashArgument(value)) : try blockNumberArgument(value)
    }
    guard let object = value.object else { throw JSONMismatch("expected a block, found \(value.kind)") }
    switch (object["blockNumber"], object["blockHash"]) {
    case (.some(let number), nil): return try blockNumberArgument(number)
    case (nil, .some(let hash)):
        if let canonical = object["requireCanonical"], canonical.bool == nil {
            throw JSONMismatch("requireCanonical must be true or false")
        }
        return .hash(try hashArgument(hash))
    case (.some, .some): throw JSONMismatch("cannot specify both BlockHash and BlockNumber, choose one or the other")
    case (nil, nil): throw JSONMismatch("a block object needs blockNumber or blockHash")
    }
}

package func looseBlockArgument(_ value: JSONValue) throws(JSONMismatch) -> BlockReference {
    guard case .number = value else { return try blockReferenceArgument(value) }
    return .height(Height(try countArgument(value)))
}
