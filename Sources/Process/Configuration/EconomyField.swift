import Chain
import JSON
import Primitives

extension EconomyRules {
    /// What `JSONField.economy` reads.
    var json: JSONValue {
        var members: [String: JSONValue] = [
            "minimumStake": .integer(Int64(minimumStake)), "rangerBond": .integer(Int64(rangerBond)),
            "withdrawalDelay": .integer(Int64(withdrawalDelay)),
            "epochLength": .integer(Int64(epochLength)), "claimDelay": .integer(Int64(claimDelay)),
            "findSplit": .string(findSplit.description), "contributionSplit": .string(contributionSplit.description),
        ]
        if let proposerPart { members["proposerPart"] = .integer(Int64(proposerPart)) }
        return .object(members)
    }
}

extension JSONField {
    /// The rules of an economy: `true` for the usual ones, or an object with those that differ. nil where it is `false`.
    func economy() throws(ConfigurationError) -> EconomyRules? {
        var rules = EconomyRules()
        if case .bool(let isThere) = value { return isThere ? rules : nil }
        try object([
            "minimumStake", "rangerBond", "withdrawalDelay", "epochLength", "claimDelay", "findSplit",
            "contributionSplit", "proposerPart",
        ])
        rules.minimumStake = try self["minimumStake"].present?.wholeKLAY() ?? rules.minimumStake
        rules.rangerBond = try self["rangerBond"].present?.wholeKLAY() ?? rules.rangerBond
        rules.epochLength = try self["epochLength"].present?.unsigned(EconomyRules.epochLengths) ?? rules.epochLength
        rules.claimDelay = try self["claimDelay"].present?.unsigned(EconomyRules.claimDelays) ?? rules.claimDelay
        rules.withdrawalDelay = try self["withdrawalDelay"].present?.seconds() ?? rules.withdrawalDelay
        rules.proposerPart = try self["proposerPart"].present?.proposerPart()
        rules.findSplit = try self["findSplit"].present?.hundredths(3) ?? rules.findSplit
        rules.contributionSplit = try self["contributionSplit"].present?.hundredths(4) ?? rules.contributionSplit
        return rules
    }

    /// 1000, or "1000 KLAY" as amounts are written elsewhere.
    private func wholeKLAY() throws(ConfigurationError) -> UInt64 {
        guard let word, let peb = UInt256(inKLAY: word) else { return try unsigned(0...EconomyRules.amountMax) }
        let (whole, rest) = peb.quotientAndRemainder(dividingBy: UInt64(1).klay)
        guard rest.isZero, let amount = whole.asUInt64, amount <= EconomyRules.amountMax else {
            throw fault("a whole number of KLAY, at most \(EconomyRules.amountMax.grouped)")
        }
        return amount
    }

    /// 604800, or a duration such as "60s".
    private func seconds() throws(ConfigurationError) -> UInt64 {
        guard let word, Duration(text: word) != nil else { return try unsigned(0...EconomyRules.withdrawalDelayMax) }
        return try duration().wholeMilliseconds / 1_000
    }

    /// 20, or "20/80" as votes name it.
    private func proposerPart() throws(ConfigurationError) -> UInt64 {
        guard word?.contains("/") == true else { return try unsigned(0...100) }
        return try hundredths(2).shares[0]
    }

    /// Shares that add up to 100, as votes name them: "50/25/25".
    private func hundredths(_ count: Int) throws(ConfigurationError) -> Hundredths {
        let parts = (word ?? "").split(separator: "/", omittingEmptySubsequences: false).compactMap { UInt64($0) }
        guard parts.count == count, let found = Hundredths(checking: parts) else {
            let example = [2: "20/80", 3: "50/25/25"][count] ?? "40/20/20/20"
            throw fault("\(count) shares that add up to 100, such as \"\(example)\"")
        }
        return found
    }
}
