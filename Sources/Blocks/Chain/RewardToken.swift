public import Primitives

/// The token in which a child chain rewards the proposer of each block (bridge.md).
///
/// It is the parameters of the `rewardTokens` amendment. A chain that has the amendment without parameters has no token
/// of its own, but accepts children that have one.
public struct RewardToken: Hashable, Sendable {
    package var name: String
    package var symbol: String
    /// In base units. The token has 18 decimals.
    package var perBlock: UInt256

    package static let featureName: String = "rewardTokens"
    package static let nameBytesMax: Int = 32
    /// The most that wallets accept.
    package static let symbolBytesMax: Int = 11
    /// 10^18 tokens. The supply after 2^64 blocks is then below 2^184.
    package static let perBlockMax: UInt256 = UInt256(1_000_000_000_000_000_000) * UInt256(1_000_000_000_000_000_000)

    package init(name: String, symbol: String, perBlock: UInt256) {
        (self.name, self.symbol, self.perBlock) = (name, symbol, perBlock)
    }

    package var entry: FeatureEntry { FeatureEntry(name: Self.featureName, parameters: rlp) }

    /// Why no chain can have this token. The texts reach revert reasons, so they are part of the chain rules.
    package var problem: String? {
        guard Self.isSymbol(symbol) else {
            return "the symbol must be 1 to \(Self.symbolBytesMax) letters and digits, with no digit first"
        }
        guard symbol.uppercased() != "KLAY" else { return "the symbol must not be KLAY" }
        guard (1...Self.nameBytesMax).contains(name.utf8.count),
            name.unicodeScalars.allSatisfy({ $0.value >= 0x20 && !(0x7f...0x9f).contains($0.value) })
        else { return "the name must be 1 to \(Self.nameBytesMax) bytes without control characters" }
        return perBlock.isZero || perBlock > Self.perBlockMax
            ? "the amount per block must be above 0 and at most 10^18 tokens" : nil
    }

    package static func isSymbol(_ text: String) -> Bool {
        text.utf8.count <= symbolBytesMax && text.utf8.allSatisfy { $0 < 0x80 }
            && FeatureEntry.isName(text.lowercased())
    }

    /// An amount in base units for people, such as "1,250.5 SHOP".
    package static func formatted(_ amount: UInt256, symbol: String) -> String {
        (amount / UInt64(1).klay).grouped + amount.inKLAY.drop(while: \.isNumber).dropLast("KLAY".count) + symbol
    }
}

extension RewardToken: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(Bytes(name.utf8))
            list.append(Bytes(symbol.utf8))
            list.append(perBlock)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        name = String(decoding: try list.bytes(max: Self.nameBytesMax), as: UTF8.self)
        symbol = String(decoding: try list.bytes(max: Self.symbolBytesMax), as: UTF8.self)
        perBlock = try list.uint256()
        try list.finish()
    }
}

extension ChainRules {
    package var acceptsRewardTokens: Bool { feature(named: RewardToken.featureName) != nil }

    /// Nil unless this chain has a token of its own.
    package var rewardToken: RewardToken? {
        feature(named: RewardToken.featureName).flatMap { try? RewardToken(rlp: $0.parameters) }
    }

    package mutating func setRewardToken(_ token: RewardToken) {
        features = features.filter { $0.name != RewardToken.featureName } + [token.entry]
    }
}
