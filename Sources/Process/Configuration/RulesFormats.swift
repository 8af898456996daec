package import Chain
package import JSON
import Primitives

extension JSONFormat<ChainRules> {
    package static let chainRules: JSONFormat<ChainRules> = .settings("ChainRules", blank: .defaults) { fields in
        fields.defaulted("transactionGasMax", \.transactionGasMax, .unsigned)
        fields.defaulted("blockReward", \.blockReward, .amount)
        fields.defaulted("rewardSplit", \.rewardSplit, .rewardSplit)
        fields.required("pocFund", \.pocFund, .lowercaseAddress)
        fields.required("kirFund", \.kirFund, .lowercaseAddress)
        fields.defaulted("committeeSizeMax", \.committeeSizeMax, .integer(in: 1...Council.memberMax))
        fields.defaulted("timestampDriftMilliseconds", \.timestampDriftMilliseconds, .unsigned)
        fields.defaulted("elasticity", \.elasticity, .unsigned)
        fields.defaulted("baseFeeChangeDenominator", \.baseFeeChangeDenominator, .unsigned)
        fields.defaulted("gasLimitBoundDivisor", \.gasLimitBoundDivisor, .unsigned)
        fields.defaulted("gasLimitMin", \.gasLimitMin, .unsigned)
        // These are sparse, so that a release without a rule can read the files of chains that do not use it.
        fields.sparse("fixedBaseFee", \.hasFixedBaseFee, .bool)
        fields.sparse("councilVotes", \.hasCouncilVotes, .bool)
        fields.sparse("parameterVotes", \.hasParameterVotes, .bool)
        fields.sparse("development", \.isForDevelopment, .bool)
        fields.sparse("codeBytesMax", \.codeBytesMax, .codeSize)
        fields.sparse("economy", \.economy, .economy)
        fields.sparse("children", \.canHaveChildren, .bool)
        fields.optional("parent", \.parent, .parentTerms)
        fields.sparse("klaytnTransactions", \.hasKlaytnTransactions, .bool)
        fields.sparse("court", \.hasCourt, .bool)
        fields.sparse("features", \.features, .features)
    }
}

extension ChainRules {
    /// The chain id and the funds are placeholders.
    package static let defaults: ChainRules = .init(chainID: 1, pocFund: .zero, kirFund: .zero)
}

extension JSONFormat<Int> {
    static let codeSize: JSONFormat<Int> = .integer(in: ChainRules.codeBytesUsual...ChainRules.codeBytesLimit)
}

extension JSONFormat<RewardSplit> {
    static let rewardSplit: JSONFormat<RewardSplit> = .settings("RewardSplit", blank: .init()) { fields in
        fields.required("proposer", \.proposer, .percent)
        fields.required("pocFund", \.poc, .percent)
        fields.required("kirFund", \.kir, .percent)
        fields.check { split, _ throws(JSONMismatch) in
            guard !split.isWhole else { return }
            let sum: String = "\(split.proposer) + \(split.poc) + \(split.kir)"
            throw JSONMismatch(.wrong(expected: "shares that add up to 100", found: sum))
        }
    }
}

extension JSONFormat<ParentTerms> {
    static let parentTerms: JSONFormat<ParentTerms> = .settings(
        "ParentTerms", blank: .init(chainID: 0, identity: .zero, council: .zero, committeeSizeMax: 0)
    ) { fields in
        let hash: JSONFormat<Hash32> = .word(
            "a hash: 0x and 64 hex digits", parse: { try? Hash32(hex: $0) }, write: { $0.hex })
        fields.required("chainId", \.chainID, .unsigned)
        fields.required("identity", \.identity, hash)
        fields.required("council", \.council, hash)
        fields.required("committeeSizeMax", \.committeeSizeMax, .integer(in: 1...UInt64(Council.memberMax)))
        fields.defaulted("line", \.line, .array(.unsigned, max: ParentTerms.lineMax))
    }
}

extension JSONFormat<RulesChange> {
    static let rulesChange: JSONFormat<RulesChange> = .settings("RulesChange", blank: .init(version: 0, height: 0)) {
        fields in
        fields.required("version", \.version, .integer(in: ChainRules.versions))
        fields.required("height", \.height, .integer(in: 1...(1 << 53)))
    }
}
