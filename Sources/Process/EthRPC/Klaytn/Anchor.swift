package import JSON
package import Primitives

/// What a service chain of Klaytn says of itself in a transaction of the type ChainDataAnchoring. Nobody checks it.
package enum Anchor {
    /// Five hashes and the block's number; in the newer form also how many blocks and transactions it stands for.
    case block(hashes: [Hash32], numbers: [UInt64])
    case json(JSONValue)

    fileprivate static let hashNames: [String] = [
        "blockHash", "transactionsRoot", "parentHash", "receiptsRoot", "stateRoot",
    ]
    fileprivate static let numberNames: [String] = ["blockNumber", "blockCount", "txCount"]
    private static let blockKind: UInt64 = 0, jsonKind: UInt64 = 128

    /// Nil where the input has none of the known forms, which its type allows.
    package init?(_ input: Bytes) {
        guard let anchor = (try? Self.block(input, numbers: 1)) ?? (try? Self.wrapped(input)) else { return nil }
        self = anchor
    }

    /// [kind, bytes]
    private static func wrapped(_ input: Bytes) throws -> Anchor? {
        var decoder = RLPDecoder(input)
        var list = try decoder.list()
        let (kind, content) = (try list.uint64(), try list.bytes())
        try list.finish()
        try decoder.finish()
        switch kind {
        case blockKind: return try block(content, numbers: numberNames.count)
        case jsonKind: return .json(try JSONParser.parse(content))
        default: return nil
        }
    }

    private static func block(_ bytes: Bytes, numbers count: Int) throws -> Anchor {
        var decoder = RLPDecoder(bytes)
        var list = try decoder.list()
        let hashes: [Hash32] = try hashNames.map { _ in try list.hash() }
        let numbers: [UInt64] = try (0..<count).map { _ in try list.uint64() }
        try list.finish()
        try decoder.finish()
        return .block(hashes: hashes, numbers: numbers)
    }
}

extension JSONWriter {
    package mutating func anchor(_ anchor: Anchor) {
        switch anchor {
        case .json(let json): value(json)
        case .block(let hashes, let numbers):
            beginObject()
            for (key, hash) in zip(Anchor.hashNames, hashes) {
                name(text: key)
                hex(hash)
            }
            for (key, value) in zip(Anchor.numberNames, numbers) {
                name(text: key)
                number(value)
            }
            endObject()
        }
    }
}
