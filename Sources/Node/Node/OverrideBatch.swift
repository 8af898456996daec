public import Chain
public import Primitives

/// Pending overrides on their way to a peer, which answers with `Message.overridesReceived`.
public struct OverrideBatch: Sendable, Hashable {
    /// The sender's head. No block up to this one contains any of the overrides.
    public let head: Height
    /// The answer repeats it, and so confirms all that the sender had up to this number.
    public let serial: UInt64
    /// The sender's peers, to which the receiver need not relay the overrides.
    public let informed: [Address]
    public let overrides: [Override]

    static let informedMax: Int = 256
    /// The total `Override.weight` of one batch.
    static let weightMax: Int = 1 << 20
}

extension OverrideBatch: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(head)
            list.append(serial)
            list.append(list: informed)
            list.append(list: overrides)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        head = try list.uint64()
        serial = try list.uint64()
        informed = try list.array(of: Address.self, max: Self.informedMax)
        overrides = try list.array(of: Override.self, max: BlockCheats.overridesMax)
        try list.finish()
    }
}
