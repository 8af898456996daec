public import Chain
public import Primitives

/// Headers from the chain at the top down to one below others, each final by the state of the one before it.
public struct HeaderLine: Hashable, Sendable {
    /// Its seals are all that somebody far below has to check.
    public var top: CertifiedHeader
    public var below: [Header]

    public init(top: CertifiedHeader, below: [Header]) { (self.top, self.below) = (top, below) }
}

extension HeaderLine: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(top)
            list.append(list: below)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        self.init(
            top: try CertifiedHeader(from: &list), below: try list.array(of: Header.self, max: ParentTerms.lineMax))
        try list.finish()
    }
}
