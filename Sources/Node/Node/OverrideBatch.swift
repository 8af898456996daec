public import Chain
public import Primitives

/// Pending overrides and drops on their way to a peer, which answers with `Message.overridesReceived`.
public struct OverrideBatch: Sendable, Hashable {
    /// The sender's head. No block up to this one contains any of the overrides.
    public let head: Height
    /// The answer repeats it, and so confirms all that the sender had up to this number.
    public let serial: UInt64
    /// The sender's peers, to which the receiver need not relay the overrides.
    public let informed: [Address]
    public var overrides: [Override]
    public var drops: [TransactionDrop] = []
    /// The id of each origin's latest drop or void override, if the receiver has all of the sender's log after this batch.
    public var marks: [UInt64] = []

    static let informedMax: Int = 256
    /// The total `Override.weight` of one batch.
    static let weightMax: Int = 1 << 20
    static let dropsMax: Int = 8_192
}

extension OverrideBatch: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(head)
            list.append(serial)
            list.append(list: informed)
            list.append(list: overrides)
            list.append(list: drops)
            list.append(list: marks)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        head = try list.uint64()
        serial = try list.uint64()
        informed = try list.array(of: Address.self, max: Self.informedMax)
        overrides = try list.array(of: Override.self, max: BlockCheats.overridesMax)
        drops = try list.array(of: TransactionDrop.self, max: Self.dropsMax)
        marks = try list.array(of: UInt64.self, max: Self.informedMax)
        try list.finish()
    }
}
