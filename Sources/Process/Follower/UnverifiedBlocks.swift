public import Primitives

/// The blocks that an audit has passed although one of its checks was impossible.
public struct UnverifiedBlocks: Hashable, Sendable, CustomStringConvertible {
    private let first: Height
    private var last: Height
    private var count: UInt64 = 1
    /// Why the first one is unverified.
    private let reason: String

    init(at height: Height, _ reason: String) { (first, last, self.reason) = (height, height, reason) }

    mutating func add(_ height: Height) {
        if height > last { (last, count) = (height, count + 1) }
    }

    public var description: String {
        let blocks: String = count == 1 ? "block \(first)" : "\(count.counted("block")) from \(first) to \(last)"
        return "could not verify \(blocks): \(reason)."
    }
}

extension UnverifiedBlocks: RLPEncodable, RLPDecodable {
    private static let reasonBytesMax: Int = 4_096

    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            for number in [first, last, count] { list.append(number) }
            list.append(Bytes(reason.utf8.prefix(Self.reasonBytesMax)))
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        (first, last, count) = (try list.uint64(), try list.uint64(), try list.uint64())
        reason = String(decoding: try list.bytes(), as: UTF8.self)
        try list.finish()
    }
}
