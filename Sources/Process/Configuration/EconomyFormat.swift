import Chain
import JSON
import Primitives

extension JSONFormat<EconomyRules?> {
    /// `true` for the default rules, `false` for no economy, or an object with the rules that differ.
    static let economy: JSONFormat<EconomyRules?> = optional(rules).reading { json, object throws(JSONMismatch) in
        guard let isEnabled = json.bool else { return try object.read(json) }
        return isEnabled ? EconomyRules() : nil
    }

    private static let rules: JSONFormat<EconomyRules> = .settings("EconomyRules", blank: .init()) { fields in
        fields.defaulted("minimumStake", \.minimumStake, wholeKLAY)
        fields.defaulted("rangerBond", \.rangerBond, wholeKLAY)
        fields.defaulted("withdrawalDelay", \.withdrawalDelay, seconds)
        fields.defaulted("epochLength", \.epochLength, .integer(in: EconomyRules.epochLengths))
        fields.defaulted("claimDelay", \.claimDelay, .integer(in: EconomyRules.claimDelays))
        fields.defaulted("findSplit", \.findSplit, shares(3, like: "50/25/25"))
        fields.defaulted("contributionSplit", \.contributionSplit, shares(4, like: "40/20/20/20"))
        fields.optional("proposerPart", \.proposerPart, proposerPart)
    }

    /// 1000, or "1000 KLAY" as amounts are written elsewhere.
    private static let wholeKLAY: JSONFormat<UInt64> = .integer(in: 0...EconomyRules.amountMax).reading {
        json, number throws(JSONMismatch) in
        guard let word = json.trimmedString, let peb = UInt256(withUnit: word) else { return try number.read(json) }
        let (whole, rest) = peb.quotientAndRemainder(dividingBy: UInt64(1).klay)
        guard rest.isZero, let amount = whole.asUInt64, amount <= EconomyRules.amountMax else {
            throw JSONMismatch(
                expected: "a whole number of KLAY, at most \(EconomyRules.amountMax.grouped)", found: json)
        }
        return amount
    }

    /// 604800, or a duration such as "60s".
    private static let seconds: JSONFormat<UInt64> = .integer(in: 0...EconomyRules.withdrawalDelayMax).reading {
        json, number throws(JSONMismatch) in
        guard let duration = json.trimmedString.flatMap(Duration.init(text:)) else { return try number.read(json) }
        return duration.wholeMilliseconds / 1_000
    }

    /// 20, or "20/80" as votes name it.
    private static let proposerPart: JSONFormat<UInt64> = .percent.reading { json, number throws(JSONMismatch) in
        try json.string?.contains("/") == true ? shares(2, like: "20/80").read(json).shares[0] : number.read(json)
    }

    private static func shares(_ count: Int, like example: String) -> JSONFormat<Hundredths> {
        .word("\(count) shares that add up to 100, such as \"\(example)\"") { word in
            let parts: [UInt64] = word.split(separator: "/", omittingEmptySubsequences: false).compactMap { UInt64($0) }
            return parts.count == count ? Hundredths(checking: parts) : nil
        } write: {
            $0.description
        }
    }
}
