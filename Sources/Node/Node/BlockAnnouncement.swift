public import Chain
public import Primitives

/// A commit certificate without its seals. It proves nothing, and tells the receiver whether it needs the seals.
public struct BlockAnnouncement: Sendable, Hashable {
    public let height: Height
    public let round: UInt64
    public let block: Hash32

    /// A certificate with no more seals is sent whole. It is hardly larger than an announcement and a request for it.
    static let inlineSealsMax: Int = 4

    public init(_ certificate: CommitCertificate) {
        (height, round, block) = (certificate.height, certificate.round, certificate.block)
    }
}

extension BlockAnnouncement: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(height)
            list.append(round)
            list.append(block)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        (height, round, block) = try (list.uint64(), list.uint64(), list.hash())
        try list.finish()
    }
}

extension Message {
    /// The block that the sender says is sealed, with or without the seals.
    package var announcement: BlockAnnouncement? {
        switch self {
        case .sealed(let certificate): BlockAnnouncement(certificate)
        case .announced(let announcement): announcement
        default: nil
        }
    }
}
