internal import Chain
internal import Primitives

/// Enough of a stored block to decide whether to read all of it. It is not checked against a hash, so it is never served.
struct BlockOutline {
    let height: Height
    let hasTransactions: Bool
    let `extension`: BlockExtension
}

extension BlockOutline {
    /// - Parameter encoded: The RLP of a `CertifiedBlock`.
    init(at height: Height, certified encoded: Bytes) throws(RLPError) {
        var decoder: RLPDecoder = .init(encoded)
        var certified: RLPDecoder = try decoder.list()
        var block: RLPDecoder = try certified.list()
        try block.skip()
        let isEmpty: Bool = try block.list().isAtEnd
        // Ommers and withdrawals.
        for _ in 0..<2 { try block.skip() }
        self.init(height: height, hasTransactions: !isEmpty, extension: try BlockExtension(from: &block))
    }
}
