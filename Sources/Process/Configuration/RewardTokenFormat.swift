internal import Chain
internal import JSON
internal import Primitives

extension JSONFormat<RewardToken> {
    /// `{"name": "Shop Points", "symbol": "SHOP", "perBlock": 2.5}`, or `"2.5 SHOP"`.
    static let rewardToken: JSONFormat<RewardToken> = .init(
        "a positive amount and a symbol other than KLAY of up to \(RewardToken.symbolBytesMax) letters and digits, "
            + "such as \"2.5 SHOP\"", schema: ["type": ["string", "object"]]
    ) { json throws(JSONMismatch) in
        var token: RewardToken = try (json.string == nil ? fields : abbreviation).read(json)
        if token.name.isEmpty { token.name = token.symbol }
        if token.symbol.isEmpty { token.symbol = token.name }
        if let problem = token.problem { throw JSONMismatch(problem) }
        return token
    } write: {
        fields.write($0)
    }

    private static let fields: JSONFormat<RewardToken> = .settings(
        "RewardTokenSettings", blank: .init(name: "", symbol: "", perBlock: 0)
    ) { fields in
        fields.defaulted("name", \.name, .string)
        fields.defaulted("symbol", \.symbol, .string)
        fields.required("perBlock", \.perBlock, tokens)
    }

    private static let abbreviation: JSONFormat<RewardToken> = .scalar(
        "an amount per block and a symbol, such as \"2.5 SHOP\"", schema: ["type": "string"]
    ) { json in
        let text: String = json.trimmedString ?? ""
        let words: [String] = text.split(separator: " ").map(String.init)
        guard words.count == 2 else { return nil }
        return baseUnits(words[0]).map { RewardToken(name: "", symbol: words[1], perBlock: $0) }
    } write: {
        .string(RewardToken.formatted($0.perBlock, symbol: $0.symbol))
    }

    private static let tokens: JSONFormat<UInt256> = .scalar(
        "a number of tokens with at most 18 decimals, such as 2.5", schema: ["type": ["string", "number"]]
    ) { json in
        if case .number(let digits) = json { return baseUnits(digits) }
        return json.trimmedString.flatMap(baseUnits)
    } write: {
        .string(String($0.inKLAY.prefix { $0 != " " }))
    }

    /// The token has as many decimals as KLAY.
    private static func baseUnits(_ number: String) -> UInt256? {
        number.contains(where: \.isLetter) ? nil : UInt256(typedKLAY: number)
    }
}
