public import Blobs
public import Primitives

/// How nodes exchange the blobs of a transaction, which neither gossip nor blocks carry.
public enum SidecarMessage: Sendable, Hashable {
    case request(transaction: Hash32)
    case response(transaction: Hash32, BlobSidecar)
    /// The sender lacks the sidecar. Its retention limit has deleted sidecars of blocks up to this height.
    case absent(transaction: Hash32, expiredThrough: Height)
}

extension SidecarMessage: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            switch self {
            case .request(let transaction):
                list.append(UInt64(0))
                list.append(transaction)
            case .response(let transaction, let sidecar):
                list.append(UInt64(1))
                list.append(transaction)
                list.append(sidecar)
            case .absent(let transaction, let height):
                list.append(UInt64(2))
                list.append(transaction)
                list.append(height)
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        switch try list.uint64() {
        case 0: self = try .request(transaction: list.hash())
        case 1: self = try .response(transaction: list.hash(), BlobSidecar(from: &list))
        case 2: self = try .absent(transaction: list.hash(), expiredThrough: list.uint64())
        default: throw .invalidValue(at: list.position, "a sidecar message of an unknown kind")
        }
        try list.finish()
    }
}
