public import Primitives

// Every version starts with its number and the base parameters. The rest is in ChainRules+Legacy.swift for versions 2
// to 10, and in ChainRules+Features.swift for version 11.
extension ChainRules: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(version)
            list.append(chainID)
            list.append(transactionGasMax)
            list.append(blockReward)
            list.append(rewardSplit.proposer)
            list.append(rewardSplit.poc)
            list.append(rewardSplit.kir)
            list.append(pocFund)
            list.append(kirFund)
            list.append(UInt64(committeeSizeMax))
            list.append(timestampDriftMilliseconds)
            list.append(elasticity)
            list.append(baseFeeChangeDenominator)
            list.append(gasLimitBoundDivisor)
            list.append(gasLimitMin)
            if features.isEmpty { encodeLegacyFields(into: &list) } else { encodeFeatureList(into: &list) }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        try self.init(from: &decoder, versionMax: Self.featureListVersion)
    }

    /// Rejects versions above `versionMax`, whose fields may mean something else.
    init(from decoder: inout RLPDecoder, versionMax: UInt64) throws(RLPError) {
        let start = decoder.position
        var list = try decoder.list()
        let version = try list.uint64()
        guard version >= Self.versions.lowerBound, version <= min(versionMax, Self.featureListVersion) else {
            // Tests/Support/RevertTexts pins the first literal.
            throw .invalidValue(
                at: start,
                "chain rules of version \(version), expected \(ChainRules.versions.lowerBound) to " + "\(versionMax)")
        }
        try self.init(baseParameters: &list, at: start)
        if Self.versions.contains(version) {
            try decodeLegacyFields(of: version, from: &list, at: start)
        } else {
            try decodeFeatureList(from: &list, at: start)
        }
        try list.finish()
        // Two encodings of the same rules would be two chains.
        guard self.version == version else {
            throw .invalidValue(at: start, "chain rules of version \(version) that need only version \(self.version)")
        }
    }

    private init(baseParameters list: inout RLPDecoder, at start: Int) throws(RLPError) {
        self.init(
            chainID: try list.uint64(), transactionGasMax: try list.uint64(), blockReward: try list.uint256(),
            rewardSplit: RewardSplit(proposer: try list.uint64(), poc: try list.uint64(), kir: try list.uint64()),
            pocFund: try list.address(), kirFund: try list.address())
        let committeeSizeMax = try list.uint64()
        guard let size = Int(exactly: committeeSizeMax) else {
            throw .invalidValue(at: start, "a committee of \(committeeSizeMax)")
        }
        self.committeeSizeMax = size
        timestampDriftMilliseconds = try list.uint64()
        elasticity = try list.uint64()
        baseFeeChangeDenominator = try list.uint64()
        gasLimitBoundDivisor = try list.uint64()
        gasLimitMin = try list.uint64()
    }

    mutating func decodeCodeBytesMax(from list: inout RLPDecoder, at start: Int) throws(RLPError) {
        let codeBytes = try list.uint64()
        guard codeBytes <= UInt64(ChainRules.codeBytesLimit) else {
            throw .invalidValue(at: start, "contracts of \(codeBytes) bytes, at most \(ChainRules.codeBytesLimit)")
        }
        codeBytesMax = Int(codeBytes)
    }
}
