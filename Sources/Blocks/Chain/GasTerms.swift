public import Primitives

/// What the council's votes have made of the gas of blocks; nil: as the genesis says.
///
/// Each block names it for the next one, as whoever has only headers must know what they have to say.
public struct GasTerms: Hashable, Sendable {
    /// The gas limit of every block.
    public var gasLimit: Gas?
    /// The base fee never falls below this, in peb per gas.
    public var baseFeeMin: UInt256?
    /// It never rises above this; it counts more than the other bound.
    public var baseFeeMax: UInt256?

    public init(gasLimit: Gas? = nil, baseFeeMin: UInt256? = nil, baseFeeMax: UInt256? = nil) {
        (self.gasLimit, self.baseFeeMin, self.baseFeeMax) = (gasLimit, baseFeeMin, baseFeeMax)
    }

    /// `fee`, brought between the bounds.
    public func bounding(_ fee: UInt256) -> UInt256 {
        min(max(fee, baseFeeMin ?? 0), baseFeeMax ?? .max)
    }
}

extension GasTerms: RLPEncodable, RLPDecodable {
    /// Each as a list, empty where votes have said nothing: zero is a fee.
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(OptionalItem(gasLimit))
            list.append(OptionalItem(baseFeeMin))
            list.append(OptionalItem(baseFeeMax))
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        gasLimit = try OptionalItem<Gas>(from: &list).value
        baseFeeMin = try OptionalItem<UInt256>(from: &list).value
        baseFeeMax = try OptionalItem<UInt256>(from: &list).value
        try list.finish()
    }
}

/// What the blocks up to a height have changed of the rules of their genesis.
public struct Amendments: Hashable, Sendable {
    /// The version of the rules; nil for that of the genesis.
    public var rulesVersion: UInt64?
    public var gas: GasTerms

    public init(rulesVersion: UInt64? = nil, gas: GasTerms = GasTerms()) {
        (self.rulesVersion, self.gas) = (rulesVersion, gas)
    }
}

extension GasTerms: CustomStringConvertible {
    public var description: String {
        let settings = [
            gasLimit.map { "gas limit \($0.grouped)" }, baseFeeMin.map { "minimum base fee \($0.grouped) peb" },
            baseFeeMax.map { "maximum base fee \($0.grouped) peb" },
        ].compactMap(\.self)
        return settings.isEmpty ? "the genesis settings" : settings.joined(separator: ", ")
    }
}
